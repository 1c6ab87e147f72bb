namespace Pipeline.Reporting.Completeness;

/// <summary>Finds stored events that the states and times of annotation tasks don't include yet.</summary>
sealed class TaskBacklogReader(NpgsqlDataSource database, TimeProvider clock)
{
    /// <summary>The task follower is always a little behind current work. This is the limit of <c>tasks_complete_to</c>.</summary>
    const string LagMax = "interval '2 minutes'";

    /// <summary>Older work gets no such allowance: half of an imported history looks like weeks without reviews.</summary>
    const string CurrentFor = "interval '1 hour'";

    /// <summary>The unprocessed events of each partition that are searched for older work.</summary>
    const int InspectedMax = 2000;

    /// <summary>The follower runs about once a second, so a few late events only delay the response.</summary>
    static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(3),
        PollInterval = TimeSpan.FromMilliseconds(100);

    public async Task<List<IncompleteReason>> FindAsync(CompletenessScope scope, CancellationToken cancellationToken)
    {
        // The view pipeline.followed can't tell states from times, or one tenant from another.
        var live = await database
            .Command("SELECT quote_ident(revision) FROM control.live")
            .SingleAsync<string>(cancellationToken);
        var sql = $"""
            SELECT complete_from,
                (read_until >= now() - {LagMax}) IS NOT TRUE AND EXISTS (SELECT FROM ({Unprocessed(live)}) u),
                EXISTS (SELECT FROM {live}.changed_task_days
                    WHERE noted_at < now() - {LagMax} AND (tenant = $1::text) IS NOT FALSE
                        AND (project_id = $2::text) IS NOT FALSE AND day + interval '24 hours' > $3 AND day < $4)
            FROM {live}.followed
            """;
        var (completeFrom, areStatesBehind, areTimesBehind) = await database
            .Command(sql, scope.Tenant, scope.Query?.ProjectId, scope.From, scope.Until)
            .SingleAsync<(DateTime?, bool, bool)>(cancellationToken);

        List<IncompleteReason> reasons = [];
        if (areStatesBehind || !await WaitForOlderWorkAsync(live, scope, cancellationToken))
            reasons.Add(IncompleteReason.TasksBehind with { IsBacklog = true });
        else if (areTimesBehind)
            reasons.Add(IncompleteReason.TasksBehind);
        if (scope.Query is not null && completeFrom > scope.From)
            reasons.Add(IncompleteReason.TasksExpired);
        return reasons;
    }

    static string Unprocessed(string live) =>
        $"""
            SELECT log_id, coalesce(f.next_offset, o.first_offset) AS first_offset, o.next_offset AS end_offset
            FROM {live}.offsets o LEFT JOIN {live}.followed_logs f USING (log_id)
            WHERE o.next_offset > coalesce(f.next_offset, o.first_offset)
            """;

    /// <summary>Waits for the offsets that are stored now, so that events which keep arriving don't prolong it.</summary>
    /// <returns>False if older work is still unprocessed.</returns>
    async Task<bool> WaitForOlderWorkAsync(string live, CompletenessScope scope, CancellationToken cancellationToken)
    {
        var sql = $"""
            SELECT log_id, end_offset FROM ({Unprocessed(live)}) u
            WHERE EXISTS (
                SELECT FROM (
                    SELECT tenant, project_id, occurred_at FROM {live}.events
                    WHERE log_id = u.log_id AND "offset" >= u.first_offset ORDER BY "offset" LIMIT {InspectedMax}) e
                WHERE occurred_at < now() - {CurrentFor}
                    AND (tenant = $1::text) IS NOT FALSE AND (project_id = $2::text) IS NOT FALSE)
            """;
        var ends = (
            await database
                .Command(sql, scope.Tenant, scope.Query?.ProjectId)
                .ToListAsync<(int, long)>(cancellationToken)
        ).ToDictionary();
        if (ends.Count == 0)
            return true;
        for (var started = clock.GetTimestamp(); clock.GetElapsedTime(started) < WaitMax; )
        {
            await Task.Delay(PollInterval, clock, cancellationToken);
            var ranges = await database
                .Command(Unprocessed(live))
                .ToListAsync<(int LogId, long First, long End)>(cancellationToken);
            if (ranges.TrueForAll(range => range.First >= ends.GetValueOrDefault(range.LogId)))
                return true;
        }
        return false;
    }
}
