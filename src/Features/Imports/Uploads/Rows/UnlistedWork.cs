using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Uploads.Earlier;
using Pipeline.Features.Imports.Uploads.Entries;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>
/// Compares a table with stored work whose rows no upload has recorded. Such work is from before imports were listed,
/// or its records were lost in a restore or dropped by retention.
/// </summary>
sealed class UnlistedWork(NpgsqlDataSource database, Pseudonyms pseudonyms)
{
    /// <summary>
    /// Selects the 15-minute buckets in which a person has work of the source, or manual entries, and no recorded row.
    /// </summary>
    static readonly string SelectUncovered = $"""
        WITH work AS MATERIALIZED (
            SELECT DISTINCT m.user_id, a.bucket FROM pipeline.members m CROSS JOIN LATERAL (
                SELECT bucket FROM pipeline.activity
                WHERE tenant = $1 AND user_id = m.user_id AND project_id = m.project_id AND bucket >= $3 AND bucket < $4
                    AND events > 0 AND event_type IN ({(int)EventType.Annotation}, {(int)EventType.UserInteraction})
                    AND (tool = $2 OR tool = '{EntryWriter.Source}' AND time_kind IN (1, 2))
                OFFSET 0) a
            WHERE m.tenant = $1),
        days AS (SELECT user_id, min(bucket)::date - 2 AS first, max(bucket)::date + 2 AS last FROM work GROUP BY 1),
        covered AS (
            SELECT user_id, greatest(begins_at, ends_at - interval '1 day') AS begins_at, ends_at
            FROM days JOIN control.upload_rows r USING (user_id)
            WHERE tenant = $1 AND day <= last AND ends_at >= first AND NOT is_unlisted
                AND NOT EXISTS (SELECT FROM control.undos u WHERE u.import_id = r.import_id AND u.state = 'done')
            UNION ALL
            SELECT user_id, begins_at, ends_at FROM days JOIN control.imported_rows USING (user_id)
            WHERE tenant = $1 AND day BETWEEN first AND last AND cardinality(pauses) > 0)
        SELECT DISTINCT bucket FROM (TABLE work EXCEPT
            SELECT user_id, generate_series(date_bin('15 minutes', begins_at - interval '1 ms', 'epoch'),
                ends_at + interval '1 ms', '15 minutes') FROM covered) uncovered
        """;

    /// <summary>Selects the positions of the people who have any work in their range of time.</summary>
    const string SelectBusy = """
        SELECT DISTINCT d.position FROM unnest($2::int[], $3::text[], $4::timestamptz[], $5::timestamptz[])
            AS d (position, user_id, since, until)
        JOIN pipeline.members m ON m.tenant = $1 AND m.user_id = d.user_id
        WHERE EXISTS (SELECT FROM pipeline.activity WHERE tenant = $1 AND user_id = m.user_id
            AND project_id = m.project_id AND bucket >= d.since AND bucket < d.until AND events > 0 OFFSET 0)
        """;

    const string SelectEvents = $"""
        SELECT l.event_id, e.user_id, e.occurred_at, {EarlierWork.DurationMs} AS milliseconds
        FROM pipeline.event_ledger l JOIN pipeline.events e USING (log_id, "offset", logged_at)
        WHERE l.tenant = $1 AND l.event_id = ANY ($2)
        """;

    sealed record StoredEvent(Guid EventId, string UserId, DateTime OccurredAt, double Milliseconds);

    /// <summary>The zone in which an unlisted row is taken to be stored.</summary>
    public static TimeZoneInfo ZoneOf(ReadRow row) =>
        row.Plan!.Mapping.ZoneSource == ZoneSource.Request ? row.Zone : TimeZoneInfo.Utc;

