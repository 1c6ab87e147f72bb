namespace Pipeline.Features.Statistics.Completeness;

/// <summary>Finds stored events that the states and times of annotation tasks don't include yet.</summary>
sealed class TaskBacklogReader(NpgsqlDataSource database, TimeProvider clock)
{
    /// <summary>The task follower is always a little behind current work. This is the limit of <c>tasks_complete_to</c>.</summary>
    const string LagMax = "interval '2 minutes'";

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
                has_backlog AND (read_until >= now() - {LagMax}) IS NOT TRUE,
                has_backlog AND (read_until >= now() - $1) IS NOT TRUE
            FROM {live}.followed, (SELECT EXISTS ({Unprocessed(live)})) b (has_backlog)
            """;
        var (completeFrom, isBehind, isFarBehind) = await database
            .Command(sql, OldWork.Age)
            .SingleAsync<(DateTime?, bool, bool)>(cancellationToken);
        var ends = await FindOldWorkAsync(live, scope, cancellationToken);

        List<IncompleteReason> reasons = [];
        if (isFarBehind || (ends.Count > 0 && (isBehind || !await WaitForAsync(live, ends, cancellationToken))))
            reasons.Add(IncompleteReason.TasksBehind with { MayHideOldWork = true });
        else if (isBehind || await AreTimesBehindAsync(live, scope, cancellationToken))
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

    /// <summary>A response that includes task times gets no allowance for past days, such as those of an import.</summary>
    Task<bool> AreTimesBehindAsync(string live, CompletenessScope scope, CancellationToken cancellationToken)
    {
        var sql = $"""
            SELECT EXISTS (SELECT FROM {live}.changed_task_days
                WHERE (noted_at < now() - {LagMax} OR $5 AND day + interval '24 hours' < now() - $6)
                    AND (tenant = $1::text) IS NOT FALSE AND (project_id = $2::text) IS NOT FALSE
                    AND day + interval '24 hours' > $3 AND day < $4)
            """;
        // Current work also marks the days within the lookback as changed.
        var pastAfter = TaskTimeline.Lookback + OldWork.Age;
        return database
            .Command(
                sql,
                scope.Tenant,
                scope.Query?.ProjectId,
                scope.From,
                scope.Until,
                scope.NeedsTaskTimes,
                pastAfter
            )
            .SingleAsync<bool>(cancellationToken);
    }

    /// <summary>Where the samples leave a gap, the tenant's other projects count too, because an import mixes them.</summary>
    /// <returns>The end of each partition that has unprocessed old work, by log id.</returns>
    async Task<Dictionary<int, long>> FindOldWorkAsync(
        string live,
        CompletenessScope scope,
        CancellationToken cancellationToken
    )
    {
        string Sample(string direction) =>
            $"""
                SELECT tenant, project_id, occurred_at FROM {live}.events
                WHERE log_id = u.log_id AND "offset" >= u.first_offset AND {EventSql.IsAggregated}
                ORDER BY "offset" {direction} LIMIT {OldWork.SampleSize}
                """;
        var sql = $"""
            SELECT log_id, end_offset FROM ({Unprocessed(live)}) u
            WHERE EXISTS (
                SELECT FROM (({Sample("ASC")}) UNION ALL ({Sample("DESC")})) e
                WHERE occurred_at < now() - $3 AND (tenant = $1::text) IS NOT FALSE
                    AND ((project_id = $2::text) IS NOT FALSE OR end_offset - first_offset > {2 * OldWork.SampleSize}))
            """;
        var command = database.Command(sql, scope.Tenant, scope.Query?.ProjectId, OldWork.Age);
        return (await command.ToListAsync<(int, long)>(cancellationToken)).ToDictionary();
    }

    /// <summary>Waits for fixed offsets, so that events which keep arriving don't prolong it.</summary>
    /// <returns>Whether the task follower reached them in time.</returns>
    async Task<bool> WaitForAsync(string live, Dictionary<int, long> ends, CancellationToken cancellationToken)
    {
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
