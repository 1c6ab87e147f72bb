using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features;

static partial class FeatureTables
{
    static TableDeclaration Calendars =>
        new("control.calendars", TableKind.Decision, "Each team's time zone, working weekdays and days off");
}
