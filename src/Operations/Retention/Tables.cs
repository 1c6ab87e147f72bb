using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations;

static partial class OperationsTables
{
    static TableDeclaration Retention =>
        new("control.retention", TableKind.State, "What retention has removed from each revision")
        {
            InUseFilter = null,
            RevisionColumn = "revision",
        };
}
