using Pipeline.Sinks.Redaction;
using Pipeline.Sinks.Undo;

namespace Pipeline.Features.Imports.Undo.Postgres;

/// <summary>
/// A batch of the event ids that an undo takes back. For each id, <c>ReceivedFrom</c> is the earliest time of receipt
/// that its tombstone covers.
/// </summary>
sealed record UndoSlice(string Tenant, Guid[] Ids, DateTime[] ReceivedFrom)
{
    /// <summary>The latest time of receipt that is covered. Only a restore, which repeats an earlier undo, has a limit.</summary>
    public DateTime ReceivedUntil { get; init; } = DateTime.SpecifyKind(DateTime.MaxValue, DateTimeKind.Utc);
}

/// <summary>
/// Decides which events an undo takes back, and keeps their ids in a temporary table. After a crash, a new plan is
/// made, which leaves out the events that were already removed.
/// </summary>
sealed class UndoPlan(NpgsqlConnection session, PendingUndo undo)
{
    /// <summary>
    /// <c>undone_copies</c> has the times of receipt of the undone uploads that contain the event. It is NULL if the
    /// event is removed regardless of which delivery stored it.
    /// </summary>
    const string CreateTables = """
        DROP TABLE IF EXISTS pg_temp.undo_candidates, pg_temp.undo_plan;
        CREATE TEMPORARY TABLE undo_candidates (event_id uuid PRIMARY KEY, undone_copies timestamptz[],
            is_shared boolean NOT NULL DEFAULT false);
        CREATE TEMPORARY TABLE undo_plan (number bigint PRIMARY KEY, event_id uuid, received_from timestamptz,
            user_id text, project_id text, day timestamptz, outcome text)
        """;

    static readonly string AddUpload = $"""
        INSERT INTO undo_candidates (event_id)
        SELECT DISTINCT c.id FROM control.undos u JOIN control.imports i USING (import_id)
            JOIN control.import_events e USING (import_id) CROSS JOIN unnest(e.event_ids) AS c (id)
        WHERE u.undo_id = $1 AND NOT {UndoneEvents.Covers("i.tenant", "c.id", "i.received_at")}
        """;

    /// <summary>
    /// Finds the uploads that contain each candidate. Uploads that are already undone are included: if A stored an
    /// event and undoing A kept it for B, then undoing B must remove A's copy.
    /// </summary>
    static readonly string CompareUploads = $"""
        UPDATE undo_candidates c SET (undone_copies, is_shared) = (uploads.times, uploads.any_remains) FROM (
            SELECT k.event_id, array_agg(i.received_at ORDER BY i.received_at) FILTER (WHERE u.undo_id IS NOT NULL)
                AS times, bool_or(u.undo_id IS NULL) AS any_remains
            FROM control.imports i JOIN control.import_events e USING (import_id)
                LEFT JOIN control.undos u ON u.import_id = i.import_id AND (u.state = 'done' OR u.undo_id = $1)
                CROSS JOIN unnest(e.event_ids) AS ids (id) JOIN undo_candidates k ON k.event_id = ids.id
            WHERE i.tenant = $2 AND NOT {UndoneEvents.Covers("i.tenant", "ids.id", "i.received_at")}
            GROUP BY 1) AS uploads
        WHERE uploads.event_id = c.event_id
        """;

    const string AddGiven =
        "INSERT INTO undo_candidates (event_id) SELECT DISTINCT unnest(event_ids) FROM control.undos WHERE undo_id = $1";

    const string AddUnlisted = $"""
        INSERT INTO undo_candidates (event_id) SELECT DISTINCT e.event_id FROM control.undos u
            JOIN (SELECT event_id, tenant, user_id, tool, received_at, occurred_at FROM pipeline.events
                WHERE logged_at >= $2 - {EventSql.MaxSkew}
                UNION ALL SELECT event_id, tenant, user_id, tool, received_at, occurred_at FROM pipeline.labels) e
            ON e.tenant = u.tenant AND e.tool = u.source AND e.received_at <= u.requested_at
                AND e.occurred_at >= u.occurred_from AND e.occurred_at < u.occurred_to
        WHERE u.undo_id = $1 AND (u.user_ids IS NULL OR e.user_id = ANY (u.user_ids)) AND {UndoRequests.IsUnlisted}
        """;

