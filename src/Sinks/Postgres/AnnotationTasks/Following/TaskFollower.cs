using NpgsqlTypes;
using Pipeline.Sinks.Postgres.Queues;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.Postgres.AnnotationTasks.Following;

/// <summary>The points in a pass at which a test can crash or pause the process. Each is just before a commit.</summary>
enum FollowerFailpoint
{
    InsideEvents,
    InsideTasks,
    InsideTimes,
}

/// <summary>How many offsets a pass read, how many tasks it rebuilt, and how many days it recomputed.</summary>
/// <param name="IsCaughtUp">False if the pass stopped at one of its limits.</param>
readonly record struct FollowerPass(long Offsets, int Tasks, int Days, bool IsCaughtUp);

/// <summary>
/// Derives the states, verdicts and times of annotation tasks from stored events. Any number of followers can run at the
/// same time. See src/Sinks/README.md#background-work.
/// </summary>
/// <remarks>
/// A pass reads up to 500,000 stored events, and recomputes up to 100 pages of up to 32 days. If no events were stored
/// since the last pass, it recomputes queued days without the usual delay. A database from before the task tables is
/// filled in the same way, starting at its oldest row.
/// </remarks>
/// <param name="session">An unpooled connection.</param>
/// <param name="onFailpoint">Called at each failpoint. Null in production.</param>
/// <param name="offsetsPerRange">
/// The number of offsets per transaction. An erasure waits for that transaction, and blocks batches while it waits.
/// </param>
sealed class TaskFollower(
    NpgsqlConnection session,
    Action<FollowerFailpoint>? onFailpoint = null,
    int offsetsPerRange = 5000
)
{
    /// <summary>
    /// The maximum number of full offset ranges per pass, and also of pages of task times. With longer passes, tasks
    /// are rebuilt less often, but progress is published later.
    /// </summary>
    const int PassLimit = 100;

    /// <summary>Selects the revision. A replay gets a lock timeout, because live events have priority.</summary>
    const string UseRevision = """
        SELECT revision, set_config('search_path', coalesce($1, revision) || ', pg_catalog', false),
            set_config('lock_timeout', CASE WHEN $1 IS NULL THEN '0' ELSE '2s' END, false) FROM control.live
        """;

    readonly FollowerProgress _progress = new(session);
    readonly TaskTimeSweep _liveSweep = new(session, onFailpoint);
    readonly Tombstones _tombstones = new();
    string? _liveRevision;

    /// <summary>An SQL condition that is true if the live revision needs another pass. Read it after a pass.</summary>
    public string NeedsPass =>
        $"""
            (SELECT revision <> '{_liveRevision}' FROM control.live) OR EXISTS (SELECT FROM {_liveRevision}.changed_task_days)
                OR {FollowerProgress.IsOutdated(_liveRevision!)}
            """;

    /// <remarks>
    /// Query plans aren't cached: a plan made while the tables were empty would scan them in full during a large
    /// import.
    /// </remarks>
    public static Task<NpgsqlConnection> OpenSessionAsync(WorkSessions sessions, CancellationToken cancellationToken) =>
        sessions.OpenAsync(
            $"{BackgroundTransaction.SessionSettings}SET plan_cache_mode = force_custom_plan; ",
            cancellationToken
        );

    /// <param name="recomputeDelay">
    /// How long to defer recomputing a day's task times while events keep arriving.
    /// </param>
    /// <param name="replay">A revision that is about to be promoted, or null for the live revision.</param>
    public async Task<FollowerPass> RunPassAsync(
        TimeSpan recomputeDelay,
        CancellationToken cancellationToken,
        string? replay = null
    )
    {
        _liveRevision = await session
            .Command(UseRevision, ((object?)replay ?? DBNull.Value, NpgsqlDbType.Text))
            .SingleAsync<string>(cancellationToken);
        // A replay's passes are short, because they delay the next live pass.
        var limit = replay is null ? PassLimit : PassLimit / 10;
        var pending = await _progress.ListPendingAsync(cancellationToken);
        // 1. Extract steps and marks, and queue their tasks and days. After a crash, the last range is read again.
        var (offsets, isBehind) = await ReadAsync(pending, limit, cancellationToken);
        // 2. Rebuild each queued task once. After a crash, the tasks are still queued.
        var tasks = pending.Count > 0 ? await RebuildTasksAsync(cancellationToken) : 0;
        // 3. Publish the progress. After a crash, the tasks are reported as lagging until the next pass.
        if (pending.Count > 0)
            await _progress.PublishOffsetsAsync(cancellationToken);
        await _progress.PublishTimeAsync(pending, isBehind, cancellationToken);
        // 4. Recompute task times. After a crash, the days are still queued.
        var sweep = replay is null ? _liveSweep : new TaskTimeSweep(session, onFailpoint);
        var (days, hasMoreDays) = await sweep.RunAsync(recomputeDelay, limit, cancellationToken);
        return new FollowerPass(offsets, tasks, days, IsCaughtUp: !isBehind && !hasMoreDays);
    }

    /// <summary>Reads the partitions round-robin, because the events of one task can be in several of them.</summary>
    async Task<(long Offsets, bool IsBehind)> ReadAsync(
        List<PendingPartition> pending,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var (partitions, offsets) = (new Queue<PendingPartition>(pending), 0L);
        while (offsets < limit * offsetsPerRange && partitions.Count > 0)
        {
            var group = TakeGroup(partitions);
            var read = await BackgroundTransaction.RunAsync(
                session,
                () => ReadRangesAsync(group, cancellationToken),
                cancellationToken
            );
            offsets += read;
            if (read == offsetsPerRange && group is [var partition])
                partitions.Enqueue(partition);
            if (read >= offsetsPerRange / 5)
                await TaskTableStatistics.RefreshAsync(session, cancellationToken);
        }
        return (offsets, partitions.Count > 0);
    }

    /// <summary>Takes the next partition, and those after it whose events fit into the same transaction.</summary>
    List<PendingPartition> TakeGroup(Queue<PendingPartition> partitions)
    {
        List<PendingPartition> group = [partitions.Dequeue()];
        while (
            group.Count < BackgroundTransaction.MaxClaims
            && partitions.TryPeek(out var next)
            && group.Sum(p => p.Unread) + next.Unread <= offsetsPerRange
        )
            group.Add(partitions.Dequeue());
        return group;
    }

    /// <returns>The number of offsets that were read.</returns>
    async Task<long> ReadRangesAsync(List<PendingPartition> partitions, CancellationToken cancellationToken)
    {
        var ranges = await _progress.ClaimAsync(partitions, offsetsPerRange, cancellationToken);
        if (ranges.Count == 0)
            return 0;
        await new EventRanges(session, ranges).ExtractAsync(_tombstones, cancellationToken);
        await _progress.RecordReadAsync(ranges, cancellationToken);
        onFailpoint?.Invoke(FollowerFailpoint.InsideEvents);
        return ranges.Sum(range => range.To - range.From);
    }

    async Task<int> RebuildTasksAsync(CancellationToken cancellationToken)
    {
        var count = 0;
        // A skipped task would hold back the progress of its partition, so a second sweep waits for busy projects.
        foreach (var queue in new[] { ChangedTasks.Queue, ChangedTasks.Queue with { WaitsForClaims = true } })
        await foreach (var page in queue.SweepAsync(session, RebuildAsync, cancellationToken))
            if (page.Count >= queue.PageRows / 5)
                await TaskTableStatistics.RefreshAsync(session, cancellationToken);
        return count;

        async Task RebuildAsync(List<(AnnotationTaskKey Task, long? RolesChangedUs)> page)
        {
            var tasks = new ChangedTasks();
            page.ForEach(row => tasks.Add(row.Task, row.RolesChangedUs));
            await tasks.RebuildAsync(session, cancellationToken);
            count += tasks.Count;
            onFailpoint?.Invoke(FollowerFailpoint.InsideTasks);
        }
    }
}
