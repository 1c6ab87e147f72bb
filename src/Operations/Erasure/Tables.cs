using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations;

static partial class OperationsTables
{
    static TableDeclaration Erasures =>
        new("control.erasures", TableKind.Decision, "Erasure requests")
        {
            PersonalData = ["user_id", "also", "user_hash"],
            Erasure = ErasureRule.InCode("Only the keyed hash stays"),
            AfterRestore = new("Later erasures are repeated"),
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
}
