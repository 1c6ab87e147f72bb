using NpgsqlTypes;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>
/// Writes the tables that task queries read: <c>task_states</c>, <c>task_moves</c> and <c>task_outcomes</c>. A task's
/// rows are rebuilt from its history whenever it gets a new event, and only changed rows are written.
/// </summary>
static class TaskStateRows
{
    /// <summary>The lock for rebuilding tasks and for recomputing their times. Both write the totals.</summary>
    public const string ClaimName = "followed_project";

    const string UpsertStatesSql = """
        INSERT INTO task_states (tenant, project_id, task_id, generation, state, since, user_id, assignee, submitted_at, submitted_by, submitted_tool, annotated_s, reviewed_s)
        SELECT k.*, coalesce(t.annotated_s, 0), coalesce(t.reviewed_s, 0)
        FROM unnest(@tenants::text[], @projectIds::text[], @taskIds::text[], @generations::int[], @states::smallint[],
            @since::timestamptz[], @userIds::text[], @assignees::text[], @submittedAt::timestamptz[],
            @submittedBy::text[], @submittedTools::text[]) AS k (tenant, project_id, task_id, generation)
        CROSS JOIN LATERAL (SELECT sum(annotated_s)::int AS annotated_s, sum(reviewed_s)::int AS reviewed_s FROM task_times t
            WHERE t.tenant = k.tenant AND t.project_id = k.project_id AND t.task_id = k.task_id AND t.generation = k.generation) AS t
        ON CONFLICT (tenant, project_id, task_id, generation) DO UPDATE SET (state, since, user_id, assignee, submitted_at, submitted_by, submitted_tool, annotated_s, reviewed_s)
            = (excluded.state, excluded.since, excluded.user_id, excluded.assignee, excluded.submitted_at, excluded.submitted_by, excluded.submitted_tool, excluded.annotated_s, excluded.reviewed_s)
            WHERE task_states.* IS DISTINCT FROM excluded.*
        """;

    const string UpsertTransitionsSql = """
        INSERT INTO task_moves (tenant, project_id, task_id, n, at, before, state, user_id, generation, accepted_again)
        SELECT * FROM unnest(@tenants::text[], @projectIds::text[], @taskIds::text[], @indexes::int[],
            @at::timestamptz[], @before::smallint[], @states::smallint[], @userIds::text[], @generations::int[],
            @acceptedAgain::boolean[])
        ON CONFLICT (tenant, project_id, task_id, n) DO UPDATE SET (at, before, state, user_id, generation, accepted_again)
            = (excluded.at, excluded.before, excluded.state, excluded.user_id, excluded.generation, excluded.accepted_again)
            WHERE task_moves.* IS DISTINCT FROM excluded.*
        """;

    const string UpsertOutcomesSql = """
        INSERT INTO task_outcomes (tenant, project_id, task_id, n, at, user_id, tool, outcome, judged_at, judged_by, judged_tool, submission_id, generation)
        SELECT * FROM unnest(@tenants::text[], @projectIds::text[], @taskIds::text[], @indexes::int[],
            @at::timestamptz[], @userIds::text[], @tools::text[], @outcomes::smallint[], @judgedAt::timestamptz[],
            @judgedBy::text[], @judgedTools::text[], @submissionIds::text[], @generations::int[])
        ON CONFLICT (tenant, project_id, task_id, n) DO UPDATE SET (at, user_id, tool, outcome, judged_at, judged_by, judged_tool, submission_id, generation)
            = (excluded.at, excluded.user_id, excluded.tool, excluded.outcome, excluded.judged_at, excluded.judged_by, excluded.judged_tool, excluded.submission_id, excluded.generation)
            WHERE task_outcomes.* IS DISTINCT FROM excluded.*
        """;

