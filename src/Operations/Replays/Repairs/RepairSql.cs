using Pipeline.Sinks.Postgres.Events.Ledger;

namespace Pipeline.Operations.Replays.Repairs;

/// <summary>
/// What the preparation and the promotion of a replay do about repairs. <c>{0}</c> is the replay and <c>{1}</c> is the
/// live revision. See src/Features/Transforms/README.md.
/// </summary>
static class RepairSql
{
    /// <summary>A table expression for the end offsets of the repair in row <c>r</c> of <c>control.replays</c>.</summary>
    public const string Ends =
        "jsonb_to_recordset(r.repair_ends) AS ends (topic_id text, partition int, next_offset bigint)";

    /// <summary>A condition: the two revisions have had different repairs.</summary>
    public const string Differ = """
        (ARRAY(SELECT DISTINCT repair_id FROM {0}.repairs ORDER BY 1)
            <> ARRAY(SELECT DISTINCT repair_id FROM {1}.repairs ORDER BY 1))
        """;

    /// <summary>Dropped events have no rows. Their ids get an offset that no record has, so that no copy counts.</summary>
    public const string Prepare = $$"""
        INSERT INTO {0}.repairs SELECT * FROM {1}.repairs;
        INSERT INTO {0}.repairs (end_offset, occurred_from, occurred_to, repair_id, partition, topic_id)
        SELECT next_offset, repair_from, repair_to, repair_id, partition, topic_id FROM control.replays r, {{Ends}}
        WHERE revision = '{0}';
        INSERT INTO {0}.event_ledger (event_id, "offset", logged_at, log_id, tenant, digest)
        SELECT event_id, -1, logged_at, 0, tenant, {{RepairMarkers.DroppedSql}} FROM (
            SELECT event_id, logged_at, tenant FROM control.repair_changes WHERE revision = '{0}' AND value IS NULL
            UNION ALL SELECT event_id, logged_at, tenant FROM {1}.event_ledger
            WHERE digest = {{RepairMarkers.DroppedSql}} AND EXISTS (SELECT FROM {1}.repairs)) AS dropped
        ON CONFLICT DO NOTHING
        """;

    /// <summary>The merge with earlier days brings back dropped labels, and people in the projects that they left.</summary>
    public const string AfterMerge = """
        DELETE FROM {0}.labels l USING control.repair_changes c
        WHERE c.revision = '{0}' AND c.value IS NULL AND (l.event_id, l.tenant) = (c.event_id, c.tenant);
        DELETE FROM {0}.members WHERE (tenant, project_id, user_id) IN (
            SELECT tenant, project_id, user_id FROM control.repair_changes WHERE revision = '{0}'
            EXCEPT SELECT tenant, project_id, user_id FROM {0}.activity)
        """;

    /// <summary>A table expression for the tasks of the change <c>c</c>, before and after it.</summary>
    public const string TasksOfChange = """
        (VALUES (c.task_id, c.project_id), (coalesce(c.new_task_id, c.task_id), coalesce(c.new_project_id, c.project_id)))
            AS t (task_id, project_id)
        """;

    /// <summary>The tasks of the changed events. The live revision's state of them doesn't have the repair.</summary>
    public const string ChangedTasks = $$"""
        SELECT t.*, c.tenant FROM control.repair_changes c, LATERAL {{TasksOfChange}}
        WHERE c.revision = '{0}' AND t.task_id IS NOT NULL
        """;

    /// <summary>An event that was stored, and is a dead letter in a revision with a repair of its own.</summary>
    public const string SelectDeadLettered = """
        SELECT e.event_id FROM {0}.dead_letters d JOIN {1}.offsets o USING (consumer, topic_id, partition)
            JOIN {1}.events e ON e.log_id = o.log_id AND e."offset" = d."offset"
        WHERE EXISTS (SELECT FROM control.replays WHERE revision = '{0}' AND repair_ends IS NOT NULL) LIMIT 1
        """;

    /// <summary>
    /// A replay that reads rows doesn't see the events that traffic rules dropped, so it keeps the live counts. Other
    /// replays have read the live rows, and would continue with those of other repairs.
    /// </summary>
    public const string Promote = $$"""
        UPDATE {0}.switched s SET events = l.events FROM {1}.switched l JOIN {1}.offsets lo USING (log_id)
            JOIN {0}.offsets o USING (consumer, topic_id, partition)
        WHERE (s.log_id, s.switch_id, s.from_offset) = (o.log_id, l.switch_id, l.from_offset) AND s.events < l.events
            AND EXISTS (SELECT FROM {0}.repairs);
        UPDATE control.replays SET is_outdated = true
        WHERE state IN ('requested', 'running') AND replaced_at IS NULL AND {{Differ}}
        """;
}
