using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Features.Progress.AnnotationTasks;

/// <summary>Reads the annotation tasks of a project.</summary>
sealed class AnnotationTaskReader(NpgsqlDataSource database)
{
    static readonly string StateColumns = $"""
        task_id, state, since, {TaskTimeSql.IsUnknown("since")} AS since_time_unknown,
        user_id, assignee, submitted_at, submitted_by
        """;

    static readonly string Columns = $"{StateColumns}, annotated_s, reviewed_s";

    /// <summary>Reads a page of tasks, starting with those that have been in their current state the longest.</summary>
    /// <param name="byId">Sorts by id instead, so that a task that changes state during an export appears once.</param>
    public async Task<IReadOnlyList<TaskStateRow>> ReadAsync(
        string tenant,
        string projectId,
        TaskFilter filter,
        TaskPageKey? after,
        int limit,
        CancellationToken cancellationToken,
        bool byId = false
    )
    {
        var command = database.CreateCommand();
        var where = new WhereClause(command.Parameters);
        where.Compare("tenant =", tenant);
        where.Compare("project_id =", projectId);
        where.Compare("state =", (short?)filter.State);
        if (filter.Search is { } search)
            where.And($"strpos(lower(task_id COLLATE \"default\"), lower({where.Bind(search)})) > 0");
        var columns = Columns;
        if (filter.UserIds is not null)
        {
            var person = $"= ANY({where.Bind(filter.UserIds)})";
            var ofProject = $"WHERE tenant = {where.Bind(tenant)} AND project_id = {where.Bind(projectId)}";
            where.And(
                $"""
                (assignee {person} OR submitted_by {person} OR s.user_id {person}
                OR (task_id, generation) IN (SELECT task_id, generation FROM pipeline.task_times {ofProject}
                    AND user_id {person})
                OR (task_id, generation) IN (SELECT task_id, generation FROM pipeline.task_outcomes {ofProject}
                    AND (user_id {person} OR judged_by {person})))
                """
            );
            string OwnTime(string column) =>
                $"""
                    (SELECT coalesce(sum(t.{column}), 0)::int FROM pipeline.task_times t
                    {ofProject} AND (t.task_id, t.generation) = (s.task_id, s.generation)
                    AND t.user_id {person}) AS {column}
                    """;
            if (filter.HidesOthers)
                columns = $"{StateColumns}, {OwnTime("annotated_s")}, {OwnTime("reviewed_s")}";
        }
        if (after is not null)
            where.And(
                byId
                    ? $"task_id > {where.Bind(after.TaskId)}"
                    : $"(since, task_id) > ({where.Bind(after.Since)}, {where.Bind(after.TaskId)})"
            );
        command.CommandText =
            $"SELECT {columns} FROM pipeline.task_states s{where} ORDER BY {(byId ? "" : "since, ")}task_id LIMIT {where.Bind(limit)}";
        var tasks = await command.ToListAsync<TaskStateRow>(cancellationToken);
        return filter.HidesOthers ? tasks.ConvertAll(task => TaskVisibility.Of(task, filter.UserIds!)) : tasks;
    }

