using Pipeline.Sinks.Postgres.Days;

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

/// <summary>Reads working time and the sums of <see cref="EfficiencyEntry"/>, mostly from the daily rollups.</summary>
sealed class EfficiencyReader(NpgsqlDataSource database, MetricsReader metrics)
{
    /// <param name="split">It splits the work but not the time, so that one scan gives the groups and the totals.</param>
    public async Task<EfficiencySums> ReadAsync(
        MetricsQuery query,
        MetricsSplit split,
        CancellationToken cancellationToken
    )
    {
        var byPerson = query with { Split = MetricsSplit.User, IncludesSessions = false };
        var time = await metrics.ReadTimeAsync(byPerson, cancellationToken);
        var groups = await ReadWorkAsync(query with { Split = split }, time, cancellationToken);
        var people =
            query is { UserId: null, IncludesTime: true }
            && groups.Work.Values.Any(work => work.ObjectTimes.Untimed > 0)
                ? await ReadWorkAsync(byPerson, time, cancellationToken)
                : null;
        return new(groups, people);
    }

    async Task<MetricsResult> ReadWorkAsync(
        MetricsQuery query,
        Dictionary<(string, int), TimeSums>? time,
        CancellationToken cancellationToken
    )
    {
        var (sql, work) = (new QuerySql(query), new EfficiencyAccumulator(query));
        await using var command = sql.Command(
            database,
            PackedRollups.Select(sql, "efficiency_sums", EfficiencyEntry.Sql)
        );
        await PackedRollups.ReadAsync(command, (_, userId, entries) => work.Add(userId, entries), cancellationToken);
        return new(Known: true, work.Finish(), time);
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