    /// <summary>Recomputes the total times of the given tasks from <c>task_times</c>.</summary>
    public const string UpdateTotalsSql = """
        UPDATE task_states s SET (annotated_s, reviewed_s) = (
            SELECT coalesce(sum(t.annotated_s), 0)::int, coalesce(sum(t.reviewed_s), 0)::int FROM task_times t
            WHERE (t.tenant, t.project_id, t.task_id, t.generation) = (s.tenant, s.project_id, s.task_id, s.generation))
        FROM unnest($1::text[], $2::text[], $3::text[]) AS k (tenant, project_id, task_id)
        WHERE (s.tenant, s.project_id, s.task_id) = (k.tenant, k.project_id, k.task_id)
        """;

    /// <returns>The tasks for which <see cref="TaskGenerations.CanChangeEarlierTimes"/> is true.</returns>
    public static async Task<HashSet<AnnotationTaskKey>> ReplaceAsync(
        NpgsqlConnection session,
        IReadOnlyCollection<AnnotationTaskKey> tasks,
        CancellationToken cancellationToken
    )
    {
        if (tasks.Count == 0)
            return [];
        var generations = await TaskStepRows.ReadAsync(session, tasks, cancellationToken);
        foreach (
            var (table, indexColumn, countRows) in ((string, string, Func<TaskHistory, int>)[])
                [
                    ("task_states", "generation", _ => 1),
                    ("task_moves", "n", h => h.Transitions.Count),
                    ("task_outcomes", "n", h => h.Attempts.Count),
                ]
        )
        {
            await using var delete = session.Command(
                $"DELETE FROM {table} o USING unnest($1::text[], $2::text[], $3::text[], $4::int[]) AS k (tenant, project_id, task_id, rows) WHERE (o.tenant, o.project_id, o.task_id) = (k.tenant, k.project_id, k.task_id) AND {indexColumn} >= rows",
                [
                    .. TaskStepRows.KeyArrays(tasks),
                    TaskStepRows.IntArray(
                        tasks.Select(t => generations.GetValueOrDefault(t)?.Histories.Sum(countRows) ?? 0)
                    ),
                ]
            );
            await delete.ExecuteNonQueryAsync(cancellationToken);
        }
        if (generations.Count == 0)
            return [];
        await UpsertStatesAsync(session, ToRows<TaskHistory>(generations, h => [h]), cancellationToken);
        await UpsertTransitionsAsync(session, ToRows(generations, h => h.Transitions), cancellationToken);
        await UpsertOutcomesAsync(session, ToRows(generations, h => h.Attempts), cancellationToken);
        return [.. generations.Where(t => t.Value.CanChangeEarlierTimes).Select(t => t.Key)];
    }

    /// <param name="Index">The row's position among the rows of all generations of the task.</param>
    readonly record struct Row<T>(AnnotationTaskKey Key, int Generation, int Index, T Value);

    static List<Row<T>> ToRows<T>(
        Dictionary<AnnotationTaskKey, TaskGenerations> tasks,
        Func<TaskHistory, IEnumerable<T>> values
    ) =>
        [
            .. tasks.SelectMany(task =>
                task.Value.Histories.SelectMany((history, generation) => values(history).Select(v => (generation, v)))
                    .Select((row, n) => new Row<T>(task.Key, row.generation, n, row.v))
            ),
        ];

