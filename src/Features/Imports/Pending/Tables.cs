using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features;

static partial class FeatureTables
{
    static TableDeclaration WaitingBatches
    {
        get
        {
            const string Body = "convert_from(body, 'UTF8')::jsonb",
                Elements = $"jsonb_array_elements({Body} -> 'events') e",
                InRange = "(e ->> 'timestamp')::timestamptz >= $4 AND (e ->> 'timestamp')::timestamptz < $5",
                ByUser = $"e ->> 'user_id' = $2 AND {InRange}",
                AssignedToUser = $"e -> 'data' ->> 'assignee' = $2 AND {InRange}";
            const string RemoveUser = $"""
                body = convert_to(jsonb_set({Body}, ARRAY['events'], coalesce(
                    (SELECT jsonb_agg(CASE WHEN {AssignedToUser} THEN e #- ARRAY['data', 'assignee'] ELSE e END)
                    FROM {Elements} WHERE NOT ({ByUser})), '[]'))::text, 'UTF8')
                """;
            static UserColumn InEvents(string path, string matches) =>
                new(
                    "body",
                    $"jsonb_path_query({Body}, '$.events[*].{path}') #>> '{{}}'",
                    $"EXISTS (SELECT FROM {Elements} WHERE {matches})"
                );

            return new("control.waiting_batches", TableKind.Fact, "Imported batches that wait until Kafka is available")
            {
                Users = [InEvents("user_id", ByUser), InEvents("data.assignee", AssignedToUser)],
                Erasure = ErasureRule.Update("Events and assignees are removed", RemoveUser) with
                {
                    Range = "received_at <= $3",
                    CountedAs = "waiting_batches",
                    Order = 50,
                },
                Retention = RetentionRule.InCode("Until published"),
            };
        }
    }
}
