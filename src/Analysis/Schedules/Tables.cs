using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Analysis;

static partial class AnalysisTables
{
    static TableDeclaration ScheduledRuns =>
        new("control.scheduled_runs", TableKind.State, "The analysis jobs that schedules created")
        {
            Users = ["user_id"],
            // Delete the jobs here too, because their results (daily series) don't identify the user.
            Erasure = new(
                "Deleted with their jobs",
                """
                WITH jobs AS (DELETE FROM control.tasks
                    WHERE (tenant, request_id) IN (SELECT tenant, request_id FROM {table} WHERE {rows}))
                DELETE FROM {table} WHERE {rows}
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