    static async Task UpsertStatesAsync(
        NpgsqlConnection session,
        List<Row<TaskHistory>> histories,
        CancellationToken cancellationToken
    )
    {
        await using var command = session.NamedCommand(
            UpsertStatesSql,
            new
            {
                tenants = TaskStepRows.TextArray(histories.Select(h => h.Key.Tenant)),
                projectIds = TaskStepRows.TextArray(histories.Select(h => h.Key.ProjectId)),
                taskIds = TaskStepRows.TextArray(histories.Select(h => h.Key.TaskId)),
                generations = TaskStepRows.IntArray(histories.Select(h => h.Generation)),
                states = SmallIntArray(histories.Select(h => (short?)h.Value.Transitions[^1].State)),
                since = TaskStepRows.TimestampArray(histories.Select(h => h.Value.Transitions[^1].AtUs)),
                userIds = TaskStepRows.TextArray(histories.Select(h => h.Value.Transitions[^1].UserId)),
                assignees = TaskStepRows.TextArray(histories.Select(h => h.Value.Assignee)),
                submittedAt = TaskStepRows.TimestampArray(histories.Select(h => h.Value.FirstSubmission?.AtUs)),
                submittedBy = TaskStepRows.TextArray(histories.Select(h => h.Value.FirstSubmission?.Person.UserId)),
                submittedTools = TaskStepRows.TextArray(histories.Select(h => h.Value.FirstSubmission?.Tool)),
            }
        );
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    static async Task UpsertTransitionsAsync(
        NpgsqlConnection session,
        List<Row<TaskTransition>> transitions,
        CancellationToken cancellationToken
    )
    {
        await using var command = session.NamedCommand(
            UpsertTransitionsSql,
            new
            {
                tenants = TaskStepRows.TextArray(transitions.Select(t => t.Key.Tenant)),
                projectIds = TaskStepRows.TextArray(transitions.Select(t => t.Key.ProjectId)),
                taskIds = TaskStepRows.TextArray(transitions.Select(t => t.Key.TaskId)),
                indexes = TaskStepRows.IntArray(transitions.Select(t => t.Index)),
                at = TaskStepRows.TimestampArray(transitions.Select(t => t.Value.AtUs)),
                before = SmallIntArray(transitions.Select(t => (short?)t.Value.Before)),
                states = SmallIntArray(transitions.Select(t => (short?)t.Value.State)),
                userIds = TaskStepRows.TextArray(transitions.Select(t => t.Value.UserId)),
                generations = TaskStepRows.IntArray(transitions.Select(t => t.Generation)),
                acceptedAgain = (
                    transitions.Select(t => t.Value.IsAcceptedAgain).ToArray(),
                    NpgsqlDbType.Array | NpgsqlDbType.Boolean
                ),
            }
        );
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    static async Task UpsertOutcomesAsync(
        NpgsqlConnection session,
        List<Row<TaskAttempt>> attempts,
        CancellationToken cancellationToken
    )
    {
        await using var command = session.NamedCommand(
            UpsertOutcomesSql,
            new
            {
                tenants = TaskStepRows.TextArray(attempts.Select(a => a.Key.Tenant)),
                projectIds = TaskStepRows.TextArray(attempts.Select(a => a.Key.ProjectId)),
                taskIds = TaskStepRows.TextArray(attempts.Select(a => a.Key.TaskId)),
                indexes = TaskStepRows.IntArray(attempts.Select(a => a.Index)),
                at = TaskStepRows.TimestampArray(attempts.Select(a => a.Value.Step.AtUs)),
                userIds = TaskStepRows.TextArray(attempts.Select(a => a.Value.Step.Person.UserId)),
                tools = TaskStepRows.TextArray(attempts.Select(a => a.Value.Step.Tool)),
                outcomes = SmallIntArray(attempts.Select(a => (short?)a.Value.Outcome)),
                judgedAt = TaskStepRows.TimestampArray(attempts.Select(a => a.Value.Verdict?.AtUs)),
                judgedBy = TaskStepRows.TextArray(attempts.Select(a => a.Value.Verdict?.Person.UserId)),
                judgedTools = TaskStepRows.TextArray(attempts.Select(a => a.Value.Verdict?.Tool)),
                submissionIds = TaskStepRows.TextArray(attempts.Select(a => a.Value.Step.SubmissionId)),
                generations = TaskStepRows.IntArray(attempts.Select(a => a.Generation)),
            }
        );
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    static (object, NpgsqlDbType) SmallIntArray(IEnumerable<short?> numbers) =>
        (numbers.ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Smallint);
}