    /// <summary>
    /// Decides whether each candidate is removed, kept or expired. If a topic's headers aren't trusted, a stored event
    /// has no header and has the broker's time of receipt, so any time from the first undone upload on matches. The
    /// sort order keeps the events of one person and day in the same slice. A label needs no row in <c>events</c>, and
    /// affects no day.
    /// </summary>
    const string Decide = $"""
        INSERT INTO undo_plan
        SELECT row_number() OVER (ORDER BY e.user_id, e.project_id, e.occurred_at), c.event_id,
            coalesce(CASE WHEN l.event_id IS NULL THEN c.undone_copies[1] END, 'epoch'), e.user_id, e.project_id,
            e.day,
            CASE WHEN c.is_shared THEN CASE WHEN e.event_id IS NOT NULL THEN 'kept' END
                WHEN l.event_id IS NULL THEN 'removed'
                WHEN {RedactedEvents.IsErased} THEN NULL
                WHEN e.event_id IS NULL THEN
                    CASE WHEN l.logged_at < c.undone_copies[1] - interval '1 hour' THEN 'kept' ELSE 'expired' END
                WHEN c.undone_copies IS NULL OR e.received_at = ANY (c.undone_copies)
                    OR NOT e.has_header AND e.received_at >= c.undone_copies[1] THEN 'removed'
                ELSE 'kept' END
        FROM undo_candidates c
            LEFT JOIN LATERAL (SELECT * FROM event_ledger WHERE event_id = c.event_id AND tenant = $1 OFFSET 0) l ON true
            LEFT JOIN LATERAL (
                SELECT event_id, user_id, project_id, occurred_at, received_at, header IS NOT NULL AS has_header,
                    date_trunc('day', occurred_at, 'UTC') AS day
                FROM events
                WHERE (log_id, "offset", logged_at) = (l.log_id, l."offset", l.logged_at) AND {EventSql.IsAggregated}
                UNION ALL SELECT event_id, user_id, project_id, occurred_at, received_at, has_header, NULL
                FROM (SELECT * FROM labels WHERE event_id = l.event_id OFFSET 0) AS b WHERE tenant = $1 LIMIT 1) e ON true
        """;

    /// <summary>
    /// Selects the people, projects and days that the undo changes. For a time range, it includes days whose events
    /// have all expired, which therefore aren't in the plan.
    /// </summary>
    const string AffectedDays = """
        SELECT user_id, project_id, day FROM undo_plan WHERE outcome = 'removed' AND day IS NOT NULL
        UNION SELECT a.user_id, a.project_id, date_trunc('day', a.bucket, 'UTC') FROM control.undos u
            JOIN members m ON m.tenant = u.tenant AND (u.user_ids IS NULL OR m.user_id = ANY (u.user_ids))
            CROSS JOIN LATERAL (SELECT * FROM activity WHERE tenant = m.tenant AND user_id = m.user_id
                AND project_id = m.project_id AND bucket >= u.occurred_from AND bucket < u.occurred_to
                AND tool = u.source OFFSET 0) a
        WHERE u.undo_id = $1 AND u.occurred_from IS NOT NULL
        """;

    /// <summary>
    /// Records the number of kept events, and the days whose InfluxDB points must be rewritten. Those include the days
    /// that the uploads recorded, because InfluxDB may have points for events that PostgreSQL hasn't stored yet.
    /// </summary>
    const string Record = """
        UPDATE control.undos u SET events_kept = (SELECT count(*) FROM undo_plan WHERE outcome = 'kept'),
            days = ARRAY(SELECT unnest(u.days)
                UNION SELECT (day AT TIME ZONE 'UTC')::date FROM undo_plan WHERE outcome = 'removed' AND day IS NOT NULL
                UNION SELECT unnest(e.days) FROM control.import_events e JOIN control.imports i USING (import_id)
                WHERE (i.tenant, i.source) = (u.tenant, u.source)
                    AND (e.import_id = u.import_id OR e.event_ids && u.event_ids[:10]))
        WHERE undo_id = $1
        """;

