using System.Diagnostics;
using Npgsql;
using NpgsqlTypes;
using Pipeline.Contracts.Events;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>Places in a pass where a test can end the process: each before a commit.</summary>
enum FollowPoint
{
    InsideEvents,
    InsideTimes,
}

/// <summary>What one pass did.</summary>
/// <param name="IsCaughtUp">Whether it read everything that was stored when it began.</param>
readonly record struct FollowPass(long Offsets, int People, bool IsCaughtUp)
{
    /// <summary>For the times of tasks, which can wait.</summary>
    public TimeSpan TimesTook { get; init; }
}

/// <summary>
/// Makes states, verdicts and times of tasks of the events that are stored, in the live revision. It reads each log from
/// where it stopped, those of before there were these tables from their beginning. Each step is a transaction, so that
/// a crash at any line leaves a step done or to be done. It excludes an erasure and holds no batch up.
/// </summary>
/// <param name="session">In no pool: it holds the lock by which one process at a time works.</param>
/// <param name="armed">Told of the points it passes; null in operation.</param>
sealed class TaskFollower(NpgsqlConnection session, Action<FollowPoint>? armed = null)
{
    /// <summary>Offsets a step, which takes some tens of ms: an erasure waits for it, and batches wait behind that.</summary>
    const int StepOffsets = 5000;

    /// <summary>Steps a pass: those who wait for their times get a turn while old events are read.</summary>
    const int StepsMax = 100;

    /// <summary>As <see cref="Days.DailyRollup"/> has it: an erasure locks this table against everybody.</summary>
    const string WithoutErasure =
        "SET LOCAL jit = off; SET LOCAL enable_seqscan = off; SET LOCAL enable_hashjoin = off; SET LOCAL enable_mergejoin = off; LOCK TABLE offsets IN ROW EXCLUSIVE MODE";

    const string Logs = """
        SELECT o.log_id, coalesce(f.next_offset, o.first_offset), o.next_offset FROM offsets o LEFT JOIN followed_logs f USING (log_id)
        WHERE o.next_offset > coalesce(f.next_offset, o.first_offset) ORDER BY 1
        """;

    /// <summary>
    /// A log that was set back since is read again from there. Followers of earlier releases set other <c>rules</c> or
    /// none, so they fail here instead of skipping the actions and rows that they don't know.
    /// </summary>
    const string Advance = """
        INSERT INTO followed_logs AS f (log_id, next_offset, rules) VALUES ($1, $2, 3) ON CONFLICT (log_id) DO UPDATE SET next_offset = CASE WHEN f.next_offset < $3 THEN f.next_offset ELSE excluded.next_offset END
        """;

    /// <summary>Everything is read; said now and then only, so that a quiet store is not written to.</summary>
    const string SayCaughtUp =
        "UPDATE followed SET read_until = clock_timestamp() WHERE read_until IS NULL OR read_until < clock_timestamp() - interval '20 seconds'";

    /// <summary>When the first event was logged that is still to be read.</summary>
    const string SayHowFar = """
        UPDATE followed SET read_until = (SELECT min(e.logged_at) FROM offsets o LEFT JOIN followed_logs f USING (log_id) CROSS JOIN LATERAL (
            SELECT logged_at FROM events WHERE log_id = o.log_id AND "offset" >= coalesce(f.next_offset, o.first_offset) ORDER BY "offset" LIMIT 1) AS e)
        """;

    readonly TaskTimes _times = new(session);
    readonly Tombstones _tombstones = new();

    /// <summary>The session for passes; null while another process has the turn.</summary>
    /// <remarks>
    /// A plan of when the tables were empty would read them whole for each step of a large import.
    /// </remarks>
    public static Task<NpgsqlConnection?> TakeTurnAsync(WorkSessions sessions, CancellationToken stop) =>
        sessions.TakeTurnAsync(
            "followed_tasks",
            "SET idle_in_transaction_session_timeout = '5s'; SET plan_cache_mode = force_custom_plan; ",
            stop
        );

