namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration Erasures =>
        new("control.erasures", TableKind.Decision, "Erasure requests")
        {
            PersonalData = ["user_id", "also", "user_hash"],
            Erasure = ErasureRule.By("ErasureRequests", "Only the keyed hash stays"),
            AfterRestore = new("Later erasures are repeated") { Handler = "ErasureRestorer" },
        };

    static TableDeclaration ErasureSteps =>
        new("control.erasure_steps", TableKind.State, "An erasure's progress and counts in each store");

    static TableDeclaration ErasureExpiries =>
        new("control.erasure_expiries", TableKind.State, "When the copies in Kafka and RabbitMQ expire");

    static TableDeclaration ErasingStores =>
        new("control.erasing_stores", TableKind.State, "The stores that an erasure must cover")
        {
            InUseFilter = null,
            // A store must not look absent just because it was last seen before the backup.
            AfterRestore = new("Marked as seen", "UPDATE {table} SET seen_at = clock_timestamp()"),
        };

    static TableDeclaration Tombstones =>
        new("control.tombstones", TableKind.Decision, "Erased users, whose earlier events are dropped")
        {
            PersonalData = ["user_hash"],
            Erasure = ErasureRule.Keep("the keyed hash blocks copies of erased events"),
            Retention = RetentionRule.By("TombstoneRetention", "Until no copy can arrive"),
        };

    static TableDeclaration TombstoneState =>
        new("control.tombstone_state", TableKind.State, "The key of the hashes, and the version of the tombstones")
        {
            InUseFilter = null,
            // Running processes may know versions from after the backup.
            AfterRestore = new("The version is advanced", Redaction.Tombstones.IncrementVersion),
        };

    static TableDeclaration RedactedEvents =>
        new("control.redacted_events", TableKind.State, "The ids of events whose assignee was erased")
        {
            Erasure = ErasureRule.By("RevisionEraser", "Deleted with the event"),
        };
}
