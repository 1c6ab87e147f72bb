using System.Text.Json;
using Npgsql;
using Pipeline.Contracts.Ids;
using Pipeline.Contracts.Tls;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Privacy;
using Pipeline.Importers.Accounting;
using Pipeline.Importers.Publishing;
using Pipeline.Importers.Uploads.Api;
using Pipeline.Importers.Uploads.Rows;
using Pipeline.Metrics;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Undo;

namespace Pipeline.Importers.Uploads;

/// <summary>Who sends a file or a manual entry, and what it replaces.</summary>
sealed record UploadRequest(string Tenant, string Source)
{
    /// <summary>False for webhooks and streams, which can't be undone one by one.</summary>
    public bool IsListed { get; init; } = true;

    /// <summary>The name of the API key. Empty if authentication is off.</summary>
    public string Sender { get; init; } = "";

    public string? File { get; init; }

    /// <summary>Set only for a manual entry.</summary>
    public string? Reason { get; init; }

    /// <summary>
    /// Whether the replaced uploads are undone after the import, not before. A tool's events must stay stored, or a
    /// later event with a running total would take over their time.
    /// </summary>
    public bool KeepsSharedEvents { get; init; }

    /// <summary>The uploads whose place it takes.</summary>
    public Guid[] Replaces { get; init; } = [];

    /// <summary>The row or the uncounted work whose place a manual entry takes.</summary>
    public Guid? Corrects { get; init; }

    /// <summary>What a preview treats as taken back.</summary>
    public FreedIds Freed { get; init; } = new();

    public CancellationToken ClientDisconnected { get; init; }
}

/// <summary>An upload in progress, or its preview, which writes nothing.</summary>
sealed class Upload(UploadRequest request, NpgsqlDataSource database, Pseudonyms pseudonyms)
{
    /// <summary>The name of a file with more people isn't about one of them.</summary>
    const int UserIdsMax = 1000;

    const string Insert = """
        INSERT INTO control.imports (import_id, received_at, tenant, source, file, sender, reason, corrects, active_at)
        VALUES ($1, $2, $3, $4, $5, nullif($6, ''), $7, $8, clock_timestamp()) ON CONFLICT DO NOTHING
        """;

    const string Progress = """
        UPDATE control.imports SET active_at = clock_timestamp(), first_at = $2, last_at = $3,
            user_ids = user_ids || $4, file = CASE WHEN NOT $5 THEN file END, reason = CASE WHEN NOT $5 THEN reason END
        WHERE import_id = $1
        """;

    const string Finish = """
        WITH replaced AS (UPDATE control.imports SET replaced_by = $1 WHERE import_id = ANY ($5))
        UPDATE control.imports SET active_at = NULL, finished_at = clock_timestamp(), format = $2,
            totals = $3::text::json, rejected_rows = $4
        WHERE import_id = $1
        """;

    readonly HashSet<string> _people = [],
        _listedPeople = [];
    bool _hasContents;

    public UploadRequest Request => request;

    /// <summary>Null for a preview.</summary>
    public Guid? Id { get; private set; }

    /// <summary>The times of the first and the last work so far.</summary>
    public (DateTime First, DateTime Last)? Span { get; private set; }

    public RowComparison Comparison => field ??= new(this, database);

    public RowLog Rows => field ??= new(this, database, pseudonyms);

    /// <summary>The freed events that the file doesn't have, so far.</summary>
    public HashSet<Guid> LostEvents { get; } = [.. request.Freed.Events];

    /// <summary>Whether the event or reservation would be gone by the time of the import.</summary>
    public bool IsFreed(Guid id) => !request.KeepsSharedEvents && request.Freed.All.Contains(id);

    public void RemoveFreed(HashSet<Guid> stored) => stored.RemoveWhere(IsFreed);

    /// <summary>A manual entry may name its person by a pseudonym that was copied from a list.</summary>
    public string StoredId(string userId) =>
        request.Reason is null
            ? pseudonyms.Of(request.Tenant, IdText.Normal(userId))
            : pseudonyms.ForLookup(request.Tenant, userId);

    /// <summary>Lists the upload. Call it before any other effect.</summary>
    /// <returns>The time of receipt for all its records.</returns>
    public async Task<DateTimeOffset> StartAsync(DateTimeOffset now, CancellationToken cancellationToken)
    {
        var id = Guid.NewGuid();
        // A file is often named after a person.
        var file = pseudonyms.IsOn ? null : request.File;
        var at = await UndoneEvents.NextReceivedAtAsync(database, now, cancellationToken);
        while (
            await database
                .Command(
                    Insert,
                    id,
                    at.UtcDateTime,
                    request.Tenant,
                    request.Source,
                    file,
                    request.Sender,
                    request.Reason,
                    request.Corrects
                )
                .RunAsync(cancellationToken) == 0
        )
            at = at.AddMilliseconds(1);
        Id = id;
        return at;
    }

