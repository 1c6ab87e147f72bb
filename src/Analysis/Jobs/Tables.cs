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
                "Deleted, as are all that group or filter events by a field or read their values",
                """
                DELETE FROM {table} WHERE {rows} OR tenant = $1 AND (metadata::jsonb #>> '{event,metric}' = 'values'
                    OR EXISTS (SELECT FROM unnest(ARRAY['filter', 'group_by', 'share']) AS field, jsonb_path_query(
                        metadata::jsonb #> ARRAY['event', field], '$[*]') AS item, jsonb_path_query(item,
                        CASE jsonb_typeof(item) WHEN 'object' THEN '$.keyvalue().key' ELSE '$' END::jsonpath) AS key
                        WHERE key #>> '{}' !~ '^(event_type|tool|project_id)($|!?=)'))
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
