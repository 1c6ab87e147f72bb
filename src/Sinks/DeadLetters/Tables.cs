using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration DeadLetters =>
        new("control.dead_letters", TableKind.Fact, "Dead letters of all consumers but `events-postgres`")
        {
            PersonalData = ["key", "value", "header_values", "message"],
            NotPersonal = ["sealed_by"],
            Erasure = ErasureRule.InCode("Deleted, or the assignee is removed"),
        };

    static TableDeclaration EventDeadLetters =>
        DeadLetters with
        {
            FullName = "revision.dead_letters",
            Purpose = "Dead letters of `events-postgres`",
            Replay = ReplayRule.InCode("Earlier conflicts are copied"),
        };

    static TableDeclaration Floods =>
        new("control.floods", TableKind.State, "Tenants that exceeded their quota of dead letters");
}
