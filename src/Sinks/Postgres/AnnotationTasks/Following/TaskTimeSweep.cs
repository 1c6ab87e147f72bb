using Pipeline.Sinks.Postgres.AnnotationTasks.Times;

namespace Pipeline.Sinks.Postgres.AnnotationTasks.Following;

/// <summary>
/// Recomputes the queued days of one revision. Each run continues where the last one stopped, so no project starves.
/// </summary>
sealed class TaskTimeSweep(NpgsqlConnection session, Action<FollowerFailpoint>? onFailpoint)
{
    /// <summary>The page size adapts to cover about this many tasks, which keeps transactions short.</summary>
    const int TargetTasksPerPage = 2000;

    const string OffsetSumSql = "SELECT coalesce(sum(next_offset), 0)::bigint FROM offsets";

    object[] _lastKey = [];
    int _daysPerPage = 4;
    long _offsetSum;

    /// <param name="delay">How long a day stays queued. Ignored if no event was stored since the last run.</param>
    public async Task<(int Days, bool HasMore)> RunAsync(
        TimeSpan delay,
        int maxPages,
        CancellationToken cancellationToken
    )
    {
        var previousSum = _offsetSum;
        _offsetSum = await session.Command(OffsetSumSql).SingleAsync<long>(cancellationToken);
        var (days, isResumed) = (0, _lastKey.Length > 0);
        for (var pages = 0; pages < maxPages; pages++)
        {
            var queue = ChangedTaskDays.Queue(_offsetSum == previousSum ? TimeSpan.Zero : delay, _daysPerPage);
            (var page, _lastKey) = await queue.ProcessPageAsync(session, _lastKey, ReplaceAsync, cancellationToken);
            if (_lastKey is [])
                return (days, HasMore: isResumed);
            days += page.Count;
            if (page.Count == queue.PageRows)
                await TaskTableStatistics.RefreshAsync(session, cancellationToken);
        }
        return (days, HasMore: true);

        async Task ReplaceAsync(List<PersonDay> page)
        {
            var tasks = await TaskTimeRows.ReplaceAsync(session, page, cancellationToken);
            var maxDays = Math.Min(2 * _daysPerPage, TaskTimeCalculator.MaxDays);
            _daysPerPage = Math.Clamp(page.Count * TargetTasksPerPage / Math.Max(tasks, 1), 1, maxDays);
            onFailpoint?.Invoke(FollowerFailpoint.InsideTimes);
        }
    }
}
