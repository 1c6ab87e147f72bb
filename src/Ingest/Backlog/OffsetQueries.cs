using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Ingest.Backlog;

/// <summary>Queries the brokers for the offsets of a topic's partitions.</summary>
static class OffsetQueries
{
    /// <summary>The default name of the consumer group of events-postgres.</summary>
    const string EventsPostgresGroup = "pipeline.events-postgres";

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns the start and end offset of each partition whose leader responds.</summary>
    /// <exception cref="KafkaException">No broker responds.</exception>
    public static async Task<Dictionary<int, OffsetRange>> GetOffsetRangesAsync(
        SharedClient<IAdminClient> admin,
        string topic,
        int partitions
    )
    {
        var partitionIds = Enumerable.Range(0, partitions).ToList();
        // Read the start offsets first, so that a change between the two requests can only overstate a range.
        var starts = await ListOffsetsAsync(admin, topic, partitionIds, OffsetSpec.Earliest());
        var ends = await ListOffsetsAsync(admin, topic, partitionIds, OffsetSpec.Latest());
        return starts.Keys.Intersect(ends.Keys).ToDictionary(p => p, p => new OffsetRange(starts[p], ends[p]));
    }

    /// <summary>
    /// Creates a consumer that reads the committed offsets of events-postgres without joining its group. An admin
    /// client isn't used, because it crashes the process if the group's coordinator has just moved, as in a new cluster
    /// (librdkafka 2.16, confluent-kafka-javascript issue 374).
    /// </summary>
    public static IConsumer<Ignore, Ignore> CreateGroupReader(ClientConfig client) =>
        new ConsumerBuilder<Ignore, Ignore>(
            new ConsumerConfig(client) { GroupId = EventsPostgresGroup, EnableAutoCommit = false }
        )
            .SetLogHandler((_, _) => { })
            .Build();

    /// <summary>
    /// Returns the offsets that events-postgres has committed to Kafka. They are committed after the PostgreSQL
    /// transaction, so they are never ahead of the stored offsets.
    /// </summary>
    /// <exception cref="KafkaException">The broker doesn't respond, or denies access to the group.</exception>
    public static Dictionary<int, long> GetCommittedOffsets(
        IConsumer<Ignore, Ignore> consumer,
        string topic,
        int partitions
    ) =>
        consumer
            .Committed(Enumerable.Range(0, partitions).Select(p => new TopicPartition(topic, p)), Timeout)
            .Where(p => p.Offset.Value >= 0)
            .ToDictionary(p => p.Partition.Value, p => p.Offset.Value);

    /// <summary>Returns the timestamp of the oldest of the given records, rounded down to the second.</summary>
    /// <param name="offsets">The offset of each record, by partition.</param>
    public static async Task<DateTimeOffset> GetOldestTimestampAsync(
        SharedClient<IAdminClient> admin,
        string topic,
        Dictionary<int, long> offsets,
        DateTimeOffset now
    )
    {
        // The broker can look up an offset by time but not a time by offset, so use a binary search.
        var (low, high) = (0L, now.ToUnixTimeSeconds() + 1);
        while (high - low > 1)
        {
            var middle = low + ((high - low) / 2);
            var first = await ListOffsetsAsync(admin, topic, offsets.Keys, OffsetSpec.ForTimestamp(middle * 1000));
            // A negative offset means that the partition has no record at or after that time.
            if (first.All(f => f.Value >= 0 && f.Value <= offsets[f.Key]))
                low = middle;
            else
                high = middle;
        }
        return DateTimeOffset.FromUnixTimeSeconds(low);
    }

    public static async Task<Dictionary<int, long>> ListOffsetsAsync(
        SharedClient<IAdminClient> admin,
        string topic,
        IEnumerable<int> partitions,
        OffsetSpec offset,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted
    )
    {
        var specs = partitions.Select(p => new TopicPartitionOffsetSpec
        {
            TopicPartition = new(topic, p),
            OffsetSpec = offset,
        });
        List<ListOffsetsResultInfo> results;
        try
        {
            results = (
                await admin.Use(client =>
                    client.ListOffsetsAsync(
                        specs,
                        new ListOffsetsOptions { RequestTimeout = Timeout, IsolationLevel = isolation }
                    )
                )
            ).ResultInfos;
        }
        catch (ListOffsetsException e)
            when (e.Result.ResultInfos.Exists(r => !r.TopicPartitionOffsetError.Error.IsError))
        {
            results = e.Result.ResultInfos;
        }
        return results
            .Select(result => result.TopicPartitionOffsetError)
            .Where(result => !result.Error.IsError)
            .ToDictionary(result => result.Partition.Value, result => result.Offset.Value);
    }
}