    /// <summary>Records that the upload contains these events. Call it before looking them up in the ledger.</summary>
    public async Task AddEventsAsync(IReadOnlyList<ImportedEvent> events, CancellationToken cancellationToken)
    {
        Guid[] ids = [.. events.SelectMany(e => ImportBatchWriter.IdsOf(request.Source, e))];
        LostEvents.ExceptWith(ids);
        _people.UnionWith(events.Select(e => e.UserId).Where(id => !SourceIds.IsNobody(id)));
        await AddPeopleAsync([.. events.Select(e => (e.UserId, e.At))], cancellationToken);
        await AddIdsAsync(ids, events.Select(e => e.At), cancellationToken);
    }

    public async Task AddIdsAsync(Guid[] ids, IEnumerable<DateTimeOffset> times, CancellationToken cancellationToken)
    {
        if (Id is not { } id || ids.Length == 0)
            return;
        _hasContents = true;
        if (!await UploadContents.TryAddAsync(database, request.Tenant, id, ids, times, cancellationToken))
            throw new DeliveryFailedException("Some of its work was undone while it was running.");
    }

    /// <summary>Records whose work the upload has, and from when. An erased person doesn't come back.</summary>
    public async Task AddPeopleAsync(List<(string UserId, DateTimeOffset At)> work, CancellationToken cancellationToken)
    {
        foreach (var at in work.Select(w => Clamp(w.At)))
            Span = Span is var (first, last) ? (at < first ? at : first, at > last ? at : last) : (at, at);
        if (Id is null || work.Count == 0)
            return;
        var added = work.Where(w =>
                _listedPeople.Count < UserIdsMax && IdRules.IsValid(w.UserId) && _listedPeople.Add(w.UserId)
            )
            .ToList();
        var erasures = await FindErasuresAsync(added.Select(w => w.UserId), cancellationToken);
        var hasErased = added.RemoveAll(w => erasures[w.UserId].Any(e => e.IsWhole && e.Covers(w.At))) > 0;
        await database
            .Command(Progress, Id, Span?.First, Span?.Last, added.Select(w => StoredId(w.UserId)).ToArray(), hasErased)
            .RunAsync(cancellationToken);
    }

    public Task<ILookup<string, PastErasure>> FindErasuresAsync(
        IEnumerable<string> userIds,
        CancellationToken cancellationToken
    ) => PastErasure.FindAsync(database, pseudonyms, request.Tenant, userIds, cancellationToken);

    /// <summary>Even the erasure of a whole user finds only rows with a time that an event can have.</summary>
    public static DateTime Clamp(DateTimeOffset time) =>
        new(Math.Clamp(time.UtcTicks, TimeLimits.Beginning.Ticks, TimeLimits.End.AddDays(-1).Ticks), DateTimeKind.Utc);

    public Task FinishAsync(ImportReport report, CancellationToken cancellationToken)
    {
        var (rows, hours, objects) = report.Reconciliation.Counted;
        foreach (var known in report.Reconciliation.LeftOut.Where(w => w.Reason == LeftOutReason.AlreadyImported.Code))
            (rows, hours, objects) = (rows + known.Rows, hours + known.Hours, objects + known.Objects);
        var totals = new UploadTotals(
            rows,
            _people.Count,
            Math.Round(hours, 6),
            objects,
            report.Accepted + (report.AlreadyKnown ?? 0)
        );
        // The name of a sheet may be that of a person.
        var format = report.Format?.Split(", sheet ", 2) is [var kind, _] ? $"{kind})" : report.Format;
        return database
            .Command(
                Finish,
                Id,
                format,
                JsonSerializer.Serialize(totals, ApiJson.Options),
                report.Refused,
                request.Replaces
            )
            .RunAsync(cancellationToken);
    }

    /// <summary>Marks the upload as unfinished, or removes it from the list if it had no effect.</summary>
    public async Task StopAsync()
    {
        var change = _hasContents ? "UPDATE control.imports SET active_at = NULL" : "DELETE FROM control.imports";
        try
        {
            await database.Command($"{change} WHERE import_id = $1", Id).RunAsync(CancellationToken.None);
        }
        catch (Exception e) when (StoreFilter.IsUnavailable(e))
        {
            // The list shows it as unfinished once it has been idle for a while, as after a crash.
        }
    }
}
