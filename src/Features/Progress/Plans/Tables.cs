using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features;

static partial class FeatureTables
{
    static TableDeclaration Plans =>
        new("control.plans", TableKind.Decision, "Each project's number of tasks or objects, and its due date");

    static TableDeclaration FinishForecasts =>
        new("control.finish_forecasts", TableKind.Derived, "Each project's latest forecast, for Grafana")
        {
            IsBackedUp = false,
            InUseFilter = null,
        };
}
