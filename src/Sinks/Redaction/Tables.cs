using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration Tombstones =>
        new("control.tombstones", TableKind.Decision, "Erased users, whose earlier events are dropped")
        {
            PersonalData = ["user_hash"],
            Erasure = ErasureRule.Keep("the keyed hash blocks copies of erased events"),
            Retention = RetentionRule.InCode("Until no copy can arrive"),
        };

    static TableDeclaration TombstoneState =>
        new("control.tombstone_state", TableKind.State, "The key of the hashes, and the version of the tombstones")
        {
            InUseFilter = null,
            // Running processes may have cached a version newer than the backup's, which must not be reused.
            AfterRestore = new("The version is advanced", Redaction.Tombstones.IncrementVersion),
        };

    static TableDeclaration RedactedEvents =>
        new("control.redacted_events", TableKind.State, "The ids of events whose assignee was erased")
        {
            Erasure = ErasureRule.InCode("Deleted with the event"),
        };
}
