using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations;

static partial class OperationsTables
{
    static TableDeclaration Instances =>
        new("control.instances", TableKind.State, "The latest heartbeat of each processor")
        {
            IsBackedUp = false,
            InUseFilter = null,
            Retention = RetentionRule.InCode("1 hour"),
        };
}
