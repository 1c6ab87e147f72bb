using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration IngestCounts =>
        new("control.ingest_counts", TableKind.Fact, "Counts of what Ingest rejected and clients dropped");

    static TableDeclaration CountedDrops =>
        new("control.counted_drops", TableKind.State, "The batches whose dropped events are already counted")
        {
            Retention = RetentionRule.InCode("30 days"),
        };
}
