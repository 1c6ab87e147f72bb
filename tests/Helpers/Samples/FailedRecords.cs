using Pipeline.Contracts.Events;
using Pipeline.Processors.Retries;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Helpers.Samples;

static class FailedRecords
{
    public static readonly DateTimeOffset At = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    public static FailedRecord Record(
        long offset = 7,
        string consumer = "failing",
        string kind = FailureCause.Transient
    ) =>
        new()
        {
            Source = new ConsumerPartition(consumer, "some.topic", "AAAAAAAAAAAAAAAAAAAAAQ", 3),
            Offset = offset,
            Tenant = "default",
            Key = "key"u8.ToArray(),
            Value = [0, 0xFF, 1, 2],
            Headers = [new("ingest", "1;2"u8.ToArray()), new("ingest", null), new("empty", [])],
            AppendedAt = At,
            Cause = new FailureCause("processing", kind, FaultReason.ProcessorFailed, "it failed", "failing:it"),
            FirstFailedAt = At.AddSeconds(1),
            LastFailedAt = At.AddSeconds(2),
        };
}
