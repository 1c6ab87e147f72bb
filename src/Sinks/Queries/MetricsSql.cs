using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Sinks.Queries;

/// <summary>The statements that read the aggregates for a <see cref="MetricsQuery"/>.</summary>
static class MetricsSql
{
    /// <summary>Selects whether the query's user has stored events. With no user, checks the project.</summary>
    public static NpgsqlBatchCommand SelectIsKnown(MetricsQuery query)
    {
        var sql = new QuerySql(query);
        var tenant = $"tenant = {sql.Bind(query.Tenant)}";
        var rows = query.UserId is null
            ? $"pipeline.members WHERE {tenant}{sql.AndProject()}"
            : $"pipeline.activity WHERE {tenant}{sql.AndUser()}{sql.And("project_id", query.BoundProjectId)}";
        return sql.BatchCommand($"SELECT EXISTS (SELECT FROM {rows})");
    }

    /// <summary>
    /// Selects <see cref="RollupColumns.Sums"/> by group key (<c>part</c>) and bucket. Groups without events are
    /// omitted. They occur because a long event also writes rows that hold only time slots.
    /// </summary>
    public static NpgsqlBatchCommand SelectWork(MetricsQuery query)
    {
        var sql = new QuerySql(query);
        var groupKey = query.Split switch
        {
            MetricsSplit.User => sql.Person("r.user_id"),
            MetricsSplit.Project => "r.project_id",
            MetricsSplit.Tool => "r.tool",
            MetricsSplit.AnnotationType => "r.annotation_type",
            _ => "''",
        };
        var window = (From: query.Edges[0], To: query.Edges[^1]);
        var days = (From: RollupSql.RoundUpToDay(window.From), To: window.To.Date);
        var columns = $"user_id, project_id, bucket AS at, {RollupColumns.FromActivity}";
        string rows;
        // Use daily rollups only if the query needs no tool or annotation type, and no bucket boundary splits a day.
        if (query.IncludesTime && days.From < days.To && query.Edges.Skip(1).SkipLast(1).All(e => e == e.Date))
            rows = RollupSql.From(sql, columns, $"user_id, project_id, day AS at, {RollupColumns.Names}", window, days);
        else
        {
            var filters = sql.And("tool", query.Tool) + sql.And("annotation_type", query.AnnotationType);
            rows = $"(SELECT tool, annotation_type, {columns} FROM {sql.Activity(filters)}) AS r";
        }
        return sql.BatchCommand(
            $"""
            SELECT {groupKey} AS part, {sql.BucketOf("at")} AS bucket, {RollupColumns.Sums} FROM {rows}
            GROUP BY 1, 2 HAVING sum(r.events) > 0
            """
        );
    }

    /// <summary>
    /// Selects the time slots with activity, ordered by user. A 15-minute row has <c>is_work</c> and <c>slots</c>, and
    /// a daily row has <c>work_slots</c> and <c>other_slots</c>. The caller merges the rows, because sorting them for a
    /// merge costs PostgreSQL 50% more than sending them.
    /// </summary>
    public static NpgsqlBatchCommand SelectSlots(MetricsQuery query)
    {
        var sql = new QuerySql(query);
        // Extend the window by the longest gap. Extend its end further, as a row can hold slots before its bucket.
        var margin = TimeSpan.FromSeconds(TimeLimits.SessionGapSeconds) + TimeSpan.FromMinutes(15);
        var (from, to) = (query.Edges[0] - margin, query.Edges[^1] + margin + TimeSpan.FromMinutes(30));
        var otherSlots = query.IncludesSessions ? "other_slots" : "NULL::bytea";
        var rows = RollupSql.From(
            sql,
            "user_id, bucket, event_type <= 4, substring(bit_send(slots) FROM 5), NULL, NULL",
            $"user_id, day AS start, NULL::boolean AS is_work, NULL::bytea AS slots, work_slots, {otherSlots} AS other_slots",
            (from, to),
            (from.Date, RollupSql.RoundUpToDay(to))
        );
        return sql.BatchCommand($"SELECT r.* FROM {rows}{RollupSql.OrderByPerson(query)}");
    }
}
