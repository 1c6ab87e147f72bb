using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Labels;
using Pipeline.Features.Imports.Spreadsheets.History;
using Pipeline.Features.People.Names;

namespace Pipeline.Features.Imports;

/// <summary>
/// Receives 1 to <see cref="ImportSession.ChunkEventsMax"/> events, in order. A chunk of events whose order doesn't
/// matter can be larger; see <see cref="LabelImport.AddUnorderedAsync"/>.
/// </summary>
delegate Task ChunkHandler(
    ImportSession session,
    IReadOnlyList<ImportedEvent> chunk,
    CancellationToken cancellationToken
);

/// <summary>
/// Collects what an importer finds in one webhook or file. Events are passed on in chunks, so that a file of any size
/// needs memory for only one chunk. Everything else is counted for the report.
/// </summary>
/// <param name="source">The name of the tool or of its installation.</param>
sealed class ImportSession(string tenant, string source, ChunkHandler deliver)
{
    public const int ChunkEventsMax = EventLimits.BatchEventsMax;

    const int RejectionsShownMax = 50,
        WarningsMax = 50,
        IgnoredKindsMax = 50;

    readonly List<ImportRejection> _rejections = [];
    readonly List<ImportWarning> _warnings = [];
    readonly Dictionary<string, int> _ignored = [];
    readonly Dictionary<(NamedKind Kind, string Id), string> _names = [];
    List<ImportedEvent> _chunk = [];

    public string Tenant => tenant;

    public string Source => source;

    /// <summary>
    /// Whether the tool waits for the response and never retries. Set it before adding the first event.
    /// </summary>
    public bool IsWebhook { get; set; }

    /// <summary>Whether nothing is stored.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>
    /// The name of the API key whose rate limit applies. Empty if authentication is off, and null if the events were
    /// already counted against the limit.
    /// </summary>
    public string? ApiKeyName { get; init; } = "";

    /// <summary>
    /// Canceled when the client disconnects. That stops the import of a file, which can be sent again, but not the
    /// import of a webhook.
    /// </summary>
    public CancellationToken ClientDisconnected { get; init; }

    /// <summary>The user id for work that no person did, or that the tool doesn't attribute to anyone.</summary>
    public string SystemUser => QualifyId(SourceIds.Nobody);

    /// <summary>All chunks share this time, so that a concurrent erasure covers all of them or none.</summary>
    public DateTimeOffset ReceivedAt { get; init; } = TimeProvider.System.GetUtcNow();

    /// <summary>Null if nothing is remembered between imports, as in unit tests.</summary>
    public Features.Imports.Notes.IImportNotes? Notes { get; set; }

    /// <summary>
    /// The record in the list of imports. Null if the import isn't listed, such as a webhook or a connector's sync.
    /// </summary>
    public Features.Imports.Uploads.Upload? Upload { get; init; }

    /// <summary>What earlier imports of tables have reserved. Null if nothing may be looked up.</summary>
    public TableHistory? TableHistory { get; init; }

    /// <summary>
    /// Chooses the time zone of a table that is sent without <c>time_zone</c>. If null, such a table is in UTC.
    /// </summary>
    public DefaultZones? DefaultZones { get; init; }

    /// <summary>The first open question.</summary>
    public ImportQuestion? Question { get; private set; }

    public int Accepted { get; set; }

    /// <summary>
    /// Events that were imported earlier. Null if that wasn't checked; they are still stored only once.
    /// </summary>
    public int? AlreadyKnown { get; set; } = 0;

    /// <summary>The number of rows that wait for a lead's decision.</summary>
    public int Held { get; private set; }

    public int Rejected { get; private set; }

    /// <summary>The first rejections.</summary>
    public IReadOnlyList<ImportRejection> Rejections => _rejections;

    public IReadOnlyDictionary<string, int> Ignored => _ignored;

    /// <summary>The first warnings.</summary>
    public IReadOnlyList<ImportWarning> Warnings => _warnings;

    /// <summary>What the file was recognized as, such as "Toggl Track detailed report".</summary>
    public string? Format { get; set; }

    /// <summary>
    /// Set by importers of tables, so that users can spot a misread column before it affects statistics.
    /// </summary>
    public IReadOnlyList<ColumnReport>? Columns { get; set; }

    /// <summary>The names of a table's columns, in order. Null if the file isn't read as a table.</summary>
    public IReadOnlyList<string>? Header { get; set; }

    /// <summary>The cells of a table's first rows, in the order of <see cref="Header"/>.</summary>
    public IReadOnlyList<IReadOnlyList<string>>? Sample { get; set; }

    /// <summary>The name of the file, if the request has one.</summary>
    public string? FileName { get; init; }

    /// <summary>
    /// Parameters that would read the table better, although it could be imported as requested. Null if there are none.
    /// </summary>
    public Features.Imports.Suggestions.MappingSuggestion? Suggestion { get; set; }

    public IEnumerable<NamedId> Names => _names.Select(n => new NamedId(n.Key.Kind, n.Key.Id, n.Value));

    /// <summary>The work of each person. <c>ImportDelivery</c> marks the new events.</summary>
    public ImportTotals Totals { get; } = new($"{source}:{SourceIds.Nobody}");

    /// <summary>The name of the encoding. Null if the input isn't a text file.</summary>
    public string? Encoding { get; set; }

    /// <summary>The reconciliation. It is complete after <see cref="FlushAsync"/>.</summary>
    public ImportAccount Account { get; } = new($"{source}:{SourceIds.Nobody}");

