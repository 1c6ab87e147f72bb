using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Replays.History;

/// <summary>
/// An erasure keeps the person's submissions, verdicts and object changes without a name, because other people's
/// metrics depend on them. Their events are gone, so a replay can only copy them from the live revision.
/// </summary>
static class AnonymousSteps
{
    const string Steps =
        "occurred_at, event_id, who, action, tenant, project_id, task_id, assignee, tool, submission_id, resets, received_at";

    const string Marks = "bucket, tenant, user_id, project_id, task_id, begun, changed";

    /// <summary>The lock on table offsets excludes the revision's follower and writers.</summary>
    const string Copy = $$"""
        LOCK TABLE {0}.offsets IN EXCLUSIVE MODE;
        SET LOCAL search_path = {0}, pg_catalog;
        CREATE TEMPORARY TABLE outdated_tasks ON COMMIT DROP AS
        SELECT tenant, project_id, task_id FROM (SELECT {{Steps}} FROM {1}.task_steps WHERE user_id IS NULL
            EXCEPT SELECT {{Steps}} FROM task_steps WHERE user_id IS NULL) AS steps
        UNION SELECT tenant, project_id, task_id FROM (SELECT {{Marks}} FROM {1}.task_marks WHERE user_id < chr(2)
            EXCEPT SELECT {{Marks}} FROM task_marks WHERE user_id < chr(2)) AS marks;
        ANALYZE outdated_tasks;
        INSERT INTO task_steps ({{Steps}}) SELECT {{Steps}} FROM {1}.task_steps
            JOIN outdated_tasks USING (tenant, project_id, task_id) WHERE user_id IS NULL
        ON CONFLICT (task_id, project_id, tenant, occurred_at, event_id) DO UPDATE
            SET user_id = NULL, who = excluded.who, assignee = excluded.assignee;
        DELETE FROM task_marks WHERE user_id < chr(2) AND (tenant, project_id, task_id) IN (TABLE outdated_tasks);
        INSERT INTO task_marks ({{Marks}}) SELECT {{Marks}} FROM {1}.task_marks
            JOIN outdated_tasks USING (tenant, project_id, task_id) WHERE user_id < chr(2)
        """;

    /// <summary>
    /// Copies what the revision lacks, and rebuilds the affected tasks. Repeating it changes nothing.
    /// </summary>
    /// <param name="session">In a transaction, whose search path this changes.</param>
    public static async Task CopyAsync(
        NpgsqlConnection session,
        string revision,
        string live,
        CancellationToken cancellationToken
    )
    {
        if (!await session.Command("SELECT EXISTS (SELECT FROM control.erasures)").SingleAsync<bool>(cancellationToken))
            return;
        await Migrations.RunAsync(session, Copy.In(revision, live), cancellationToken);
        var tasks = await session.Command("TABLE outdated_tasks").ToListAsync<AnnotationTaskKey>(cancellationToken);
        await Recount.RebuildTasksAsync(session, tasks, cancellationToken);
    }
}
