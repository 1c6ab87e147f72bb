namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration LabelSources =>
        new("control.label_sources", TableKind.Decision, "The sources whose importers produce labels");
}
