namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration Plans =>
        new("control.plans", TableKind.Decision, "Each project's number of tasks and due date");
}
