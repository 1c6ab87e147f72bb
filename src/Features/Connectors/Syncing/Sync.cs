using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports;
using Pipeline.Features.People.Names;

namespace Pipeline.Features.Connectors.Syncing;

/// <summary>One run of a connector. It holds only the current page's events in memory.</summary>
sealed class Sync(ConnectorRow row, SyncStore store, PullDelivery delivery, DateTimeOffset startedAt) : IPull
{
    const int WarningsMax = 20;

    readonly Dictionary<string, NamedId> _userNames = [];
    readonly List<ImportWarning> _warnings = [];
    ImportSession? _session;
    string? _cursor = row.Cursor;

    public string Tenant => row.Tenant;

    public string Source => row.Name;

    public SyncState State { get; } = row.ReadState();

    public ImportSession Session => _session ??= delivery.CreateSession(row.Tenant, row.Name, startedAt, HasLabels);

    /// <summary>
    /// Whether labels are imported. Turning labels on restarts the sync, and turning them off applies from the next
    /// page.
    /// </summary>
    public bool HasLabels { get; set; }

    public IReadOnlyList<ToolProject> Projects { get; set; } = [];

    public bool IsRequested => row.SyncsDone < row.SyncsRequested;

    /// <summary>The events that this sync has published.</summary>
    public long Published { get; private set; }

    public void SetAccount(ToolAccount account, DateTimeOffset now)
    {
        // The account can now see everyone's work. The history that was pulled so far has only the account's own work,
        // so start again from the beginning.
        if (State.OwnWorkOnly && !account.OwnWorkOnly)
            _cursor = null;
        (State.CheckedAt, State.OwnWorkOnly) = (now, account.OwnWorkOnly);
        State.ToolVersion = account.Version is null ? null : DisplayName.Clean(account.Version);
    }

    public T? ReadCursor<T>()
        where T : class => _cursor is null ? null : JsonSerializer.Deserialize<T>(_cursor, ApiJson.Options);

    public Task CommitAsync<T>(T cursor, PullProgress? progress, CancellationToken cancellationToken)
        where T : class
    {
        _cursor = JsonSerializer.Serialize(cursor, ApiJson.Options);
        return SaveAsync(progress is null ? State.Progress : SyncProgress.Pulling(progress), cancellationToken);
    }

    /// <summary>
    /// Publishes the current page and then saves the cursor. After a crash between the two, the page is pulled again,
    /// and its events are deduplicated by id.
    /// </summary>
    public async Task SaveAsync(SyncProgress? progress, CancellationToken cancellationToken)
    {
        await FlushAsync(cancellationToken);
        // The save succeeds only if this process still holds the connector's lease.
        State.Progress = progress;
        await store.SaveAsync(row, _cursor, State, cancellationToken);
    }

    public async Task CompleteAsync(int requests, CancellationToken cancellationToken)
    {
        await FlushAsync(cancellationToken);
        State.Warnings = _warnings;
        State.Counts = State.Counts with { Projects = Projects.Count, Requests = requests };
        await SaveAsync(null, cancellationToken);
    }

    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (_session is not { } session)
            return;
        // Wait until Kafka has acknowledged the events.
        await session.FlushAsync(cancellationToken);
        await delivery.SaveRatedQuestionsAsync(session, cancellationToken);
        // A user's name is stored only if the user has events, which may arrive on a later page. So the names of users
        // are kept in memory for the whole sync.
        foreach (var name in session.Names.Where(n => n.Kind == NamedKind.User))
            _userNames[name.Id] = name;
        await delivery.SaveNamesAsync(
            session,
            session.Names.Union(session.UserIds.Select(_userNames.GetValueOrDefault).OfType<NamedId>()),
            cancellationToken
        );
        _session = null;
        HasLabels = HasLabels && await delivery.HasLabelsAsync(row, cancellationToken);
        Published += session.Accepted;
        State.Counts = State.Counts with
        {
            Events = State.Counts.Events + session.Accepted,
            Rejected = State.Counts.Rejected + session.Rejected,
        };
        State.LastRejection = session.Rejections is [.., var last] ? last : State.LastRejection;
        _warnings.AddRange([.. session.Warnings.Except(_warnings).Take(WarningsMax - _warnings.Count)]);
    }
}