    long _lastChunk,
        _lastNumber;

    /// <summary>The session's search path must be the live revision.</summary>
    /// <exception cref="UndoRejectedException">Retention has dropped rows.</exception>
    public async Task CreateAsync(CancellationToken cancellationToken)
    {
        Task RunAsync(string sql, params object[] values) => session.Command(sql, values).RunAsync(cancellationToken);
        await using (await session.BeginTransactionAsync(cancellationToken))
        {
            await RunAsync(UploadContents.Lock, undo.Tenant);
            _lastChunk = await session
                .Command("SELECT coalesce(max(chunk), 0) FROM control.import_events")
                .SingleAsync<long>(cancellationToken);
        }
        await RunAsync(CreateTables);
        if (undo.OccurredFrom is { } from)
            await RunAsync(AddUnlisted, undo.UndoId, from);
        else
            await RunAsync(undo.ImportId is null ? AddGiven : AddUpload, undo.UndoId);
        await RunAsync("ANALYZE undo_candidates");
        if (undo.ImportId is not null)
            await RunAsync(CompareUploads, undo.UndoId, undo.Tenant);
        await RunAsync(Decide, undo.Tenant);
        if (await NeedsExpiredRowsAsync(cancellationToken))
            throw new UndoRejectedException();
        await RunAsync(Record, undo.UndoId);
    }

    async Task<bool> NeedsExpiredRowsAsync(CancellationToken cancellationToken)
    {
        const string AnyExpired = "SELECT EXISTS (SELECT FROM undo_plan WHERE outcome = 'expired')";
        if (await session.Command(AnyExpired).SingleAsync<bool>(cancellationToken))
            return true;
        var affected = await session
            .Command(AffectedDays, undo.UndoId)
            .ToListAsync<(string, string, DateTime Day)>(cancellationToken);
        DateTime[] days = [.. affected.Select(a => a.Day).Distinct()];
        var expired = await ExpiredDays.FindAsync(session, undo.Tenant, undo.Source, days, cancellationToken);
        return expired.Intersect(affected).Any();
    }

    /// <returns>Null after the last slice.</returns>
    public async Task<UndoSlice?> NextSliceAsync(int size, CancellationToken cancellationToken)
    {
        const string Select = """
            SELECT number, event_id, received_from FROM undo_plan WHERE outcome = 'removed' AND number > $1
            ORDER BY number LIMIT $2
            """;
        var rows = await session
            .Command(Select, _lastNumber, size)
            .ToListAsync<(long Number, Guid Id, DateTime From)>(cancellationToken);
        if (rows.Count == 0)
            return null;
        _lastNumber = rows[^1].Number;
        // Indexes are read and written fastest in key order.
        rows.Sort((a, b) => a.Id.CompareTo(b.Id));
        return new UndoSlice(undo.Tenant, [.. rows.Select(r => r.Id)], [.. rows.Select(r => r.From)]);
    }

    /// <summary>Blocks the tenant's uploads until the transaction ends.</summary>
    /// <returns>False if one of them has added events of the slice since the plan was made.</returns>
    public async Task<bool> TryLockAsync(UndoSlice slice, CancellationToken cancellationToken)
    {
        const string IsCurrent = """
            SELECT NOT EXISTS (SELECT FROM control.import_events, unnest(event_ids) AS id
                WHERE chunk > $1 AND id = ANY ($2))
            """;
        await session.Command(UploadContents.Lock, undo.Tenant).RunAsync(cancellationToken);
        return await session.Command(IsCurrent, _lastChunk, slice.Ids).SingleAsync<bool>(cancellationToken);
    }
}
