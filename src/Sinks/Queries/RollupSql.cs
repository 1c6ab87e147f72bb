namespace Pipeline.Sinks.Queries;

/// <summary>
/// Combines daily rollups (<c>activity_days</c>) with 15-minute rows (<c>activity</c>). The 15-minute rows cover
/// partial days at the window's edges, days not yet rolled up, and days that changed after their rollup. One statement
/// reads both tables from the same snapshot, so nothing is counted twice.
/// </summary>
static class RollupSql
{
    /// <summary>Rounds up to midnight UTC.</summary>
    public static DateTime RoundUpToDay(DateTime time) => time == time.Date ? time : time.Date.AddDays(1);

    /// <param name="activityColumns">The select list for <c>activity</c>.</param>
    /// <param name="dayColumns">The matching select list for <c>activity_days</c>, which names the columns.</param>
    /// <param name="window">The range to read from <c>activity</c>.</param>
    /// <param name="days">The range of whole days to read. It may extend beyond the window.</param>
    /// <returns>A FROM clause body with the alias <c>r</c>. Multi-user queries join members as <c>m</c>.</returns>
    public static string From(
        QuerySql sql,
        string activityColumns,
        string dayColumns,
        (DateTime From, DateTime To) window,
        (DateTime From, DateTime To) days
    )
    {
        var isOneUser = sql.Query.UserId is not null;
        string MemberFilter(string alias) =>
            isOneUser
                ? $"{alias}.tenant = {sql.Bind(sql.Query.Tenant)}"
                    + sql.AndUser($"{alias}.user_id")
                    + sql.AndProject($"{alias}.project_id")
                : $"{alias}.tenant = m.tenant AND {alias}.user_id = m.user_id AND {alias}.project_id = m.project_id";
        var (dayFilter, changeFilter, bucketFilter) = (MemberFilter("d"), MemberFilter("c"), MemberFilter("a"));
        var firstDay = sql.Bind(days.From);
        var endDay = $"least({sql.Bind(days.To)}, (SELECT added_up_before FROM pipeline.days_state))";
        var start = window.From > days.From ? sql.Bind(window.From) : firstDay;
        var rows = $"""
            SELECT {dayColumns} FROM pipeline.activity_days d
            WHERE {dayFilter} AND d.day >= {firstDay} AND d.day < {endDay} AND NOT EXISTS (
                SELECT FROM pipeline.changed_days c
                WHERE c.tenant = d.tenant AND c.user_id = d.user_id AND c.project_id = d.project_id AND c.day = d.day)
            UNION ALL
            SELECT {activityColumns} FROM (
                SELECT DISTINCT c.tenant, c.user_id, c.project_id, c.day FROM pipeline.changed_days c
                WHERE {changeFilter} AND c.day >= {firstDay} AND c.day < {endDay}) AS changed (t, u, p, d)
            JOIN pipeline.activity a ON a.tenant = t AND a.user_id = u AND a.project_id = p
                AND a.bucket >= d AND a.bucket < d + interval '24 hours'
            UNION ALL
            SELECT {activityColumns} FROM pipeline.activity a
            WHERE {bucketFilter} AND a.bucket >= greatest({start}, {endDay}) AND a.bucket < {sql.Bind(window.To)}
            """;
        if (window.From < days.From)
            rows += $"""
                 UNION ALL SELECT {activityColumns} FROM pipeline.activity a
                WHERE {bucketFilter} AND a.bucket >= {sql.Bind(window.From)} AND a.bucket < {firstDay}
                """;
        // OFFSET 0 keeps the planner from turning this into a full scan.
        return isOneUser
            ? $"({rows}) AS r"
            : $"{MembersTable(sql)} m CROSS JOIN LATERAL ({rows} OFFSET 0) AS r WHERE {sql.MemberFilter()}";
    }

    /// <summary>Like <see cref="From"/>, but never reads outside the range. Both tables need the columns.</summary>
    public static string Within(QuerySql sql, string columns, DateTime from, DateTime to) =>
        RoundUpToDay(from) < to.Date
            ? From(sql, columns, columns, (from, to), (RoundUpToDay(from), to.Date))
            : $"(SELECT {columns} FROM {sql.Activity(from, to)}) AS r";

    /// <summary>Returns an ORDER BY clause for <see cref="From"/> that keeps each person's rows together.</summary>
    public static string OrderByPerson(MetricsQuery query) =>
        query.UserId is not null ? ""
        : query.People.IsEmpty ? " ORDER BY m.user_id"
        : " ORDER BY m.person_id";

    /// <summary>
    /// Returns the members, presorted by person if there are merges. No index covers <c>person_id</c>, and sorting the
    /// members is cheaper than sorting their activity rows.
    /// </summary>
    static string MembersTable(QuerySql sql) =>
        sql.Query.People.IsEmpty
            ? "pipeline.members"
            : $"(SELECT *, {sql.Person("user_id")} AS person_id FROM pipeline.members ORDER BY person_id)";
}
