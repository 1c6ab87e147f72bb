using Npgsql;
using NpgsqlTypes;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>
/// Writes the tables that task queries read: <c>task_states</c>, <c>task_moves</c> and <c>task_outcomes</c>. A task's
/// rows are rebuilt from its history whenever it gets a new event, and only changed rows are written.
/// </summary>
static class TaskStateRows
{
    /// <summary>Rebuilding a task and recomputing its times both write its totals, so they claim the same lock.</summary>
    public const string Claim = "followed_project";

    const string AddStates = """
        INSERT INTO task_states (tenant, project_id, task_id, generation, state, since, user_id, assignee, submitted_at, submitted_by, submitted_tool, annotated_s, reviewed_s)
        SELECT k.*, coalesce(t.annotated_s, 0), coalesce(t.reviewed_s, 0)
        FROM unnest($1::text[], $2::text[], $3::text[], $4::int[], $5::smallint[], $6::timestamptz[], $7::text[], $8::text[], $9::timestamptz[], $10::text[], $11::text[]) AS k (tenant, project_id, task_id, generation)
        CROSS JOIN LATERAL (SELECT sum(annotated_s)::int AS annotated_s, sum(reviewed_s)::int AS reviewed_s FROM task_times t
            WHERE t.tenant = k.tenant AND t.project_id = k.project_id AND t.task_id = k.task_id AND t.generation = k.generation) AS t
        ON CONFLICT (tenant, project_id, task_id, generation) DO UPDATE SET (state, since, user_id, assignee, submitted_at, submitted_by, submitted_tool, annotated_s, reviewed_s)
            = (excluded.state, excluded.since, excluded.user_id, excluded.assignee, excluded.submitted_at, excluded.submitted_by, excluded.submitted_tool, excluded.annotated_s, excluded.reviewed_s)
            WHERE task_states.* IS DISTINCT FROM excluded.*
        """;

    const string AddMoves = """
        INSERT INTO task_moves (tenant, project_id, task_id, n, at, before, state, user_id, generation, accepted_again)
        SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::int[], $5::timestamptz[], $6::smallint[], $7::smallint[], $8::text[], $9::int[], $10::boolean[])
        ON CONFLICT (tenant, project_id, task_id, n) DO UPDATE SET (at, before, state, user_id, generation, accepted_again)
            = (excluded.at, excluded.before, excluded.state, excluded.user_id, excluded.generation, excluded.accepted_again)
            WHERE task_moves.* IS DISTINCT FROM excluded.*
        """;

    const string AddOutcomes = """
        INSERT INTO task_outcomes (tenant, project_id, task_id, n, at, user_id, tool, outcome, judged_at, judged_by, judged_tool, submission_id, generation)
        SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::int[], $5::timestamptz[], $6::text[], $7::text[], $8::smallint[], $9::timestamptz[], $10::text[], $11::text[], $12::text[], $13::int[])
        ON CONFLICT (tenant, project_id, task_id, n) DO UPDATE SET (at, user_id, tool, outcome, judged_at, judged_by, judged_tool, submission_id, generation)
            = (excluded.at, excluded.user_id, excluded.tool, excluded.outcome, excluded.judged_at, excluded.judged_by, excluded.judged_tool, excluded.submission_id, excluded.generation)
            WHERE task_outcomes.* IS DISTINCT FROM excluded.*
        """;

