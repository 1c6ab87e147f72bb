using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Replays.Repairs;
using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Postgres.Events.Ledger;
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

    const string Outdated = $$"""
        SELECT tenant, project_id, task_id FROM (SELECT {{Steps}} FROM {1}.task_steps WHERE user_id IS NULL
            EXCEPT SELECT {{Steps}} FROM task_steps WHERE user_id IS NULL) AS steps
        UNION SELECT tenant, project_id, task_id FROM (SELECT {{Marks}} FROM {1}.task_marks WHERE user_id < chr(2)
            EXCEPT SELECT {{Marks}} FROM task_marks WHERE user_id < chr(2)) AS marks
        """;

    /// <summary>A condition: the revision doesn't have step <c>s</c> in another form, and no repair has dropped it.</summary>
    const string IsUnknown = $$"""
        NOT EXISTS (SELECT FROM task_steps t WHERE (t.event_id, t.tenant) = (s.event_id, s.tenant))
            AND NOT EXISTS (SELECT FROM event_ledger l WHERE (l.event_id, l.tenant) = (s.event_id, s.tenant)
                AND l.digest = {{RepairMarkers.DroppedSql}})
        """;

    /// <summary>With different repairs, a step may belong to another task in each revision, and must not count in both.</summary>
    const string OutdatedWithOtherRepairs =
        $$"""SELECT DISTINCT tenant, project_id, task_id FROM {1}.task_steps s WHERE user_id IS NULL AND {{IsUnknown}}""";

    /// <summary>The lock on table offsets excludes the revision's follower and writers.</summary>
    static string Copy(bool haveOtherRepairs) =>
        $$"""
            LOCK TABLE {0}.offsets IN EXCLUSIVE MODE;
            SET LOCAL search_path = {0}, pg_catalog;
            CREATE TEMPORARY TABLE outdated_tasks ON COMMIT DROP AS {{(
                haveOtherRepairs ? OutdatedWithOtherRepairs : Outdated
            )}};
            ANALYZE outdated_tasks;
            INSERT INTO task_steps ({{Steps}}) SELECT {{Steps}} FROM {1}.task_steps s
                JOIN outdated_tasks USING (tenant, project_id, task_id)
                WHERE user_id IS NULL AND {{(haveOtherRepairs ? IsUnknown : "true")}}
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
        // A revision that has read nothing yet gets everything.
        var haveOtherRepairs = await session
            .Command($"SELECT {RepairSql.Differ} AND EXISTS (SELECT FROM {{0}}.events)".In(revision, live))
            .SingleAsync<bool>(cancellationToken);
        await Migrations.RunAsync(session, Copy(haveOtherRepairs).In(revision, live), cancellationToken);
        var tasks = await session.Command("TABLE outdated_tasks").ToListAsync<AnnotationTaskKey>(cancellationToken);
        await Recount.RebuildTasksAsync(session, tasks, cancellationToken);
    }
}
