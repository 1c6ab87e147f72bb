namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration Calendars =>
        new("control.calendars", TableKind.Decision, "Each team's time zone, working weekdays and days off");
}