    /// <summary>Recomputes the total times of the given tasks from <c>task_times</c>.</summary>
    public const string AddTimes = """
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
        CancellationToken stop
    )
    {
        if (tasks.Count == 0)
            return [];
        var found = await TaskStepRows.ReadAsync(session, tasks, stop);
        foreach (
            var (table, n, rows) in ((string, string, Func<TaskHistory, int>)[])
                [
                    ("task_states", "generation", _ => 1),
                    ("task_moves", "n", h => h.Moves.Count),
                    ("task_outcomes", "n", h => h.Ends.Count),
                ]
        )
        {
            await using var delete = session.Command(
                $"DELETE FROM {table} o USING unnest($1::text[], $2::text[], $3::text[], $4::int[]) AS k (tenant, project_id, task_id, rows) WHERE (o.tenant, o.project_id, o.task_id) = (k.tenant, k.project_id, k.task_id) AND {n} >= rows",
                [
                    .. TaskStepRows.Keys(tasks),
                    TaskStepRows.Integers(tasks.Select(t => found.GetValueOrDefault(t)?.Histories.Sum(rows) ?? 0)),
                ]
            );
            await delete.ExecuteNonQueryAsync(stop);
        }
        if (found.Count == 0)
            return [];
        await AddStatesAsync(session, Rows<TaskHistory>(found, h => [h]), stop);
        await AddMovesAsync(session, Rows(found, h => h.Moves), stop);
        await AddOutcomesAsync(session, Rows(found, h => h.Ends), stop);
        return [.. found.Where(t => t.Value.CanChangeEarlierTimes).Select(t => t.Key)];
    }

    /// <param name="N">The row's position among the rows of all generations of the task.</param>
    readonly record struct Row<T>(AnnotationTaskKey Key, int Generation, int N, T Value);

    static List<Row<T>> Rows<T>(
        Dictionary<AnnotationTaskKey, TaskGenerations> tasks,
        Func<TaskHistory, IEnumerable<T>> values
    ) =>
        [
            .. tasks.SelectMany(task =>
                task.Value.Histories.SelectMany((history, generation) => values(history).Select(v => (generation, v)))
                    .Select((row, n) => new Row<T>(task.Key, row.generation, n, row.v))
            ),
        ];

    static async Task AddStatesAsync(NpgsqlConnection session, List<Row<TaskHistory>> histories, CancellationToken stop)
    {
        await using var add = session.Command(
            AddStates,
            [
                .. TaskStepRows.Keys(histories.Select(h => h.Key)),
                TaskStepRows.Integers(histories.Select(h => h.Generation)),
                Numbers(histories.Select(h => (short?)h.Value.Moves[^1].State)),
                TaskStepRows.Times(histories.Select(h => h.Value.Moves[^1].AtUs)),
                TaskStepRows.Texts(histories.Select(h => h.Value.Moves[^1].UserId)),
                TaskStepRows.Texts(histories.Select(h => h.Value.Assignee)),
                TaskStepRows.Times(histories.Select(h => h.Value.FirstSubmission?.AtUs)),
                TaskStepRows.Texts(histories.Select(h => h.Value.FirstSubmission?.Person.UserId)),
                TaskStepRows.Texts(histories.Select(h => h.Value.FirstSubmission?.Tool)),
            ]
        );
        await add.ExecuteNonQueryAsync(stop);
    }

    static async Task AddMovesAsync(NpgsqlConnection session, List<Row<TaskMove>> moves, CancellationToken stop)
    {
        await using var add = session.Command(
            AddMoves,
            [
                .. TaskStepRows.Keys(moves.Select(m => m.Key)),
                TaskStepRows.Integers(moves.Select(m => m.N)),
                TaskStepRows.Times(moves.Select(m => m.Value.AtUs)),
                Numbers(moves.Select(m => (short?)m.Value.Before)),
                Numbers(moves.Select(m => (short?)m.Value.State)),
                TaskStepRows.Texts(moves.Select(m => m.Value.UserId)),
                TaskStepRows.Integers(moves.Select(m => m.Generation)),
                (moves.Select(m => m.Value.IsAcceptedAgain).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Boolean),
            ]
        );
        await add.ExecuteNonQueryAsync(stop);
    }

    static async Task AddOutcomesAsync(NpgsqlConnection session, List<Row<TaskEnd>> ends, CancellationToken stop)
    {
        await using var add = session.Command(
            AddOutcomes,
            [
                .. TaskStepRows.Keys(ends.Select(e => e.Key)),
                TaskStepRows.Integers(ends.Select(e => e.N)),
                TaskStepRows.Times(ends.Select(e => e.Value.Step.AtUs)),
                TaskStepRows.Texts(ends.Select(e => e.Value.Step.Person.UserId)),
                TaskStepRows.Texts(ends.Select(e => e.Value.Step.Tool)),
                Numbers(ends.Select(e => (short?)e.Value.Outcome)),
                TaskStepRows.Times(ends.Select(e => e.Value.Verdict?.AtUs)),
                TaskStepRows.Texts(ends.Select(e => e.Value.Verdict?.Person.UserId)),
                TaskStepRows.Texts(ends.Select(e => e.Value.Verdict?.Tool)),
                TaskStepRows.Texts(ends.Select(e => e.Value.Step.SubmissionId)),
                TaskStepRows.Integers(ends.Select(e => e.Generation)),
            ]
        );
        await add.ExecuteNonQueryAsync(stop);
    }

    static (object, NpgsqlDbType) Numbers(IEnumerable<short?> numbers) =>
        (numbers.ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Smallint);
}
