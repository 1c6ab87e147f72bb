using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration EventBlockRows =>
        new("revision.event_blocks", TableKind.Derived, "Blocks of events for queries, with their rare fields")
        {
            PersonalData = ["name", "rare"],
            Erasure = ErasureRule.InCode("The person's events and id are removed"),
            Replay = ReplayRule.Rebuild,
            // Raw events are dropped by whole weeks, which may be held back.
            Retention = new(
                "`Retention:Rows`",
                $$"""
                DELETE FROM {table} WHERE id IN (SELECT id FROM {table}
                    WHERE week + interval '168 hours' <= least($1, coalesce(
                        (SELECT rows_from FROM control.retention WHERE revision = split_part('{table}', '.', 1)), '-infinity'))
                    LIMIT {{ExpiredBlocksPerStep}})
                """
            )
            {
                StepRows = ExpiredBlocksPerStep,
            },
        };

    const int ExpiredBlocksPerStep = 500;

    static TableDeclaration EventColumns =>
        new("revision.event_columns", TableKind.Derived, "The frequent fields of each block, as arrays")
        {
            PersonalData = ["numbers", "texts"],
            Erasure = ErasureRule.InCode("The person's events and id are removed"),
            Replay = ReplayRule.Rebuild,
            Retention = RetentionRule.InCode("With their block"),
        };

    static TableDeclaration UnbuiltEvents =>
        new("revision.unbuilt_events", TableKind.State, "The events from before an upgrade that are in no block yet")
        {
            Replay = ReplayRule.Rebuild,
        };

    static TableDeclaration ReadableTexts =>
        new("control.readable_texts", TableKind.Decision, "The further texts of work events that a tenant can query");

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
