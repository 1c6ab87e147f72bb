using Pipeline.Operations.Erasure;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.History;
using Pipeline.Operations.Replays.Points;
using Pipeline.Sinks.Undo;

namespace Pipeline.Operations.Retention;

/// <param name="Monday">The start of the week, in UTC.</param>
sealed record Week(DateTime Monday, string Table, long Bytes);

enum WeekDrop
{
    Dropped,

    /// <summary>Another session is using the table for longer than writers may be made to wait.</summary>
    InUse,

    /// <summary>An erasure is in progress and recomputes aggregates from the rows.</summary>
    HeldByErasure,

    /// <summary>A replay has yet to read rows that Kafka no longer has.</summary>
    HeldByReplay,

    /// <summary>InfluxDB points are being rewritten from the rows.</summary>
    HeldByPoints,
}

/// <summary>
/// Drops whole weeks of table <c>events</c>, each in one transaction, so a crash leaves a week either complete or gone.
/// Aggregates and ids stay. A writer with an event for a dropped week finds no table for it, acquires its partition
/// again and recreates the week, which the next pass drops.
/// </summary>
sealed class WeekRetention(NpgsqlConnection session)
{
    /// <summary>How long writers may queue behind a drop that is waiting for its lock.</summary>
    const int LockTimeoutMs = 250;

    /// <summary>A query for the revision's weeks, with columns monday, week (the table) and bytes.</summary>
    internal static string Weeks(string revision) =>
        $"""
            SELECT to_date(right(c.relname, 8), 'YYYYMMDD')::timestamp AT TIME ZONE 'UTC' AS monday,
                c.relname::text AS week, pg_total_relation_size(c.oid) AS bytes
            FROM pg_inherits i JOIN pg_class c ON c.oid = i.inhrelid WHERE i.inhparent = '{revision}.events'::regclass
                AND c.relname ~ '^events_\d{"{8}"}$'
            """;

    /// <summary>The weeks that had ended by then, oldest first.</summary>
    public Task<List<Week>> EndedByAsync(string revision, DateTime until, CancellationToken cancellationToken) =>
        session
            .Command(
                $"SELECT monday, week AS table, bytes FROM ({Weeks(revision)}) AS weeks WHERE monday + interval '168 hours' <= $1 ORDER BY monday",
                until
            )
            .ToListAsync<Week>(cancellationToken);

    static string RecordUnread(string revision, Week week, DateTime end) =>
        $"""
            UPDATE {revision}.followed SET complete_from = greatest(complete_from, '{end:yyyy-MM-dd}Z'::timestamptz)
            WHERE EXISTS (SELECT FROM {revision}.offsets o LEFT JOIN {revision}.followed_logs f USING (log_id)
                WHERE o.next_offset > coalesce(f.next_offset, o.first_offset)
                AND EXISTS (SELECT FROM {revision}.{week.Table} e WHERE e.log_id = o.log_id
                    AND e."offset" >= coalesce(f.next_offset, o.first_offset)))
            """;

    public async Task<WeekDrop> TryDropAsync(string revision, Week week, CancellationToken cancellationToken)
    {
        const string AnyPinned = """
            SELECT EXISTS (SELECT FROM control.replay_logs JOIN control.replays USING (revision) WHERE needs_rows
                AND state = 'running')
            """;
        const string RecordDrop = """
            INSERT INTO control.retention AS r (revision, rows_from) VALUES ($1, $2)
            ON CONFLICT (revision) DO UPDATE SET rows_from = greatest(r.rows_from, excluded.rows_from)
            """;
        Task RunAsync(string sql) => session.Command(sql).RunAsync(cancellationToken);
        Task<bool> IsTrueAsync(string sql) => session.Command(sql).SingleAsync<bool>(cancellationToken);
        var end = week.Monday.AddDays(7);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        try
        {
            // 1. No erasure can be requested until this commits, and then it sees which rows are gone.
            await RunAsync($"SET LOCAL lock_timeout = {LockTimeoutMs}; SELECT FROM control.tombstone_state FOR UPDATE");
            if (await IsTrueAsync($"SELECT {ErasureRequests.AnyPendingInPostgres} OR {UndoneEvents.AnyPending}"))
                return WeekDrop.HeldByErasure;
            // A replay that has yet to copy earlier days needs the rows too: only they record how running totals grew.
            if (await IsTrueAsync(AnyPinned) || await IsTrueAsync(EarlierDays.AnyPending))
                return WeekDrop.HeldByReplay;
            if (await IsTrueAsync(PointRewrites.NeedsRows))
                return WeekDrop.HeldByPoints;
            await session.Command(RecordDrop, revision, end).RunAsync(cancellationToken);
            // 2. Keep writers from creating the week meanwhile. ensure_week takes the same lock, also before any other.
            await RunAsync($"SELECT pg_advisory_xact_lock(hashtextextended('pipeline.ensure_week.{revision}', 0))");
            // Task states will lack the rows that the follower hasn't read. Record that instead of waiting for it.
            await RunAsync(RecordUnread(revision, week, end));
            await RunAsync($"DELETE FROM {revision}.weeks WHERE monday = '{week.Monday:yyyy-MM-dd}'");
            // 3. This locks table events only while the catalog is updated. The files are deleted after the commit.
            await RunAsync($"DROP TABLE IF EXISTS {revision}.{week.Table}");
            await RunAsync(
                $"DELETE FROM {revision}.logged_days WHERE day >= '{week.Monday:yyyy-MM-dd}' AND day < '{end:yyyy-MM-dd}'"
            );
            await transaction.CommitAsync(cancellationToken);
            return WeekDrop.Dropped;
        }
        catch (PostgresException e) when (RevisionSql.IsLockConflict(e))
        {
            return WeekDrop.InUse;
        }
    }
}
