namespace Pipeline.Features.Progress.Plans;

/// <param name="Day">The index of a bucket of the query, or -1 for all earlier work.</param>
sealed record ObjectCount(int Day, long Objects);

/// <summary>Counts <c>annotations_completed</c> for a plan in objects.</summary>
static class ObjectCounts
{
    /// <summary>Reads all objects until the query's last edge. Days without objects are left out.</summary>
    public static Task<List<ObjectCount>> ReadAsync(
        NpgsqlDataSource database,
        MetricsQuery query,
        CancellationToken cancellationToken
    )
    {
        var sql = new QuerySql(query);
        var earlier = RollupSql.Within(sql, "completed", TimeLimits.Beginning, query.Edges[0]);
        var text = $"""
            SELECT day, sum(completed)::bigint AS objects FROM (
                SELECT -1 AS day, r.* FROM {earlier}
                UNION ALL SELECT {sql.BucketOf("bucket")}, completed FROM {sql.Activity()}) AS counts
            GROUP BY 1 HAVING sum(completed) <> 0
            """;
        return sql.Command(database, text).ToListAsync<ObjectCount>(cancellationToken);
    }

    /// <summary>Replaces the progress in tasks with the progress in objects.</summary>
    public static ProjectHistory InObjects(this ProjectHistory history, List<ObjectCount> counts)
    {
        var days = Enumerable.Range(0, history.Done.Length).ToList();
        return history with
        {
            Done = [.. days.Select(day => counts.Where(row => row.Day <= day).Sum(row => row.Objects))],
            Finished = [.. days.Select(day => counts.Find(row => row.Day == day)?.Objects ?? 0)],
            FirstDay = counts.Min(row => (int?)row.Day),
        };
    }
}
