using Pipeline.Contracts.Events;
using Pipeline.Reporting.Queries;
using Pipeline.Sinks.Names;

namespace Pipeline.Reporting.Attention;

/// <summary>Reads a <see cref="TeamHistory"/> with a constant number of statements.</summary>
sealed class TeamHistoryReader(NpgsqlDataSource database, NameStore names)
{
    /// <summary>Three of each weekday.</summary>
    public const int Days = 21;

    /// <summary>Compiling these statements would take longer than running them. It ends with the batch.</summary>
    const string NoJitSql = "SELECT set_config('jit', 'off', true)";

    public async Task<TeamHistory> ReadAsync(
        MetricsQuery query,
        DateTime now,
        TimeZoneInfo zone,
        CancellationToken cancellationToken
    )
    {
        DateTime[] dayStarts =
        [
            .. Enumerable.Range(0, Days + 1).Select(i => TimeBuckets.DaysBefore(now, Days - i, zone)),
        ];
        query = query with { Edges = [.. dayStarts, now] };
        var named = await names.ReadAllAsync(query.Tenant, cancellationToken);
        Dictionary<string, string> NamesOf(NamedKind kind) =>
            named.Where(n => n.Kind == kind).ToDictionary(n => n.Id, n => n.Name!);

        await using var batch = database.CreateBatch();
        batch.BatchCommands.Add(new NpgsqlBatchCommand(NoJitSql));
        foreach (var statement in (Func<QuerySql, DateTime, string>[])[WorkSql, ProjectsSql, IdleTasksSql, VerdictsSql])
        {
            var sql = new QuerySql(query);
            batch.BatchCommands.Add(sql.InBatch(statement(sql, now)));
        }
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        await reader.NextResultAsync(cancellationToken);
        return new TeamHistory(
            now,
            zone,
            dayStarts,
            await reader.ToListAsync<WorkDay>(cancellationToken),
            await reader.ToListAsync<ProjectTaskCounts>(cancellationToken),
            await reader.ToListAsync<IdleTasks>(cancellationToken),
            await reader.ToListAsync<VerdictWeek>(cancellationToken),
            NamesOf(NamedKind.Project),
            NamesOf(NamedKind.User)
        );
    }

    /// <summary>The daily rollups don't help here, because they have no tool and their days are in UTC.</summary>
    static string WorkSql(QuerySql sql, DateTime now) =>
        $"""
            SELECT m.project_id, m.user_id, r.* FROM pipeline.members m CROSS JOIN LATERAL (
                SELECT tool, {sql.BucketOf("bucket")} AS day, min(first_at) AS first_at, max(last_at) AS last_at,
                    sum(events::int) AS events,
                    coalesce(sum(events::int) FILTER (WHERE event_type = {(int)EventType.Error}), 0) AS errors,
                    coalesce(sum((events - succeeded)::int) FILTER (
                        WHERE event_type IN ({EventType.Annotation:D}, {EventType.ToolEfficiency:D})), 0) AS failures,
                    coalesce(sum(completed), 0) AS completed, coalesce(sum(items), 0) AS items,
                    string_agg(load_times, '') AS load_times, string_agg(save_times, '') AS save_times,
                    string_agg(frame_switch_times, '') AS frame_switch_times
                FROM pipeline.activity a
                WHERE a.tenant = m.tenant AND a.user_id = m.user_id AND a.project_id = m.project_id
                    AND bucket >= {sql.Bind(sql.Query.Edges[0])} AND bucket < {sql.Bind(now)}
                GROUP BY 1, 2 HAVING sum(events::int) > 0) AS r
            WHERE {sql.Members()}
            """;

