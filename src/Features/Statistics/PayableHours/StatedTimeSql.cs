namespace Pipeline.Features.Statistics.PayableHours;

/// <summary>
/// Reads the rows of <c>activity</c> by their <see cref="TimeKind"/>, which daily rollups don't have. Rows just outside
/// the window are included, because they can affect its time.
/// </summary>
static class StatedTimeSql
{
    /// <summary>Selects <see cref="StatedRows"/>. Without any, this reads one empty index.</summary>
    public static string Stated(QuerySql sql, bool isByDate = false)
    {
        var (from, to) = isByDate ? DateReach(sql.Query) : Reach(sql.Query);
        return $"""
            SELECT user_id, time_kind = {TimeKind.DateOnly:D} AS is_date_only,
                coalesce(string_agg(stated_times, ''), '') AS times,
                coalesce(sum(duration_outliers) FILTER (WHERE {sql.InWindow("bucket")}), 0)::bigint AS outliers
            FROM pipeline.activity
            WHERE tenant = {sql.Bind(sql.Query.Tenant)}{sql.AndUser()}{sql.AndUsers("user_id")}{sql.AndProject()}
                AND bucket >= {sql.Bind(from)} AND bucket < {sql.Bind(to)}
                AND time_kind IN ({TimeKind.Stated:D}, {TimeKind.DateOnly:D})
            GROUP BY 1, 2
            """;
    }

    /// <summary>Selects the user, bucket and slots of work of the given kinds, ordered by user.</summary>
    public static string Slots(QuerySql sql, params TimeKind[] kinds)
    {
        var (from, to) = Reach(sql.Query);
        var list = string.Join(", ", kinds.Select(kind => (int)kind));
        var rows = sql.Activity(from, to, $" AND event_type <= 4 AND coalesce(time_kind, 0) IN ({list})");
        return $"SELECT {sql.Person("user_id")}, bucket, substring(bit_send(slots) FROM 5) FROM {rows} ORDER BY 1";
    }

    /// <summary>A bridged gap is shorter than 15 minutes, and a row's slots start 30 minutes before its bucket.</summary>
    public static (DateTime From, DateTime To) Reach(MetricsQuery query) =>
        (query.Edges[0].AddMinutes(-15), query.Edges[^1].AddMinutes(45));

    /// <summary>Includes all rows whose dates are in the window.</summary>
    public static (DateTime From, DateTime To) DateReach(MetricsQuery query) =>
        (query.Edges[0].AddDays(-RowDates.ReachDays), query.Edges[^1].AddDays(RowDates.ReachDays));
}

/// <summary>A user's rows of one kind.</summary>
/// <param name="Times">A list of <see cref="StatedInterval"/>.</param>
/// <param name="Outliers">Their duration outliers inside the window.</param>
sealed record StatedRows(string UserId, bool IsDateOnly, byte[] Times, long Outliers);