    /// <summary>
    /// Finds the new rows that may repeat stored work. Unlisted work may have been read for another person or day, and
    /// Pipeline's own timesheet repeats any work of its people and days.
    /// </summary>
    public async Task AddConflictsAsync(ImportSession session, TablePlan plan, CancellationToken cancellationToken)
    {
        var (comparison, zone) = (session.Upload!.Comparison, plan.Formats.Zone);
        if (comparison.Pool.Days is not var (first, last))
            return;
        DateTime Begin(DateOnly day) => Upload.Clamp(new WallTime(day, null, null).In(zone));
        var buckets = await database
            .Command(SelectUncovered, session.Tenant, session.Source, Begin(first.AddDays(-1)), Begin(last.AddDays(2)))
            .ToListAsync<DateTime>(cancellationToken);
        HashSet<int> days =
        [
            .. buckets.Select(at => DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(at, zone)).DayNumber),
        ];
        comparison.IsPartial |= comparison.Pool.IsPartial && days.Count > 0;
        var rows = comparison.Pool.New.ToList();
        foreach (var row in rows.Where(row => days.Overlaps(Enumerable.Range(row.Day.DayNumber - 1, 3))))
            comparison.Conflicts.Add(ConflictCause.UnlistedWork, row, []);
        if (plan.Preset?.Format != "Pipeline timesheet")
            return;
        // The timesheet's ids are the stored ones, which may be pseudonyms already.
        var ranges = rows.Select(row => (row.WrittenUser, Begin(row.Day), Begin(row.Day.AddDays(1))));
        foreach (var index in await FindBusyAsync(session.Tenant, ranges, cancellationToken))
            comparison.Conflicts.Add(ConflictCause.OwnTimesheet, rows[index], []);
    }

    /// <summary>
    /// Compares rows with the events that are stored under their keys. Only a row with an id can differ. It is enough
    /// to read its first and last object and heartbeat, and to check that no further one is stored.
    /// </summary>
    /// <returns>Whether each row differs, by its key.</returns>
    public async Task<Dictionary<string, bool>> CompareAsync(
        ImportSession session,
        ReadRow[] rows,
        CancellationToken cancellationToken
    )
    {
        var differs = rows.DistinctBy(row => row.Key).ToDictionary(row => row.Key, _ => false);
        var probes = rows.Where(row => row.Work!.Id is not null)
            .DistinctBy(row => row.Key)
            .Select(row => (Row: row, Expected: Expect(row.In(ZoneOf(row)), session).ToList()))
            .ToList();
        if (probes.Count == 0)
            return differs;
        Guid[] ids = [.. probes.SelectMany(p => p.Expected).Select(e => e.Id)];
        var stored = (
            await database.Command(SelectEvents, session.Tenant, ids).ToListAsync<StoredEvent>(cancellationToken)
        ).ToDictionary(e => e.EventId);
        // If the events were erased or have expired, the id is this row's if its person was erased or worked that day.
        var gone = probes.Where(p => !p.Expected.Any(e => stored.ContainsKey(e.Id))).Select(p => p.Row).ToList();
        var ranges = gone.Select(row =>
            (row.Work!.UserId, Upload.Clamp(row.Time.Begin.AddDays(-1)), Upload.Clamp(row.Time.End.AddDays(1)))
        );
        var busy = await FindBusyAsync(session.Tenant, ranges, cancellationToken);
        var erasures = await session.Upload!.FindErasuresAsync(gone.Select(row => row.Work!.UserId), cancellationToken);
        foreach (var (row, expected) in probes)
            differs[row.Key] = !expected.All(e => Matches(session, row, e.Event, stored.GetValueOrDefault(e.Id)));
        foreach (var (index, row) in gone.Index())
            differs[row.Key] = !busy.Contains(index) && !erasures[row.Work!.UserId].Any(e => e.Covers(row.Time.End));
        return differs;
    }

    async Task<HashSet<int>> FindBusyAsync(
        string tenant,
        IEnumerable<(string UserId, DateTime Since, DateTime Until)> ranges,
        CancellationToken cancellationToken
    )
    {
        var all = (
            from range in ranges.Index()
            from id in pseudonyms.StoredIds(tenant, range.Item.UserId)
            select (range.Index, Id: id, range.Item.Since, range.Item.Until)
        ).ToArray();
        var select = database.Command(
            SelectBusy,
            tenant,
            Array.ConvertAll(all, range => range.Index),
            Array.ConvertAll(all, range => range.Id),
            Array.ConvertAll(all, range => range.Since),
            Array.ConvertAll(all, range => range.Until)
        );
        return [.. await select.ToListAsync<int>(cancellationToken)];
    }

    /// <returns>Ids with their events, or with null if no such event should be stored.</returns>
    static IEnumerable<(Guid Id, ImportedEvent? Event)> Expect(ReadRow row, ImportSession session)
    {
        Guid IdOf(string key) => EventIdentity.OfSource(session.Source, key);
        var events = row.WorkEvents(session).ToLookup(e => e.Type);
        foreach (var e in events.SelectMany(kind => new[] { kind.First(), kind.Last() }))
            yield return (IdOf(e.SourceKey), e);
        yield return (IdOf(row.Work!.Objects == 0 ? row.Key : $"{row.Key}\n{row.Work.Objects + 1}"), null);
        yield return (IdOf($"{row.Key}\ntime {events[EventType.UserInteraction].Count() + 1}"), null);
    }

    bool Matches(ImportSession session, ReadRow row, ImportedEvent? expected, StoredEvent? stored) =>
        expected is null || stored is null
            ? expected is null && stored is null
            : pseudonyms.StoredIds(session.Tenant, expected.UserId).Contains(stored.UserId)
                && Math.Abs((double)expected.Data["duration"]! - stored.Milliseconds) < 1
                && (expected.At - stored.OccurredAt).Duration()
                    < (row.Work!.HasOnlyDate ? WorkTimeline.DurationMax : TimeSpan.FromSeconds(1));
}