    /// <summary>The work that won't count and needs attention. In a very long list, the last items are sums.</summary>
    public IReadOnlyList<UncountedWork> Uncounted => Account.Uncounted;

    /// <summary>The users who have new events.</summary>
    public HashSet<string> UserIds { get; } = [];

    /// <summary>Null if labels are off for the source.</summary>
    public LabelImport? Labels { get; private set; }

    public RatedQuestions RatedQuestions { get; } = new();

    public void TurnLabelsOn(LabelHistory? history) => Labels = new(this, deliver, history);

    /// <summary>Prefixes a user or project id with the source, because every tool numbers its own from 1.</summary>
    public string QualifyId(string id) => $"{source}:{id}";

    public async ValueTask AddAsync(ImportedEvent e, CancellationToken cancellationToken)
    {
        _chunk.Add(e);
        if (_chunk.Count == ChunkEventsMax)
            await DeliverChunkAsync(cancellationToken);
        if (Labels is { IsFull: true })
            await Labels.DeliverAsync(cancellationToken);
    }

    /// <summary>Delivers the remaining events. The owner of the session calls this; importers don't.</summary>
    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        await DeliverChunkAsync(cancellationToken);
        Account.CloseRow();
        if (Labels is not null)
            await Labels.CompleteAsync(cancellationToken);
    }

    async Task DeliverChunkAsync(CancellationToken cancellationToken)
    {
        if (_chunk.Count == 0)
            return;
        if (!IsWebhook)
            ClientDisconnected.ThrowIfCancellationRequested();
        var chunk = _chunk;
        _chunk = [];
        var measured = Totals.Add(chunk);
        await deliver(this, chunk, cancellationToken);
        foreach (var (e, work) in chunk.Zip(measured))
            Account.Add(e, work);
    }

    /// <summary>Records the display name of a user or project. Empty names are skipped.</summary>
    /// <param name="id">The id as it appears in the events.</param>
    public void SetName(NamedKind kind, string id, string? name)
    {
        if (DisplayName.Clean(name) is { Length: > 0 } clean)
            _names[(kind, IdText.Normal(id))] = clean;
    }

    public string? NameOfUser(string id) => _names.GetValueOrDefault((NamedKind.User, id));

    /// <summary>Reports an invalid line, row or item. The import continues.</summary>
    public void Reject(string location, string reason, string detail) => Reject(new FileRow(location), reason, detail);

    /// <summary>Reports an invalid row, with the work that it states.</summary>
    public void Reject(FileRow row, string reason, string detail)
    {
        Account.LeaveOut(row, new(reason, detail));
        AddRejection(row.Where, reason, detail);
    }

    /// <summary>Reports an invalid event of the chunk that is being delivered.</summary>
    public void Reject(ImportedEvent e, string reason, string detail)
    {
        Account.Skip(e, new(reason, detail));
        AddRejection(e.Location ?? e.Row?.Where ?? e.SourceKey, reason, detail);
    }

    /// <summary>Records which events of the chunk that is being delivered weren't imported earlier.</summary>
    public void MarkNew(IReadOnlyList<ImportedEvent> chunk, IReadOnlyList<ImportedEvent> remaining)
    {
        AlreadyKnown += chunk.Count - remaining.Count;
        Totals.MarkNew(remaining);
        if (remaining.Count == chunk.Count)
            return;
        foreach (var e in chunk.Except<ImportedEvent>(remaining, ReferenceEqualityComparer.Instance))
            Account.Skip(e, LeftOutReason.AlreadyImported);
    }

    void AddRejection(string location, string reason, string detail)
    {
        Rejected++;
        if (_rejections.Count < RejectionsShownMax)
            _rejections.Add(new ImportRejection(location, reason, detail));
    }

    /// <summary>
    /// Reports something that may make the imported numbers wrong. A repeated warning is listed once.
    /// </summary>
    public void Warn(string reason, string detail)
    {
        var warning = new ImportWarning(reason, detail);
        if (_warnings.Count < WarningsMax && !_warnings.Contains(warning))
            _warnings.Add(warning);
    }

    /// <summary>Reports what the sender must settle. Call it before any event is added.</summary>
    /// <param name="status">The HTTP status of the error.</param>
    /// <returns>The error that ends the import. Null in a dry run, which goes on to show what would count.</returns>
    public Problem? Ask(ImportQuestion question, int status = 400)
    {
        Question ??= question;
        return IsDryRun ? null : question.ToProblem(status);
    }

    /// <summary>Reports a row that waits for a lead's decision. Its upload stores it.</summary>
    public void Hold(FileRow row, LeftOutReason reason)
    {
        Account.LeaveOut(row, reason with { IsHeld = true });
        Held++;
    }

    /// <summary>Reports a row that doesn't describe any work.</summary>
    public void Ignore(FileRow row, string kind, LeftOutReason? reason = null)
    {
        Account.LeaveOut(row, reason ?? LeftOutReason.NoWork);
        Ignore(kind);
    }

    /// <summary>Counts something that doesn't describe any work and isn't a row.</summary>
    /// <param name="kind">The tool's term for it. If there are too many kinds, the rest are counted as "other".</param>
    public void Ignore(string kind)
    {
        if (_ignored.Count >= IgnoredKindsMax && !_ignored.ContainsKey(kind))
            kind = "other";
        _ignored[kind] = _ignored.GetValueOrDefault(kind) + 1;
    }
}
