namespace Pipeline.Features.Progress.Plans;

/// <summary>Counts a project's tasks by state, without reading their whole history.</summary>
static class TaskCountSql
{
    /// <summary>
    /// Selects <c>state</c> and <c>tasks</c> for every state but deleted. It counts the current states, and reverses
    /// the moves from the given time on.
    /// </summary>
    /// <param name="ofProject">A condition on <c>tenant</c> and <c>project_id</c>.</param>
    public static string At(string ofProject, string time) =>
        $"""
            SELECT state, sum(tasks)::bigint AS tasks FROM (
                SELECT phase AS state,
                    (SELECT count(*) FROM pipeline.all_task_states WHERE {ofProject} AND state = phase) AS tasks
                FROM generate_series({TaskPhase.ToDo:D}, {TaskPhase.Skipped:D}) AS phase
                UNION ALL
                SELECT reversed.* FROM (
                    SELECT before, state, count(*) FROM pipeline.task_moves
                    WHERE {ofProject} AND at >= {time} GROUP BY 1, 2) AS later,
                LATERAL (VALUES (later.before, later.count), (later.state, -later.count)) AS reversed) AS counts
            WHERE state <> {TaskPhase.Deleted:D} GROUP BY state
            """;
}
