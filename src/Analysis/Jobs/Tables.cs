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
            // Jobs that were submitted after the request can read the events until those are deleted.
            Erasure = ErasureRule.Delete with
            {
                Range = ErasureRule.AnyTime,
                CountedAs = "analyses",
                ReportsZero = true,
                Order = 20,
            },
            Retention = RetentionRule.InCode("`Analysis:TasksFor`"),
        };
}
