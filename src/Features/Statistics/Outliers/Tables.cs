using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features;

static partial class FeatureTables
{
    static TableDeclaration SettledOutliers =>
        new("control.settled_outliers", TableKind.Decision, "Long durations that were dismissed or entered by hand")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.Delete with { Range = "occurred_at >= $4 AND occurred_at < $5" },
        };
}
