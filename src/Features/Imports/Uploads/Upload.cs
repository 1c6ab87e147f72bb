using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Undo;
using Pipeline.Features.Imports.Uploads.Api;
using Pipeline.Features.Imports.Uploads.Held;
using Pipeline.Features.Imports.Uploads.Rows;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.Undo;

namespace Pipeline.Features.Imports.Uploads;

/// <summary>An upload in progress, or its preview, which writes nothing.</summary>
sealed class Upload(UploadRequest request, NpgsqlDataSource database, Pseudonyms pseudonyms, PrivacyOptions privacy)
{
    /// <summary>
    /// The maximum number of user ids to record. An erasure uses them to remove file names, and a file with more people
    /// than this isn't named after one of them.
    /// </summary>
    const int UserIdsMax = 1000;

    const string Insert = $"""
        INSERT INTO control.imports
            (import_id, received_at, tenant, source, file, sender, reason, corrects, original, active_at,
                parent_id, file_digest, settings)
        VALUES (@id, @receivedAt, @tenant, @source, @file, nullif(@sender, ''), @reason, @corrects, @original,
            clock_timestamp(), @parent, @fileDigest,
            (SELECT CASE WHEN @hidesPeople THEN {ChosenSettings.WithoutPeople} ELSE settings END
                FROM (SELECT @settings::text::jsonb AS settings) given))
        ON CONFLICT DO NOTHING
        """;

    const string Progress = $"""
        UPDATE control.imports SET active_at = clock_timestamp(), first_at = $2, last_at = $3,
            user_ids = user_ids || $4, file = CASE WHEN NOT $5 THEN file END, reason = CASE WHEN NOT $5 THEN reason END,
            settings = CASE WHEN $5 THEN {ChosenSettings.WithoutPeople} ELSE settings END
        WHERE import_id = $1
        """;

    const string RemoveName =
        $"UPDATE control.imports SET file = NULL, settings = {ChosenSettings.WithoutPeople} WHERE import_id = $1";

    const string Finish = """
        WITH replaced AS (UPDATE control.imports SET replaced_by = $1 WHERE import_id = ANY ($5))
        UPDATE control.imports SET active_at = NULL, finished_at = clock_timestamp(), format = $2,
            totals = $3::text::json, rejected_rows = $4, replaced_by = NULL, header_digest = $6, kept_beside = $7
        WHERE import_id = $1
        """;

    /// <summary>
    /// Marks unfinished uploads as replaced by this one if it has all their people, days and events, which means that
    /// they were sent again. One that has only labels, or that stopped early, has no days.
    /// </summary>
    const string CompleteEarlier = """
        UPDATE control.imports SET replaced_by = $1 WHERE import_id IN (
            SELECT i.import_id FROM control.imports i JOIN control.imports own USING (tenant, source)
            WHERE own.import_id = $1 AND i.finished_at IS NULL AND i.received_at < own.received_at
                AND i.corrects IS NOT DISTINCT FROM own.corrects AND i.user_ids <@ own.user_ids
                AND coalesce(i.first_at > own.first_at - interval '1 day'
                    AND i.last_at < own.last_at + interval '1 day',
                    i.first_at IS NULL AND EXISTS (SELECT FROM control.import_events WHERE import_id = i.import_id)
                        AND i.active_at IS NULL)
                AND NOT EXISTS (SELECT unnest(event_ids) FROM control.import_events WHERE import_id = i.import_id
                    EXCEPT SELECT unnest(event_ids) FROM control.import_events WHERE import_id = $1)
            FOR UPDATE OF i SKIP LOCKED)
        """;

    readonly HashSet<string> _people = [],
        _peopleWithEvents = [],
        _listedPeople = [];
    bool _hasContents;

    public UploadRequest Request => request;

    /// <summary>Null for a preview.</summary>
    public Guid? Id { get; private set; }

    /// <summary>The times of the first and the last work so far.</summary>
    public (DateTime First, DateTime Last)? Span { get; private set; }

    public RowComparison Comparison => field ??= new(this, database);

    public ClosedMonthCheck ClosedMonths { get; } = new(database);

