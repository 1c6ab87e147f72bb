using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration Offsets =>
        new("revision.offsets", TableKind.State, "The next offset and the owner of each partition")
        {
            InUseFilter = null,
            // Running processes may hold epochs newer than the backup's, so jump to the Unix time, which is higher.
            AfterRestore = new(
                "Owners are fenced out",
                """
                UPDATE {table} SET epoch = greatest(epoch + 1, extract(epoch FROM clock_timestamp())::bigint),
                    owner = NULL, backend_pid = NULL, backend_start = NULL, trying = NULL, trying_before = NULL,
                    tries = 0
                """
            ),
            Replay = ReplayRule.Rebuild,
        };

    static TableDeclaration LogIds =>
        new("control.log_ids", TableKind.State, "The number that every revision gives a partition")
        {
            InUseFilter = null,
        };

    static TableDeclaration Acceptances =>
        new("control.acceptances", TableKind.Decision, "Permissions to continue a stopped partition")
        {
            // Acceptances refer to Kafka offsets that no longer apply after a restore.
            IsBackedUp = false,
        };

    static TableDeclaration GroupOffsets =>
        new("control.places", TableKind.State, "Copies of consumer groups' offsets, in case Kafka expires them")
        {
            InUseFilter = null,
        };

    static TableDeclaration PartitionHeads =>
        new("control.partition_heads", TableKind.State, "How far any consumer has read each Kafka partition")
        {
            InUseFilter = null,
        };

    static TableDeclaration RecordChecksums =>
        new("control.record_checksums", TableKind.State, "Checksums of the records that were read, to detect a loss")
        {
            InUseFilter = null,
            Retention = RetentionRule.InCode("14 days"),
        };

    static TableDeclaration KnownTopics =>
        new("control.known_topics", TableKind.State, "How many partitions each event topic had when it was first read")
        {
            InUseFilter = null,
        };

    static TableDeclaration PartitionBounds =>
        new("control.partition_bounds", TableKind.State, "Where Ingest wrote to a partition, and where reading started")
        {
            InUseFilter = null,
        };

    static TableDeclaration Incidents =>
        new("control.incidents", TableKind.Decision, "Records that Kafka lost, and who acknowledged the loss")
        {
            PersonalData = ["acknowledged_by"],
            Erasure = ErasureRule.Keep("it names only operators"),
        };
}
