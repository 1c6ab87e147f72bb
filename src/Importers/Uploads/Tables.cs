namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration Imports => new("control.imports", TableKind.Fact, "Uploaded files and manual entries");

    static TableDeclaration ImportEvents =>
        new("control.import_events", TableKind.Fact, "The ids of the events that each upload contains");

    static TableDeclaration UncountedWork =>
        new("control.uncounted_work", TableKind.Fact, "Rejected rows and uncounted hours of uploads")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.Delete,
        };
}
