using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Analysis;

static partial class AnalysisTables
{
    static TableDeclaration ScheduledRuns =>
        new("control.scheduled_runs", TableKind.State, "The analysis jobs that schedules created")
        {
            Users = ["user_id"],
            PersonalData = ["group_value", "group_label"],
            // Delete the jobs here too, because their results (daily series) don't identify the user.
            Erasure = new(
                "Deleted with their jobs, as are all runs of groups",
                """
                WITH jobs AS (DELETE FROM control.tasks WHERE (tenant, request_id) IN (
                    SELECT tenant, request_id FROM {table} WHERE {rows} OR tenant = $1 AND group_value IS NOT NULL))
                DELETE FROM {table} WHERE {rows} OR tenant = $1 AND group_value IS NOT NULL
                """
            )
            {
                Range = ErasureRule.AnyTime,
                CountedAs = "scheduled_runs",
                ReportsZero = true,
                Order = 30,
            },
            Retention = RetentionRule.InCode("`Analysis:TasksFor`"),
        };
}
