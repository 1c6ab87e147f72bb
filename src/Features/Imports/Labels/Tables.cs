using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features;

static partial class FeatureTables
{
    static TableDeclaration LabelSources =>
        new("control.label_sources", TableKind.Decision, "The sources whose importers produce labels");
}
