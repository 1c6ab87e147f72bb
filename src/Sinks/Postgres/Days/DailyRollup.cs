using NpgsqlTypes;
using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Sinks.Postgres.Days;

/// <summary>The points at which a test can crash or pause a pass. Each is just before a commit.</summary>
enum RollupFailpoint
{
    InsideMove,
    InsideDays,
    InsideChanged,
}

/// <summary>The result of one pass.</summary>
/// <param name="ClosedBefore">The end of the days that it closed, or null if it closed none.</param>
/// <param name="Days">The number of days, per user and project, that it rolled up.</param>
readonly record struct RollupPass(string Revision, DateTime? ClosedBefore, int Days);

/// <summary>
/// Rolls up finished days from table <c>activity</c> into <c>activity_days</c>. A day is first closed, which means that
/// batches must record any further changes to it. Only closing blocks new batches, until the running ones commit. Each
/// step is a transaction: after a crash, queries ignore the incomplete rollups, and the next pass finishes them.
/// </summary>
/// <param name="session">An unpooled connection. Any number of processes can run passes at the same time.</param>
/// <param name="onFailpoint">Called at each failpoint. Null in production.</param>
/// <param name="keysPerTransaction">A key is a user and a project. The first pass covers all days of each key.</param>
sealed class DailyRollup(
    NpgsqlConnection session,
    Action<RollupFailpoint>? onFailpoint = null,
    int keysPerTransaction = 50
)
{
    /// <summary>How long closing a day waits for running batches. New batches are blocked during that time.</summary>
    const int LockTimeoutMs = 1000;

    /// <summary>How long a day stays open after midnight UTC, because late events keep arriving.</summary>
    static readonly TimeSpan GracePeriod = TimeSpan.FromHours(6);

    /// <summary>An SQL condition: the live revision has days to close or roll up.</summary>
    public static readonly string NeedsPass = $"""
        EXISTS (SELECT FROM pipeline.changed_days) OR EXISTS (SELECT FROM pipeline.days_state
            WHERE added_up_before <> noted_before
                OR noted_before <= now() - interval '{24
            + GracePeriod.Hours} hours' AND EXISTS (SELECT FROM pipeline.activity))
        """;

    /// <summary>Held by the one process that closes days.</summary>
    const string ClosingLock = "hashtextextended('pipeline.closing_days', 0)";

    /// <summary>Lists the next distinct keys with a skip scan, because each key has many index entries.</summary>
    const string NextKeys = """
        WITH RECURSIVE keys AS (
            (SELECT tenant, user_id, project_id FROM activity WHERE (tenant, user_id, project_id) > ($1, $2, $3)
                ORDER BY 1, 2, 3 LIMIT 1)
            UNION ALL
            SELECT n.* FROM keys k CROSS JOIN LATERAL (
                SELECT a.tenant, a.user_id, a.project_id FROM activity a
                WHERE (a.tenant, a.user_id, a.project_id) > (k.tenant, k.user_id, k.project_id)
                ORDER BY 1, 2, 3 LIMIT 1) AS n
        ) SELECT tenant, user_id, project_id FROM keys LIMIT $4
        """;

    /// <summary>Also queues days with a rollup but no activity, so that a replay leaves no stale rollup.</summary>
    const string EnqueueDays = """
        INSERT INTO changed_days (tenant, user_id, project_id, day)
        SELECT * FROM unnest($1::text[], $2::text[], $3::text[]) AS k (tenant, user_id, project_id) CROSS JOIN LATERAL (
            SELECT DISTINCT date_bin('24 hours', bucket, 'epoch') FROM activity a
            WHERE (a.tenant, a.user_id, a.project_id) = (k.tenant, k.user_id, k.project_id)
                AND a.bucket >= $4 AND a.bucket < $5
            UNION SELECT day FROM activity_days d
            WHERE (d.tenant, d.user_id, d.project_id) = (k.tenant, k.user_id, k.project_id)
                AND d.day >= $4 AND d.day < $5) AS days
        """;

    /// <summary>
    /// Uses the earlier of the database's clock and this host's, so that a fast clock can't close a day early. Days
    /// aren't closed while the database is empty, so a first import of old events doesn't have to record changed days.
    /// </summary>
    const string ReadState = """
        SELECT noted_before, added_up_before,
            CASE WHEN EXISTS (SELECT FROM activity) THEN least(clock_timestamp(), $1) ELSE noted_before END AS now
        FROM days_state
        """;

    /// <param name="NotedBefore">Earlier days are closed, so batches must record their changes to them.</param>
    /// <param name="AddedUpBefore">Earlier days are rolled up, so queries can use their rollups.</param>
    sealed record State(DateTime NotedBefore, DateTime AddedUpBefore, DateTime Now);

    public static Task<NpgsqlConnection> OpenSessionAsync(WorkSessions sessions, CancellationToken cancellationToken) =>
        sessions.OpenAsync(
            $"{BackgroundTransaction.SessionSettings}SET idle_session_timeout = '30s'; ",
            cancellationToken
        );

    /// <param name="replay">A revision that is about to be promoted, or null for the live revision.</param>
    public async Task<RollupPass> RunPassAsync(DateTime now, CancellationToken cancellationToken, string? replay = null)
    {
        var revision = await UseRevisionAsync(replay, cancellationToken);
        var hasClosingLock = await session
            .Command($"SELECT pg_try_advisory_lock({ClosingLock})")
            .SingleAsync<bool>(cancellationToken);
        // 1. Close the finished days and queue them. After a crash, readers don't use them yet.
        var closedBefore = hasClosingLock ? await CloseAsync(now, cancellationToken) : null;
        // 2. Roll up the queued days. After a crash, they are still queued, so queries use table activity.
        var rolledUp = 0;
        await foreach (var page in ChangedDays.Queue.SweepAsync(session, RollUpAsync, cancellationToken))
            rolledUp += page.Distinct().Count();
        // 3. Let queries use the rollups of step 1's days. After a crash, those days are queued again.
        if (closedBefore is not null)
            await session.Command("UPDATE days_state SET added_up_before = noted_before").RunAsync(cancellationToken);
        if (hasClosingLock)
            await session.Command($"SELECT pg_advisory_unlock({ClosingLock})").RunAsync(cancellationToken);
        return new RollupPass(revision, closedBefore, rolledUp);

        async Task RollUpAsync(List<PersonDay> page)
        {
            await RollupRows.ReplaceAsync(session, [.. page], cancellationToken);
            onFailpoint?.Invoke(RollupFailpoint.InsideChanged);
        }
    }

    /// <returns>The end of the newly queued days, or null if there are none.</returns>
    async Task<DateTime?> CloseAsync(DateTime now, CancellationToken cancellationToken)
    {
        var state = await session.Command(ReadState, now).SingleAsync<State>(cancellationToken);
        var (closedBefore, finishedBefore) = (state.NotedBefore, (state.Now - GracePeriod).Date);
        // Days that were closed before a crash are queued first.
        if (state.AddedUpBefore == closedBefore)
        {
            if (closedBefore >= finishedBefore || !await TryCloseAsync(finishedBefore, cancellationToken))
                return null;
            closedBefore = finishedBefore;
        }
        for (PersonKey? last = new("", "", ""); last is { } after; )
            last = await BackgroundTransaction.RunAsync(
                session,
                () => EnqueueAsync(after, state.AddedUpBefore, closedBefore, cancellationToken),
                cancellationToken
            );
        return closedBefore;
    }

    async Task<string> UseRevisionAsync(string? replay, CancellationToken cancellationToken) =>
        await session
            .Command(
                """
                SELECT coalesce($1, revision),
                    set_config('search_path', coalesce($1, revision) || ', pg_catalog', false)
                FROM control.live
                """,
                ((object?)replay ?? DBNull.Value, NpgsqlDbType.Text)
            )
            .SingleAsync<string>(cancellationToken);

    /// <summary>
    /// Closes the days under a lock that excludes all batches. Earlier batches have committed and will be rolled up.
    /// Later batches record their changes in <c>changed_days</c>.
    /// </summary>
    /// <returns>False if a batch takes too long.</returns>
    async Task<bool> TryCloseAsync(DateTime before, CancellationToken cancellationToken)
    {
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        try
        {
            await session
                .Command($"SET LOCAL lock_timeout = {LockTimeoutMs}; LOCK TABLE offsets IN EXCLUSIVE MODE")
                .RunAsync(cancellationToken);
            await session.Command("UPDATE days_state SET noted_before = $1", before).RunAsync(cancellationToken);
            onFailpoint?.Invoke(RollupFailpoint.InsideMove);
            await transaction.CommitAsync(cancellationToken);
            return true;
        }
        catch (PostgresException e)
            when (e.SqlState is PostgresErrorCodes.LockNotAvailable or PostgresErrorCodes.DeadlockDetected)
        {
            return false;
        }
    }

    /// <summary>Queues the days of the next keys.</summary>
    /// <returns>The key after which to continue, or null at the end.</returns>
    async Task<PersonKey?> EnqueueAsync(
        PersonKey after,
        DateTime from,
        DateTime to,
        CancellationToken cancellationToken
    )
    {
        var keys = await session
            .Command(NextKeys, after.Tenant, after.UserId, after.ProjectId, keysPerTransaction)
            .ToListAsync<PersonKey>(cancellationToken);
        await session
            .Command(
                EnqueueDays,
                keys.Select(k => k.Tenant).ToArray(),
                keys.Select(k => k.UserId).ToArray(),
                keys.Select(k => k.ProjectId).ToArray(),
                from,
                to
            )
            .RunAsync(cancellationToken);
        onFailpoint?.Invoke(RollupFailpoint.InsideDays);
        return keys.Count < keysPerTransaction ? null : keys[^1];
    }
}