    public RowLog Rows => field ??= new(this, database);

    public RowReview Review => field ??= new(this, database, new(database, pseudonyms));

    public HeldRows Held => field ??= new(this, database, privacy);

    /// <summary>The uploads whose conflicts with this one are accepted. Null unless it is a lead's table.</summary>
    public Guid[]? KeptBeside =>
        Rows.Zone is not null && request is { IsReportWithheld: false, IsByHand: false }
            ? Comparison.Conflicts.KeptBeside
            : null;

    /// <summary>
    /// The events that the replacement would remove, minus those that have been found in the file so far.
    /// </summary>
    public HashSet<Guid> LostEvents { get; } = [.. request.Freed.Events];

    /// <summary>Whether the replacement would take back this event or reservation before it imports the file.</summary>
    public bool IsFreed(Guid id) => !request.KeepsSharedEvents && request.Freed.All.Contains(id);

    public void RemoveFreed(HashSet<Guid> stored) => stored.RemoveWhere(IsFreed);

    /// <summary>
    /// The user id as it is stored. That of a manual entry or a held row may already be a pseudonym.
    /// </summary>
    public string StoredId(string userId) =>
        !request.IsByHand
            ? pseudonyms.Pseudonymize(request.Tenant, IdText.Normal(userId))
            : pseudonyms.ForLookup(request.Tenant, userId);

    /// <summary>Adds the upload to the list of imports. Call it before any other side effect.</summary>
    /// <returns>The time of receipt for all its records.</returns>
    public async Task<DateTimeOffset> StartAsync(DateTimeOffset now, CancellationToken cancellationToken)
    {
        var id = Guid.NewGuid();
        // With pseudonyms, the file's name isn't stored, because a file is often named after a person.
        var file = pseudonyms.IsEnabled ? null : request.File;
        var at = await UndoneEvents.NextReceivedAtAsync(database, now, cancellationToken);
        while (
            await database
                .NamedCommand(
                    Insert,
                    new
                    {
                        id,
                        receivedAt = at.UtcDateTime,
                        request.Tenant,
                        request.Source,
                        file,
                        request.Sender,
                        request.Reason,
                        request.Corrects,
                        request.Original,
                        request.Parent,
                        request.Settings?.FileDigest,
                        settings = request.Settings is { } chosen ? JsonSerializer.Serialize(chosen.Parameters) : null,
                        hidesPeople = pseudonyms.IsEnabled,
                    }
                )
                .RunAsync(cancellationToken) == 0
        )
            at = at.AddMilliseconds(1);
        Id = id;
        return at;
    }

    /// <summary>
    /// Adds a checked upload to the list of imports before its events are published, so that timesheets show that its
    /// work is still missing.
    /// </summary>
    public async Task AnnounceAsync(DateTimeOffset now, CancellationToken cancellationToken)
    {
        await StartAsync(now, cancellationToken);
        if (Span is var (first, _))
            await AddPeopleAsync([.. _people.Select(id => (id, new DateTimeOffset(first)))], cancellationToken);
    }

    /// <summary>Records that the upload contains these events. Call it before looking them up in the ledger.</summary>
    public async Task AddEventsAsync(IReadOnlyList<ImportedEvent> events, CancellationToken cancellationToken)
    {
        Guid[] ids = [.. events.SelectMany(e => ImportBatchWriter.IdsOf(request.Source, e))];
        if (events is [{ Type: EventType.Label }, ..])
        {
            await AddLabelsAsync([.. ids.Zip(events, (id, e) => (id, e.UserId, e.At))], cancellationToken);
            return;
        }
        LostEvents.ExceptWith(ids);
        _peopleWithEvents.UnionWith(events.Select(e => e.UserId).Where(id => !SourceIds.IsNobody(id)));
        await AddPeopleAsync([.. events.Select(e => (e.UserId, e.At))], cancellationToken);
        await AddIdsAsync(ids, events.Select(e => e.At), cancellationToken);
    }

