using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations;

static partial class OperationsTables
{
    static TableDeclaration Snapshots =>
        new("control.snapshots", TableKind.State, "What each process measured about itself")
        {
            IsBackedUp = false,
            InUseFilter = null,
            Retention = RetentionRule.InCode("`Advisor:KeepFor`"),
        };

    static TableDeclaration TuningSteps =>
        new("control.tuning_steps", TableKind.State, "The changes that the auto-tuner tried")
        {
            IsBackedUp = false,
            InUseFilter = null,
            Retention = RetentionRule.InCode("`Advisor:KeepFor`"),
        };

    static TableDeclaration Baseline =>
        new("control.baseline", TableKind.Decision, "The costs that an operator saved for comparison")
        {
            InUseFilter = null,
        };
}
