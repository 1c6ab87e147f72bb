using System.Diagnostics;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Pipeline.Hosting.Kafka;

/// <summary>A record's offset and timestamp.</summary>
readonly record struct TimedOffset(long Offset, DateTime Timestamp);

/// <summary>
/// Workarounds for the embedded broker, which is librdkafka's mock cluster. It has no topic settings, and it answers
/// every ListOffsets request by timestamp with "no such record" instead of an error.
/// </summary>
static class MockCluster
{
    /// <summary>
    /// The limit of librdkafka's mock cluster (<c>max_size</c> in <c>rdkafka_mock.c</c>). The cluster also has a limit
    /// of 100,000 record batches, but a batch takes at least 61 bytes, so the size limit is always reached first.
    /// </summary>
    public const long PartitionBytesMax = 5 * 1024 * 1024;

    const string ClusterIdPrefix = "mockCluster";

    static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(30);

    /// <exception cref="KafkaException">The broker does not respond.</exception>
    public static async Task<bool> IsEmbeddedBrokerAsync(this IAdminClient admin, TimeSpan timeout)
    {
        var cluster = await admin.DescribeClusterAsync(new DescribeClusterOptions { RequestTimeout = timeout });
        return cluster.ClusterId?.StartsWith(ClusterIdPrefix, StringComparison.Ordinal) == true;
    }

    /// <summary>
    /// Reads each partition from the given offset to its first record with a timestamp of at least
    /// <paramref name="from"/>. This is affordable because the embedded broker keeps only 5 MiB per partition.
    /// </summary>
    /// <returns>One result for each partition that has such a record.</returns>
    /// <exception cref="KafkaException">The partitions could not be read in time.</exception>
    public static Task<List<TimedOffset>> ScanAsync(
        ClientConfig client,
        IReadOnlyList<TopicPartitionOffset> starts,
        DateTimeOffset from
    ) => DedicatedThread.RunAsync(() => Scan(client, starts, from.ToUnixTimeMilliseconds()));

    static List<TimedOffset> Scan(ClientConfig client, IReadOnlyList<TopicPartitionOffset> starts, long fromMs)
    {
        var config = new ConsumerConfig(client.ToDictionary())
        {
            // The client requires a group id, but this consumer neither joins the group nor commits.
            GroupId = "pipeline.timestamp-scan",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            FetchWaitMaxMs = 10,
        };
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(config).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(starts);

        var pending = starts.Select(s => s.TopicPartition).ToHashSet();
        var found = new List<TimedOffset>();
        var started = Stopwatch.GetTimestamp();
        while (pending.Count > 0)
        {
            var remaining = ScanTimeout - Stopwatch.GetElapsedTime(started);
            if (remaining <= TimeSpan.Zero || consumer.Consume(remaining) is not { } record)
                throw new KafkaException(
                    new Error(ErrorCode.Local_TimedOut, $"Timed out reading {pending.First()} to find a timestamp.")
                );
            if (record.IsPartitionEOF)
                pending.Remove(record.TopicPartition);
            else if (record.Message.Timestamp.UnixTimestampMs >= fromMs && pending.Remove(record.TopicPartition))
                found.Add(
                    new TimedOffset(
                        record.Offset.Value,
                        RecordTime.FromUnixMs(record.Message.Timestamp.UnixTimestampMs)
                    )
                );
        }
        return found;
    }
}
