namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration Connectors =>
        new("control.connectors", TableKind.Decision, "Connectors, with their encrypted tokens and cursors");
}
