using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations;

static partial class OperationsTables
{
    static TableDeclaration RecentRejections =>
        new("control.recent_rejections", TableKind.State, "Counts of recently rejected events, by reason and field")
        {
            IsBackedUp = false,
            InUseFilter = null,
            Retention = RetentionRule.InCode("15 minutes, or until the next rejection"),
        };
}