    /// <summary>
    /// Records that the upload contains these labels. They don't extend <see cref="Span"/>, because timesheets in that
    /// range are marked as incomplete during the upload.
    /// </summary>
    public async Task AddLabelsAsync(
        List<(Guid Id, string UserId, DateTimeOffset At)> labels,
        CancellationToken cancellationToken
    )
    {
        Guid[] ids = [.. labels.Select(label => label.Id)];
        LostEvents.ExceptWith(ids);
        await ListPeopleAsync(labels.ConvertAll(label => (label.UserId, label.At)), cancellationToken);
        await AddIdsAsync(ids, labels.Select(label => label.At), cancellationToken);
    }

    /// <summary>
    /// Removes the file's name, because it may be that of an erased person whose labels are left out.
    /// </summary>
    public Task RemoveNameAsync(CancellationToken cancellationToken) =>
        Id is null ? Task.CompletedTask : database.Command(RemoveName, Id).RunAsync(cancellationToken);

    public async Task AddIdsAsync(Guid[] ids, IEnumerable<DateTimeOffset> times, CancellationToken cancellationToken)
    {
        if (Id is not { } id || ids.Length == 0)
            return;
        _hasContents = true;
        if (!await UploadContents.TryAddAsync(database, request.Tenant, id, ids, times, cancellationToken))
            throw new DeliveryFailedException("Some of its work was undone while it was running.");
    }

    /// <summary>
    /// Records the people and the time range of the upload's work. The id of an erased person isn't stored again.
    /// </summary>
    public async Task AddPeopleAsync(List<(string UserId, DateTimeOffset At)> work, CancellationToken cancellationToken)
    {
        _people.UnionWith(work.Select(w => w.UserId).Where(id => !SourceIds.IsNobody(id)));
        foreach (var at in work.Select(w => Clamp(w.At)))
            Span = Span is var (first, last) ? (at < first ? at : first, at > last ? at : last) : (at, at);
        await ListPeopleAsync(work, cancellationToken);
    }

    async Task ListPeopleAsync(List<(string UserId, DateTimeOffset At)> work, CancellationToken cancellationToken)
    {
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

    /// <summary>
    /// Clamps a time to the range that events can have. An erasure, even one of a whole user, finds only rows within
    /// that range.
    /// </summary>
    public static DateTime Clamp(DateTimeOffset time) =>
        new(Math.Clamp(time.UtcTicks, TimeLimits.Beginning.Ticks, TimeLimits.End.AddDays(-1).Ticks), DateTimeKind.Utc);

    public async Task FinishAsync(ImportReport report, CancellationToken cancellationToken)
    {
        var (rows, hours, objects) = report.Reconciliation.Counted;
        foreach (var known in report.Reconciliation.LeftOut.Where(w => w.Reason == LeftOutReason.AlreadyImported.Code))
            (rows, hours, objects) = (rows + known.Rows, hours + known.Hours, objects + known.Objects);
        var totals = new UploadTotals(
            rows,
            _peopleWithEvents.Count,
            Math.Round(hours, 6),
            objects,
            report.Accepted + (report.AlreadyKnown ?? 0)
        )
        {
            Labels = report.Labels?.Counted is > 0 and var labels ? labels : null,
        };
        // Remove the sheet's name from the format, because it may be a person's name.
        var format = report.Format?.Split(", sheet ", 2) is [var kind, _] ? $"{kind})" : report.Format;
        await database
            .Command(
                Finish,
                Id,
                format,
                JsonSerializer.Serialize(totals, ApiJson.Options),
                report.Refused,
                request.Replaces,
                ChosenSettings.DigestOf(request.Settings is null ? null : report.Header),
                KeptBeside
            )
            .RunAsync(cancellationToken);
        await database.Command(CompleteEarlier, Id).RunAsync(cancellationToken);
    }

    /// <summary>Marks the upload as unfinished, or removes it from the list if it had no effect.</summary>
    public async Task StopAsync(bool staysListed = false)
    {
        var change =
            _hasContents || staysListed ? "UPDATE control.imports SET active_at = NULL" : "DELETE FROM control.imports";
        try
        {
            await database.Command($"{change} WHERE import_id = $1", Id).RunAsync(CancellationToken.None);
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            // The list shows it as unfinished once it has been idle for a while, as after a crash.
        }
    }
}
