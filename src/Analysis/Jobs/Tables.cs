using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Analysis;

static partial class AnalysisTables
{
    static TableDeclaration AnalysisJobs =>
        new("control.tasks", TableKind.Derived, "Analysis jobs and their results")
        {
            Users =
            [
                new("metadata", "metadata ->> 'user_id'", "metadata ->> 'user_id' = $2"),
                new(
                    "metadata",
                    "jsonb_path_query(metadata::jsonb, '$.users[*]') #>> '{}'",
                    "(metadata::jsonb -> 'users') ? $2"
                ),
            ],
            PersonalData = ["result"],
            // Delete jobs of any age, because a job submitted during the erasure can still read the user's events.
            Erasure = new(
                "Deleted, as are all that group or filter named events or read their values",
                """
                DELETE FROM {table} WHERE {rows} OR tenant = $1 AND (metadata::jsonb #>> '{event,metric}' = 'values'
                    OR (metadata::jsonb -> 'event') ?| ARRAY['filter', 'group_by', 'share'])
                """
            )
            {
                Range = ErasureRule.AnyTime,
                CountedAs = "analyses",
                ReportsZero = true,
                Order = 20,
            },
            Retention = RetentionRule.InCode("`Analysis:TasksFor`"),
        };
}
