using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Processors.Consuming.Cluster;

/// <summary>Finds offsets by timestamp, on Kafka and on the embedded broker.</summary>
sealed class TimestampLookup(SharedClient<IAdminClient> admin, KafkaOptions kafka)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <returns>The first record with a timestamp of at least <paramref name="from"/>, or null if there is none.</returns>
    /// <exception cref="KafkaException">The broker does not respond.</exception>
    public async Task<TimedOffset?> FindAsync(TopicPartition partition, DateTime from)
    {
        var time = new DateTimeOffset(from);
        var response = await admin.Use(client =>
            client.ListOffsetsAsync(
                [
                    new TopicPartitionOffsetSpec
                    {
                        TopicPartition = partition,
                        OffsetSpec = OffsetSpec.ForTimestamp(time.ToUnixTimeMilliseconds()),
                    },
                ],
                new ListOffsetsOptions { RequestTimeout = Timeout }
            )
        );
        var result = response.ResultInfos[0];
        if (result.TopicPartitionOffsetError.Offset.Value is >= 0 and var offset)
            return new TimedOffset(offset, RecordTime.FromUnixMs(result.Timestamp));
        if (!await admin.Use(client => client.IsEmbeddedBrokerAsync(Timeout)))
            return null;
        // Offset.Beginning would delay the first fetch. If offset 0 is gone, the scan starts at the earliest one.
        var scanned = await MockCluster.ScanAsync(kafka.CreateAdminConfig(), [new(partition, 0)], time);
        return scanned is [var first] ? first : null;
    }
}