    /// <returns>Null for an unknown or deleted task.</returns>
    public async Task<TaskDetailRows?> ReadAsync(
        string tenant,
        string projectId,
        string taskId,
        CancellationToken cancellationToken
    )
    {
        const string ofId = "WHERE tenant = $1 AND project_id = $2 AND task_id = $3",
            ofTask = $"{ofId} AND generation = (SELECT generation FROM pipeline.task_states {ofId})";
        string[] statements =
        [
            $"SELECT {Columns} FROM pipeline.task_states s {ofId}",
            $"""
                SELECT at, state, user_id, {TaskTimeSql.IsUnknown("at")} AS time_unknown
                FROM pipeline.task_moves s {ofTask} ORDER BY n
                """,
            $"""
                SELECT at, user_id, outcome, judged_at, judged_by, submission_id,
                    {TaskTimeSql.IsUnknown("at")} AS time_unknown,
                    {TaskTimeSql.IsUnknown("judged_at", "judged_by")} AS judged_time_unknown
                FROM pipeline.task_outcomes s {ofTask}
                AND outcome IS DISTINCT FROM {(int)TaskOutcome.Skipped} ORDER BY n
                """,
            $"""
                SELECT user_id, sum(annotated_s)::int AS annotated_s, sum(reviewed_s)::int AS reviewed_s
                FROM pipeline.task_times {ofTask} GROUP BY 1 ORDER BY 1
                """,
        ];
        await using var batch = database.CreateBatch();
        foreach (var sql in statements)
            batch.BatchCommands.Add(SqlCommands.BatchCommand(sql, tenant, projectId, taskId));
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        return await reader.ToListAsync<TaskStateRow>(cancellationToken) is [var current]
            ? new TaskDetailRows(
                current,
                await reader.ToListAsync<TaskMoveRow>(cancellationToken),
                await reader.ToListAsync<TaskSubmissionRow>(cancellationToken),
                await reader.ToListAsync<TaskTimeRow>(cancellationToken)
            )
            : null;
    }

    /// <summary>
    /// A user's active time in a project by task, longest first. Time outside any task has a null id. The parts add up
    /// to exactly <c>active_time_s</c>.
    /// </summary>
    public async Task<IReadOnlyList<(string? TaskId, long Seconds)>> ReadActiveTimesAsync(
        MetricsQuery query,
        CancellationToken cancellationToken
    )
    {
        const string ofUser =
            "WHERE tenant = $1 AND user_id = ANY ($2) AND project_id = $3 AND bucket >= $4 AND bucket < $5";
        string[] statements =
        [
            $"SELECT bucket, substring(bit_send(slots) FROM 5) AS slots FROM pipeline.activity {ofUser} AND event_type <= 4",
            $"SELECT bucket, task_id, begun FROM pipeline.task_marks {ofUser}",
        ];
        var margin = TimeSpan.FromHours(1);
        var (from, to) = (Subtract(query.Edges[0], TaskTimeline.Lookback + margin), query.Edges[^1] + margin);
        await using var batch = database.CreateBatch();
        foreach (var sql in statements)
            batch.BatchCommands.Add(
                SqlCommands.BatchCommand(sql, query.Tenant, query.UserIds, query.ProjectId!, from, to)
            );
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        var slots = new SlotUnion();
        foreach (var row in await reader.ToListAsync<SlotsRow>(cancellationToken))
            slots.Add(row.Bucket, row.Slots.AsSpan());
        var marks = (await reader.ToListAsync<MarksRow>(cancellationToken))
            .SelectMany(row => row.Begun.Select(us => new TaskMark(row.Bucket.ToUnixUs() + us, row.TaskId)))
            .ToList();
        var (first, last) = (SlotUnion.SlotOf(query.Edges[0]), SlotUnion.SlotOf(query.Edges[^1]) - 1);
        return
        [
            .. TaskTimeline
                .Of(ActiveTime.Runs(slots.Slots, query.GapSeconds), marks)
                .GroupBy(
                    s => s.TaskId,
                    s => Math.Max(0, Math.Min(last, s.Last) - Math.Max(first, s.First) + 1) * ActiveTime.SlotSeconds
                )
                .Select(g => (g.Key, Seconds: g.Sum()))
                .Where(t => t.Seconds > 0)
                .OrderByDescending(t => t.Seconds)
                .ThenBy(t => t.Key, StringComparer.Ordinal),
        ];
    }

    static DateTime Subtract(DateTime time, TimeSpan span) => time - TimeLimits.Beginning > span ? time - span : time;

    sealed record SlotsRow(DateTime Bucket, byte[] Slots);

    sealed record MarksRow(DateTime Bucket, string TaskId, int[] Begun);
}
