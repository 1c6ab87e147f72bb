using System.Text.Json;
using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports;
using Pipeline.Hosting.Http;

namespace Pipeline.Unit.Tests.Features.Connectors;

/// <summary>Runs a client's pulls without Kafka and PostgreSQL, and keeps the committed results in memory.</summary>
sealed class PullInMemory(string source) : IPull
{
    readonly List<ImportedEvent> _uncommitted = [];
    ImportSession? _session;

    /// <summary>The first copy of each event, by its source key.</summary>
    public Dictionary<string, ImportedEvent> Events { get; } = [];

    public Dictionary<string, string?> Names { get; } = [];

    /// <summary>The warnings and rejections of the last pull.</summary>
    public List<ImportWarning> Warnings { get; } = [];

    public List<PullProgress> Progress { get; } = [];

    public string? Cursor { get; private set; }

    public IReadOnlyList<ToolProject> Projects { get; private set; } = [];

    /// <summary>Turns labels on until the first commit of each pull.</summary>
    public bool HasLabels { get; set; }

    public bool IsRequested { get; private set; }

    public ImportSession Session => _session ??= new("default", source, (_, chunk, _) =>
        {
            _uncommitted.AddRange(chunk);
            return Task.CompletedTask;
        });

    /// <summary>If it throws, the events after the last commit are lost, as after a crash.</summary>
    public async Task RunAsync(
        IToolClient client,
        bool isRequested = false,
        CancellationToken cancellationToken = default
    )
    {
        (_session, IsRequested) = (null, isRequested);
        _uncommitted.Clear();
        Warnings.Clear();
        if (HasLabels)
            Session.TurnLabelsOn(null);
        Projects = await client.ListProjectsAsync(cancellationToken);
        await client.PullAsync(this, cancellationToken);
        await FlushAsync(cancellationToken);
    }

    public T? ReadCursor<T>()
        where T : class => Cursor is null ? null : JsonSerializer.Deserialize<T>(Cursor, ApiJson.Options);

    public async Task CommitAsync<T>(T cursor, PullProgress? progress, CancellationToken cancellationToken)
        where T : class
    {
        await FlushAsync(cancellationToken);
        Cursor = JsonSerializer.Serialize(cursor, ApiJson.Options);
        if (progress is not null)
            Progress.Add(progress);
    }

    async Task FlushAsync(CancellationToken cancellationToken)
    {
        await Session.FlushAsync(cancellationToken);
        foreach (var e in _uncommitted)
            Events.TryAdd(e.SourceKey, e);
        foreach (var name in Session.Names)
            Names[name.Id] = name.Name;
        Warnings.AddRange([
            .. Session.Warnings,
            .. Session.Rejections.Select(r => new ImportWarning(r.Reason, r.Detail)),
        ]);
        _uncommitted.Clear();
        _session = null;
    }
}
