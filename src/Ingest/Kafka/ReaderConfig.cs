using Confluent.Kafka;

namespace Pipeline.Ingest.Kafka;

/// <summary>Configures a short-lived consumer that reads assigned partitions.</summary>
static class ReaderConfig
{
    public static ConsumerConfig Create(KafkaOptions options, AutoOffsetReset reset) =>
        new(options.CreateAdminConfig().ToDictionary())
        {
            // The client requires a group id, but this consumer neither joins the group nor commits.
            GroupId = "pipeline.trail",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            AutoOffsetReset = reset,
            FetchWaitMaxMs = 10,
        };
}
