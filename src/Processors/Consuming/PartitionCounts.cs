namespace Pipeline.Processors.Consuming;

/// <summary>The counts of a partition's unusual outcomes since it was assigned. <c>/health</c> shows them.</summary>
/// <param name="DeadLetters">Records that became dead letters.</param>
/// <param name="Duplicates">Records that were already stored, for example after a client retry or a redelivery.</param>
/// <param name="HandedOver">Records that were published to RabbitMQ to be processed later.</param>
/// <param name="HalvedWrites">Writes that were split in half because the database rejected them.</param>
/// <param name="LostOffsets">Offsets that Kafka deleted before this consumer read them.</param>
/// <param name="UntrustedHeaders">Records whose <c>ingest</c> header was ignored as untrusted.</param>
/// <remarks>Only the worker replaces this immutable value, so other threads never see a partial update.</remarks>
sealed record PartitionCounts(
    long DeadLetters = 0,
    long Duplicates = 0,
    long HandedOver = 0,
    long HalvedWrites = 0,
    long LostOffsets = 0,
    long UntrustedHeaders = 0
)
{
    public static readonly PartitionCounts None = new();

    public static PartitionCounts operator +(PartitionCounts a, PartitionCounts b) =>
        new(
            a.DeadLetters + b.DeadLetters,
            a.Duplicates + b.Duplicates,
            a.HandedOver + b.HandedOver,
            a.HalvedWrites + b.HalvedWrites,
            a.LostOffsets + b.LostOffsets,
            a.UntrustedHeaders + b.UntrustedHeaders
        );
}
