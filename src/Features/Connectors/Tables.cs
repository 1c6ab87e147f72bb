using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features;

static partial class FeatureTables
{
    static TableDeclaration Connectors =>
        new("control.connectors", TableKind.Decision, "Connectors, with their encrypted tokens and cursors");
}
