using Pipeline.Reporting.Queries;

namespace Pipeline.Reporting.Pay;

/// <summary>Reads the rows of <c>activity</c> by their <see cref="TimeKind"/>, which daily rollups don't have.</summary>
static class StatedTimeSql
{
    /// <summary>
    /// Stated time by user and bucket of the query. Rows just outside the window are included, with a bucket number
    /// outside it, because they can affect its active time. Without stated rows, this reads one empty index.
    /// </summary>
    public static string Sums(QuerySql sql, params TimeKind[] kinds)
    {
        var (from, to) = Reach(sql.Query);
        return $"""
            SELECT user_id, {sql.BucketOf("part.at")} AS bucket, coalesce(sum(part.us), 0)::bigint AS microseconds,
                sum(part.outliers)::bigint AS outliers
            FROM pipeline.activity a CROSS JOIN LATERAL (VALUES
                (a.bucket, stated_us - coalesce(stated_before_us, 0), duration_outliers),
                (a.bucket - interval '15 minutes', stated_before_us, 0)) AS part (at, us, outliers)
            WHERE tenant = {sql.Bind(sql.Query.Tenant)}{sql.AndUser()}{sql.AndUsers("user_id")}{sql.AndProject()}
                AND a.bucket >= {sql.Bind(from)} AND a.bucket < {sql.Bind(to)}
                AND time_kind IN ({string.Join(", ", kinds.Select(kind => (int)kind))})
            GROUP BY 1, 2
            """;
    }

    /// <summary>The rows of work with real clock times that can affect the window, for a FROM clause.</summary>
    public static string WithClockTimes(QuerySql sql)
    {
        var (from, to) = Reach(sql.Query);
        return sql.Activity(from, to, $" AND event_type <= 4 AND time_kind IS DISTINCT FROM {TimeKind.DateOnly:D}");
    }

    /// <summary>A bridged gap is shorter than 15 minutes, and a row's slots start 30 minutes before its bucket.</summary>
    static (DateTime From, DateTime To) Reach(MetricsQuery query) =>
        (query.Edges[0].AddMinutes(-15), query.Edges[^1].AddMinutes(45));
}

/// <summary>A row of <see cref="StatedTimeSql.Sums"/>.</summary>
sealed record StatedSum(string UserId, int Bucket, long Microseconds, long Outliers)
{
    public decimal Seconds => Microseconds / 1_000_000m;

    public bool IsIn(MetricsQuery query) => Bucket >= 0 && Bucket < query.Edges.Count - 1;
}