    static string ProjectsSql(QuerySql sql, DateTime now)
    {
        var ofProject = $"tenant = {sql.Bind(sql.Query.Tenant)} AND project_id = p.project_id";
        var verdicts = $"pipeline.task_outcomes WHERE {ofProject} AND judged_at < {sql.Bind(now)}";
        var paceFrom = sql.Bind(now.AddDays(-TaskChecks.PaceDays));
        return $"""
            SELECT p.*, r.*, (SELECT min(judged_at) FROM {verdicts}) AS first_review_at,
                EXISTS (SELECT FROM pipeline.task_steps WHERE {ofProject} AND action = {TaskAction.Create:D} OFFSET 0)
                    AS reports_creation,
                (SELECT total_tasks::bigint FROM control.plans WHERE {ofProject}) AS planned,
                (SELECT done_when FROM control.plans WHERE {ofProject})
            FROM (
                SELECT project_id, max(since) AS last_change_at,
                    count(*) FILTER (WHERE state IN ({TaskPhase.ToDo:D}, {TaskPhase.InWork:D}, {TaskPhase.Returned:D}))
                        AS unfinished,
                    count(*) FILTER (WHERE state IN ({TaskPhase.Submitted:D}, {TaskPhase.Accepted:D}, {TaskPhase.Skipped:D}))
                        AS handed_in,
                    count(*) FILTER (WHERE state = {TaskPhase.Submitted:D}) AS waiting
                FROM {TasksAt(sql, now)} GROUP BY 1) AS p
            CROSS JOIN LATERAL (
                SELECT count(*) AS reviewed,
                    count(*) FILTER (WHERE judged_at - at > interval '{TaskChecks.WaitDays} days') AS reviewed_late
                FROM {verdicts} AND judged_at >= {paceFrom}) AS r
            """;
    }

    /// <summary>A long task stays in work for weeks, so it is idle only if no event has named it.</summary>
    static string IdleTasksSql(QuerySql sql, DateTime now)
    {
        var stuckBefore = sql.Bind(now.AddDays(-TaskChecks.StuckDays));
        return $"""
            SELECT project_id, state = {TaskPhase.Submitted:D} AS is_submitted, count(*),
                count(*) FILTER (WHERE state = {TaskPhase.Returned:D}) AS returned,
                count(*) FILTER (WHERE since < {sql.Bind(now.AddDays(-7))}) AS over_a_week,
                min(since) AS oldest_at, (array_agg(task_id ORDER BY since, task_id))[1:3] AS oldest_ids,
                array_remove(array_agg(DISTINCT
                    CASE state WHEN {TaskPhase.Returned:D} THEN submitted_by ELSE user_id END), NULL) AS annotators
            FROM {TasksAt(sql, now)}
            WHERE state = {TaskPhase.Submitted:D} AND since < {sql.Bind(now.AddDays(-TaskChecks.WaitDays))}
                OR state IN ({TaskPhase.InWork:D}, {TaskPhase.Returned:D}) AND since < {stuckBefore} AND NOT EXISTS (
                    SELECT FROM pipeline.task_marks k
                    WHERE (k.task_id, k.project_id, k.tenant) = (t.task_id, t.project_id, t.tenant)
                        AND bucket >= {stuckBefore} AND bucket < {sql.Bind(now)} OFFSET 0)
            GROUP BY 1, 2
            """;
    }

    /// <summary>Each task with the state that it had at a time, as <c>t</c>.</summary>
    static string TasksAt(QuerySql sql, DateTime time)
    {
        var (at, selected) = (
            sql.Bind(time),
            $"s.tenant = {sql.Bind(sql.Query.Tenant)}{sql.AndProject("s.project_id")}"
        );
        return $"""
            (SELECT tenant, project_id, task_id, state, since, user_id, submitted_by FROM pipeline.task_states s
            WHERE {selected} AND since < {at}
            UNION ALL
            SELECT tenant, project_id, task_id, m.state, m.at, m.user_id, submitted_by
            FROM pipeline.all_task_states s CROSS JOIN LATERAL (
                SELECT state, at, user_id FROM pipeline.task_moves
                WHERE (task_id, project_id, tenant, generation) = (s.task_id, s.project_id, s.tenant, s.generation)
                    AND at < {at}
                ORDER BY n DESC LIMIT 1) AS m
            WHERE {selected} AND since >= {at}) AS t
            """;
    }

    static string VerdictsSql(QuerySql sql, DateTime now) =>
        $"""
            SELECT project_id, user_id, least(date_part('day', {sql.Bind(now)} - at)::int / 7, 2) AS week,
                count(*)::int AS judged, (count(*) FILTER (WHERE outcome <> {TaskOutcome.Returned:D}))::int AS accepted
            FROM pipeline.task_outcomes
            WHERE tenant = {sql.Bind(sql.Query.Tenant)}{sql.AndProject()} AND {PeopleSql.Only("user_id")}
                AND at >= {sql.Bind(now.AddDays(-7 * AcceptanceChecks.Weeks))} AND judged_at < {sql.Bind(now)}
            GROUP BY 1, 2, 3
            """;
}
