using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration Undos =>
        new("control.undos", TableKind.Decision, "Requests to take back imported events")
        {
            PersonalData = ["user_ids"],
            Erasure = ErasureRule.InCode("The ids are removed when the undo ends"),
            AfterRestore = new("Later undos are added"),
        };

    static TableDeclaration UndoneEvents =>
        new("control.undone_events", TableKind.Decision, "Events that were taken back, whose old copies are dropped")
        {
            AfterRestore = new("Later ones are added, and their events are removed"),
        };
}
