namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration Retention =>
        new("control.retention", TableKind.State, "What retention has removed from each revision")
        {
            InUseFilter = null,
            RevisionColumn = "revision",
        };
}
