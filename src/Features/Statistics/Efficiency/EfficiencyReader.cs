namespace Pipeline.Features.Statistics.Efficiency;

/// <param name="People">The same work by person, if some objects came without any time.</param>
sealed record EfficiencySums(MetricsResult Groups, MetricsResult? People)
{
    public EfficiencyValues Total() =>
        EfficiencyValues.Of(Groups.TotalWork, Groups.TotalTime, People?.Parts.Select(id => People.Values(id)));

    public List<EfficiencyValues> Series(int buckets)
    {
        var ids = People?.Parts.ToList();
        EfficiencyValues At(int i) =>
            EfficiencyValues.Of(Groups.SumByBucket(i), Groups.SumTime(i), ids?.Select(id => People!.ValuesAt(id, i)));
        return [.. Enumerable.Range(0, buckets).Select(At)];
    }
}

/// <summary>Like <see cref="MetricsReader"/>, but with <see cref="ObjectTimes"/> and without verdicts.</summary>
sealed class EfficiencyReader(NpgsqlDataSource database, MetricsReader metrics)
{
    /// <summary>
    /// Durations aren't stored by source, so a whole row counts as assisted, as manual or as neither. A row is one
    /// person's work on one annotation type in 15 minutes. Only table rows have a time_kind.
    /// </summary>
    const string ObjectTimeSums = """
        string_agg(completion_times, '') FILTER (WHERE time_kind IS NULL) AS measured_times,
        string_agg(completion_times, '') FILTER (WHERE from_model > 0 AND 2 * from_model > completed) AS assisted_times,
        string_agg(completion_times, '') FILTER (WHERE sourced > 0 AND coalesce(from_model, 0) = 0) AS manual_times,
        coalesce(sum(annotations - duration_outliers - coalesce(timed_completions, 0))
            FILTER (WHERE time_kind IS NOT NULL), 0)::bigint AS untimed_objects
        """;

    /// <param name="split">It splits the work but not the time, so that one scan gives the groups and the totals.</param>
    public async Task<EfficiencySums> ReadAsync(
        MetricsQuery query,
        MetricsSplit split,
        CancellationToken cancellationToken
    )
    {
        query = query with { IncludesSessions = false };
        await using var batch = database.CreateBatch();
        MetricsReader.AddStatements(batch, query with { IncludesAllSums = false }, withTasks: false);
        batch.BatchCommands.Add(MetricsSql.SelectWork(query with { Split = split }, ObjectTimeSums));
        var groups = await MetricsReader.ExecuteAsync(batch, query, cancellationToken);
        var people =
            query is { UserId: null, IncludesTime: true }
            && groups.Work.Values.Any(work => work.ObjectTimes.Untimed > 0)
                ? await metrics.ReadAsync(query with { Split = MetricsSplit.User }, cancellationToken)
                : null;
        return new(groups, people);
    }

    /// <summary>The last 15-minute bucket with active time before the window, with any tool and annotation type.</summary>
    public Task<DateTime?> ReadEarlierWorkAsync(MetricsQuery query, CancellationToken cancellationToken)
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT max(latest.bucket) FROM pipeline.members m CROSS JOIN LATERAL (
                SELECT bucket FROM pipeline.activity a
                WHERE a.tenant = m.tenant AND a.user_id = m.user_id AND a.project_id = m.project_id
                    AND bucket < {sql.Bind(query.Edges[0])} AND event_type <= 4 AND position(B'1' IN slots) > 0
                ORDER BY bucket DESC LIMIT 1) AS latest
            WHERE {sql.MemberFilter()}{sql.AndUser("m.user_id")} AND {PeopleSql.IsPerson("m.user_id")}
            """;
        return sql.Command(database, text).SingleAsync<DateTime?>(cancellationToken);
    }
}
