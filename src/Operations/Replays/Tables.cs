using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations;

static partial class OperationsTables
{
    static TableDeclaration Replays =>
        new("control.replays", TableKind.State, "Replays and their revisions")
        {
            // A backup has only the live revision.
            IsBackedUp = false,
            RevisionColumn = "revision",
        };

    static TableDeclaration ReplayLogs =>
        new("control.replay_logs", TableKind.State, "A replay's range in each partition")
        {
            IsBackedUp = false,
            RevisionColumn = "revision",
        };

    static TableDeclaration EarlierDays =>
        new("control.earlier_days", TableKind.State, "The day before which a replay copies the live metrics")
        {
            IsBackedUp = false,
            RevisionColumn = "revision",
        };

    static TableDeclaration RepairChanges =>
        new("control.repair_changes", TableKind.State, "The events that a repair changes, until it is promoted")
        {
            Users = ["user_id"],
            PersonalData = ["value"],
            Erasure = ErasureRule.Delete with
            {
                Description = "Deleted, or the assignee is removed",
                Range = "received_at <= $3 AND occurred_at >= $4 AND occurred_at < $5",
            },
            IsBackedUp = false,
            RevisionColumn = "revision",
        };

    static TableDeclaration MissingPoints =>
        new("control.missing_points", TableKind.State, "Positions of events whose InfluxDB points weren't found")
        {
            InUseFilter = null,
        };

    static TableDeclaration PointRewrites =>
        new("control.point_rewrites", TableKind.State, "The rewrite of InfluxDB points after a promotion")
        {
            // InfluxDB may hold the only copy of the points that came after the promotion.
            AfterRestore = new(
                "Later points are not rewritten",
                "UPDATE {table} SET written_from = least(written_from, requested_at) WHERE finished_at IS NULL"
            ),
        };
}
