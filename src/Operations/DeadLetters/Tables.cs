using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations;

static partial class OperationsTables
{
    static TableDeclaration Redrives =>
        new("control.redrives", TableKind.State, "The positions of redriven records in the events topic")
        {
            Retention = RetentionRule.InCode("Until the first redrive after the record is processed"),
        };
}
