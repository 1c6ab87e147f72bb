using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration NamedEventRows =>
        new("revision.named_events", TableKind.Derived, "The name and fields of each custom event and interaction")
        {
            Users = ["user_id"],
            PersonalData = ["name", "numbers", "texts", "session_id"],
            Erasure = ErasureRule.InCode("Deleted") with
            {
                Range = "received_at <= $3 AND occurred_at >= $4 AND occurred_at < $5",
            },
            Replay = ReplayRule.Rebuild,
            // Raw events are dropped by whole weeks, which may be held back.
            Retention = new(
                "`Retention:Rows`",
                $$"""
                DELETE FROM {table} WHERE (logged_at, "offset", log_id) IN (SELECT logged_at, "offset", log_id FROM {table}
                    WHERE logged_at < $1 AND logged_at < (
                        SELECT rows_from FROM control.retention WHERE revision = split_part('{table}', '.', 1))
                    ORDER BY logged_at LIMIT {{RetentionRule.StepRows}})
                """
            ),
        };

    static TableDeclaration NamedEventsGap =>
        new("revision.named_events_gap", TableKind.State, "Until when `named_events` lacks interactions")
        {
            Replay = ReplayRule.Rebuild,
        };

    static TableDeclaration ReadableInteractions =>
        new(
            "control.readable_interactions",
            TableKind.Decision,
            "The tenants whose interactions' texts can be queried"
        );

    static TableDeclaration ReadableCustomEvents =>
        new(
            "control.readable_custom_events",
            TableKind.Decision,
            "The tenants whose readers can list single custom events"
        );
}
