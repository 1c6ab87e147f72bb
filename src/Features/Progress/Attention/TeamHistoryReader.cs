using Pipeline.Features.People.Calendar;
using Pipeline.Features.People.Names;
using Pipeline.Features.Progress.Plans;
using Pipeline.Features.Statistics.Timesheets;

namespace Pipeline.Features.Progress.Attention;

/// <summary>Reads a <see cref="TeamHistory"/> with a few statements, and one more for each plan in objects.</summary>
sealed class TeamHistoryReader(NpgsqlDataSource database, WorkDayReader workDays, NameStore names)
{
    /// <summary>Three of each weekday.</summary>
    public const int Days = 21;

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

        var schedule = new WorkSchedule(await CalendarTable.ReadAsync(database, query.Tenant, cancellationToken));
        var work = workDays.ReadAsync(query, withHistograms: true, cancellationToken);
        var tasks = ReadTasksAsync(query, now, days => schedule.DaysBefore(now, days, zone), cancellationToken);
        await Task.WhenAll(work, tasks);
        var (projects, idleTasks, verdicts) = await tasks;
        return new TeamHistory(
            now,
            zone,
            schedule,
            dayStarts,
            (await work).FindAll(row => row.Events > 0),
            projects,
            await ReadObjectsLeftAsync(query, now, cancellationToken),
            idleTasks,
            verdicts,
            NamesOf(NamedKind.Project),
            NamesOf(NamedKind.User)
        );
    }

    async Task<Dictionary<string, long>> ReadObjectsLeftAsync(
        MetricsQuery query,
        DateTime now,
        CancellationToken cancellationToken
    )
    {
        var sql = new QuerySql(query);
        var text = $"""
            SELECT project_id, total_objects FROM control.plans
            WHERE tenant = {sql.Bind(query.Tenant)}{sql.AndProject()} AND total_objects > 0 AND total_tasks IS NULL
            """;
        var plans = await sql.Command(database, text).ToListAsync<(string, int)>(cancellationToken);
        var left = new Dictionary<string, long>();
        foreach (var (projectId, total) in plans)
        {
            var untilNow = query with { ProjectId = projectId, Edges = [now] };
            var counts = await ObjectCounts.ReadAsync(database, untilNow, cancellationToken);
            left[projectId] = total - counts.Sum(row => row.Objects);
        }
        return left;
    }

    async Task<(List<ProjectTaskCounts>, List<IdleTasks>, List<VerdictWeek>)> ReadTasksAsync(
        MetricsQuery query,
        DateTime now,
        Func<int, DateTime> daysAgo,
        CancellationToken cancellationToken
    )
    {
        await using var batch = database.CreateBatch();
        Func<QuerySql, string>[] statements =
        [
            sql => ProjectsSql(sql, now, daysAgo),
            sql => IdleTasksSql(sql, now, daysAgo),
            sql => VerdictsSql(sql, now),
        ];
        foreach (var statement in statements)
        {
            var sql = new QuerySql(query);
            batch.BatchCommands.Add(sql.BatchCommand(statement(sql)));
        }
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        return (
            await reader.ToListAsync<ProjectTaskCounts>(cancellationToken),
            await reader.ToListAsync<IdleTasks>(cancellationToken),
            await reader.ToListAsync<VerdictWeek>(cancellationToken)
        );
    }

    static string ProjectsSql(QuerySql sql, DateTime now, Func<int, DateTime> daysAgo)
    {
        var ofProject = OfProject(sql);
        var verdicts = $"pipeline.task_outcomes WHERE {ofProject} AND judged_at < {sql.Bind(now)}";
        var paceFrom = sql.Bind(daysAgo(TaskChecks.PaceDays));
        var (unchanged, changed) = TasksAt(sql, now);
        static string Count(params TaskPhase[] states) =>
            $"(sum(tasks) FILTER (WHERE state IN ({string.Join(", ", states.Select(s => (int)s))})))::bigint";
        return $"""
            SELECT p.id AS project_id, c.*, r.*, (SELECT min(judged_at) FROM {verdicts}) AS first_review_at,
                greatest((SELECT max(since) FROM ({unchanged}) AS t), (SELECT max(since) FROM ({changed}) AS t))
                    AS last_change_at,
                EXISTS (SELECT FROM pipeline.task_steps WHERE {ofProject} AND action = {TaskAction.Create:D} OFFSET 0)
                    AS reports_creation,
                (SELECT total_tasks::bigint FROM control.plans WHERE {ofProject}) AS planned,
                (SELECT done_when FROM control.plans WHERE {ofProject})
            FROM {ProjectsWithTasks(sql)} CROSS JOIN LATERAL (
                SELECT {Count(TaskPhase.ToDo, TaskPhase.InWork, TaskPhase.Returned)} AS unfinished,
                    {Count(TaskPhase.Submitted, TaskPhase.Accepted, TaskPhase.Skipped)} AS handed_in,
                    {Count(TaskPhase.Submitted)} AS waiting
                FROM ({TaskCountSql.At(ofProject, sql.Bind(now))}) AS t HAVING sum(tasks) > 0) AS c
            CROSS JOIN LATERAL (
                SELECT count(*) AS reviewed,
                    count(*) FILTER (WHERE judged_at - at > interval '{TaskChecks.WaitDays} days') AS reviewed_late
                FROM {verdicts} AND judged_at >= {paceFrom}) AS r
            """;
    }

    /// <summary>A long task stays in work for weeks, so it is idle only if no event has named it.</summary>
    static string IdleTasksSql(QuerySql sql, DateTime now, Func<int, DateTime> daysAgo)
    {
        var stuckBefore = sql.Bind(daysAgo(TaskChecks.StuckDays));
        var annotator = $"CASE state WHEN {TaskPhase.Returned:D} THEN submitted_by ELSE user_id END";
        var (unchanged, changed) = TasksAt(sql, now);
        return $"""
            SELECT project_id, state = {TaskPhase.Submitted:D} AS is_submitted, count(*),
                count(*) FILTER (WHERE state = {TaskPhase.Returned:D}) AS returned,
                count(*) FILTER (WHERE since < {sql.Bind(daysAgo(7))}) AS over_a_week,
                min(since) < {sql.Bind(daysAgo(TaskChecks.VeryOldDays))} AS has_very_old,
                min(since) AS oldest_at, (array_agg(task_id ORDER BY since, task_id))[1:3] AS oldest_ids,
                array_remove(array_agg(DISTINCT {sql.Person(annotator)}), NULL) AS annotators
            FROM {ProjectsWithTasks(sql)} CROSS JOIN LATERAL (
                {unchanged} AND state IN ({TaskPhase.InWork:D}, {TaskPhase.Submitted:D}, {TaskPhase.Returned:D})
                UNION ALL {changed} OFFSET 0) AS t
            WHERE state = {TaskPhase.Submitted:D} AND since < {sql.Bind(daysAgo(TaskChecks.WaitDays))}
                OR state IN ({TaskPhase.InWork:D}, {TaskPhase.Returned:D}) AND since < {stuckBefore} AND NOT EXISTS (
                    SELECT FROM pipeline.task_marks k
                    WHERE (k.task_id, k.project_id, k.tenant) = (t.task_id, t.project_id, t.tenant)
                        AND bucket >= {stuckBefore} AND bucket < {sql.Bind(now)} OFFSET 0)
            GROUP BY 1, 2
            """;
    }

    /// <summary>The selected projects that have tasks, as <c>p</c>. It skips through an index.</summary>
    static string ProjectsWithTasks(QuerySql sql)
    {
        var first = $"""
            SELECT min(project_id) FROM pipeline.all_task_states
            WHERE tenant = {sql.Bind(sql.Query.Tenant)}{sql.AndProject()}
            """;
        return $"""
            (WITH RECURSIVE projects (id) AS (
                {first} UNION ALL SELECT ({first} AND project_id > id) FROM projects WHERE id IS NOT NULL
            ) SELECT id FROM projects WHERE id IS NOT NULL) AS p
            """;
    }

    static string OfProject(QuerySql sql) => $"tenant = {sql.Bind(sql.Query.Tenant)} AND project_id = p.id";

    /// <summary>The tasks of project <c>p</c> with their state at a time, by whether they have changed since.</summary>
    static (string Unchanged, string Changed) TasksAt(QuerySql sql, DateTime time)
    {
        var (at, ofProject) = (sql.Bind(time), OfProject(sql));
        var unchanged = $"""
            SELECT tenant, project_id, task_id, state, since, user_id, submitted_by FROM pipeline.task_states
            WHERE {ofProject} AND since < {at}
            """;
        var changed = $"""
            SELECT tenant, project_id, task_id, m.state, m.at AS since, m.user_id, submitted_by
            FROM pipeline.all_task_states s CROSS JOIN LATERAL (
                SELECT state, at, user_id FROM pipeline.task_moves
                WHERE (task_id, project_id, tenant, generation) = (s.task_id, s.project_id, s.tenant, s.generation)
                    AND at < {at}
                ORDER BY n DESC LIMIT 1) AS m
            WHERE {ofProject} AND s.since >= {at}
            """;
        return (unchanged, changed);
    }

    /// <summary>OFFSET 0 makes PostgreSQL match the user id once for each group instead of each row.</summary>
    static string VerdictsSql(QuerySql sql, DateTime now) =>
        $"""
            SELECT * FROM (
                SELECT project_id, {sql.Person("user_id")} AS user_id,
                    (at <= {sql.Bind(now.AddDays(-7))})::int + (at <= {sql.Bind(now.AddDays(-14))})::int AS week,
                    count(*)::int AS judged,
                    (count(*) FILTER (WHERE outcome <> {TaskOutcome.Returned:D}))::int AS accepted
                FROM pipeline.task_outcomes
                WHERE at >= {sql.Bind(now.AddDays(-7 * AcceptanceChecks.Weeks))} AND judged_at < {sql.Bind(now)}
                    AND tenant = {sql.Bind(sql.Query.Tenant)}{sql.AndProject()}
                GROUP BY 1, 2, 3 OFFSET 0) AS weeks
            WHERE {PeopleSql.IsPerson("user_id")}
            """;
}
