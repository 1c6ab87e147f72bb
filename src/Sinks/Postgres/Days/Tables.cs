using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration ActivityDays =>
        new("revision.activity_days", TableKind.Derived, "Sums per user, project and UTC day")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.InCode("Recomputed"),
            Replay = ReplayRule.Clear,
        };

    static TableDeclaration ChangedDays =>
        new("revision.changed_days", TableKind.State, "The days that must be rolled up again")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.InCode("Recomputed"),
            Replay = ReplayRule.Clear,
        };

    static TableDeclaration DaysState =>
        new("revision.days_state", TableKind.State, "The progress of the daily rollup")
        {
            InUseFilter = null,
            Replay = new(
                "Reset to the first day",
                "UPDATE {table} SET noted_before = '2000-01-01 00:00Z', added_up_before = '2000-01-01 00:00Z'"
            ),
        };
}
