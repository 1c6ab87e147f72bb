namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration Undos =>
        new("control.undos", TableKind.Decision, "Requests to take back imported events")
        {
            PersonalData = ["user_ids"],
            Erasure = ErasureRule.By("UndoRunner", "The ids are removed when the undo ends"),
        };

    static TableDeclaration UndoneEvents =>
        new("control.undone_events", TableKind.Decision, "Events that were taken back, whose old copies are dropped");
}