    /// <param name="patience">
    /// How long a day is left alone after something came in it: who works now is added up once in a while.
    /// </param>
    /// <param name="replay">A revision that is to become the live one; null for that.</param>
    public async Task<FollowPass> PassAsync(TimeSpan patience, CancellationToken stop, string? replay = null)
    {
        await using (
            var work = session.Command(
                """
                SELECT set_config('search_path', coalesce($1, revision) || ', pg_catalog', false),
                    set_config('lock_timeout', CASE WHEN $1 IS NULL THEN '0' ELSE '2s' END, false) FROM control.live
                """,
                ((object?)replay ?? DBNull.Value, NpgsqlDbType.Text)
            )
        )
            await work.ExecuteNonQueryAsync(stop);
        // Live's events come first: it does not wait for a replay that is held, and between two of its passes a replay gets a few steps.
        var stepsMax = replay is null ? StepsMax : StepsMax / 10;
        long offsets = 0;
        var steps = 0;
        foreach (var (logId, from, to) in await LogsAsync(stop))
            for (var next = from; next < to && steps < stepsMax; steps++)
            {
                var end = Math.Min(next + StepOffsets, to);
                await FollowAsync(logId, next, end, stop);
                if (end - next >= StepOffsets / 5)
                    await TaskTableStatistics.RefreshAsync(session, stop);
                (offsets, next) = (offsets + end - next, end);
            }
        var isCaughtUp = steps < stepsMax;
        await RunAsync(isCaughtUp ? SayCaughtUp : SayHowFar, stop);
        var begun = Stopwatch.GetTimestamp();
        var people = 0;
        while (
            people < stepsMax
            && await InTransactionAsync(() => _times.StepAsync(patience, stop), FollowPoint.InsideTimes, stop)
        )
            people++;
        return new FollowPass(offsets, people, isCaughtUp) { TimesTook = Stopwatch.GetElapsedTime(begun) };
    }

    async Task<List<(int LogId, long From, long To)>> LogsAsync(CancellationToken stop)
    {
        await using var command = session.Command(Logs);
        await using var reader = await command.ExecuteReaderAsync(stop);
        var logs = new List<(int, long, long)>();
        while (await reader.ReadAsync(stop))
            logs.Add((reader.GetInt32(0), reader.GetInt64(1), reader.GetInt64(2)));
        return logs;
    }

    Task FollowAsync(int logId, long from, long to, CancellationToken stop) =>
        InTransactionAsync(
            async () =>
            {
                await using (var version = session.Command(Tombstones.ReadVersion))
                    await _tombstones.RefreshAsync(session, (long)(await version.ExecuteScalarAsync(stop))!, stop);
                var events = await FollowedEventReader.ReadAsync(session, logId, from, to, _tombstones, stop);
                if (events.Count > 0)
                {
                    await TaskStepRows.AddAsync(session, events, stop);
                    await TaskMarkRows.AddAsync(session, events, stop);
                    // A look or a click changes no state.
                    var whole = await TaskStateRows.ReplaceAsync(
                        session,
                        [
                            .. events
                                .Where(e => e.Action != TaskAction.None || e.IsChange)
                                .Select(e => e.Task)
                                .Distinct(),
                        ],
                        stop
                    );
                    await _times.NoteTasksAsync(whole, stop);
                    await _times.NoteTurnsAsync(events.Where(e => e.IsTurn && !whole.Contains(e.Task)), stop);
                }
                await _times.NoteEventsAsync(logId, from, to, stop);
                await using var advance = session.Command(
                    Advance,
                    (logId, NpgsqlDbType.Integer),
                    (to, NpgsqlDbType.Bigint),
                    (from, NpgsqlDbType.Bigint)
                );
                await advance.ExecuteNonQueryAsync(stop);
                return true;
            },
            FollowPoint.InsideEvents,
            stop
        );

    async Task<bool> InTransactionAsync(Func<Task<bool>> work, FollowPoint point, CancellationToken stop)
    {
        await using var transaction = await session.BeginTransactionAsync(stop);
        await RunAsync(WithoutErasure, stop);
        var more = await work();
        armed?.Invoke(point);
        await transaction.CommitAsync(stop);
        return more;
    }

    async Task RunAsync(string sql, CancellationToken stop)
    {
        await using var command = session.Command(sql);
        await command.ExecuteNonQueryAsync(stop);
    }
}
