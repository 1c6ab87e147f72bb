using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Ingest.Backlog;

/// <summary>Queries the brokers for the offsets of a topic's partitions.</summary>
static class TopicQuestions
{
    /// <summary>The default name of the consumer group of events-postgres.</summary>
    const string StoringGroup = "pipeline.events-postgres";

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns the start and end offset of each partition whose leader responds.</summary>
    /// <exception cref="KafkaException">No broker responds.</exception>
    public static async Task<Dictionary<int, HeldOffsets>> HeldAsync(
        SharedClient<IAdminClient> admin,
        string topic,
        int partitions
    )
    {
        var every = Enumerable.Range(0, partitions).ToList();
        // Read the start offsets first, so that a change between the two requests can only overstate a range.
        var starts = await AskAsync(admin, topic, every, OffsetSpec.Earliest());
        var ends = await AskAsync(admin, topic, every, OffsetSpec.Latest());
        return starts.Keys.Intersect(ends.Keys).ToDictionary(p => p, p => new HeldOffsets(starts[p], ends[p]));
    }

    /// <summary>
    /// Creates a consumer that reads the committed offsets of events-postgres without joining its group. An admin
    /// client would crash the process if the group's coordinator has just moved, as in a new cluster (librdkafka 2.16,
    /// confluent-kafka-javascript issue 374).
    /// </summary>
    public static IConsumer<Ignore, Ignore> GroupReader(ClientConfig client) =>
        new ConsumerBuilder<Ignore, Ignore>(
            new ConsumerConfig(client) { GroupId = StoringGroup, EnableAutoCommit = false }
        )
            .SetLogHandler((_, _) => { })
            .Build();

    /// <summary>
    /// Returns the offsets that events-postgres has committed to Kafka. They are committed after the PostgreSQL
    /// transaction, so they are never ahead of the stored offsets.
    /// </summary>
    /// <exception cref="KafkaException">The broker doesn't respond, or denies access to the group.</exception>
    public static Dictionary<int, long> Committed(IConsumer<Ignore, Ignore> group, string topic, int partitions) =>
        group
            .Committed(Enumerable.Range(0, partitions).Select(p => new TopicPartition(topic, p)), Timeout)
            .Where(p => p.Offset.Value >= 0)
            .ToDictionary(p => p.Partition.Value, p => p.Offset.Value);

    /// <summary>Returns the timestamp of the oldest of the given records, rounded down to the second.</summary>
    /// <param name="unread">The offset of each record, by partition.</param>
    public static async Task<DateTimeOffset> OldestAsync(
        SharedClient<IAdminClient> admin,
        string topic,
        Dictionary<int, long> unread,
        DateTimeOffset now
    )
    {
        // The broker can look up an offset by time but not a time by offset, so use a binary search.
        var (before, after) = (0L, now.ToUnixTimeSeconds() + 1);
        while (after - before > 1)
        {
            var middle = before + ((after - before) / 2);
            var first = await AskAsync(admin, topic, unread.Keys, OffsetSpec.ForTimestamp(middle * 1000));
            // A negative offset means that the partition has no record at or after that time.
            if (first.All(f => f.Value >= 0 && f.Value <= unread[f.Key]))
                before = middle;
            else
                after = middle;
        }
        return DateTimeOffset.FromUnixTimeSeconds(before);
    }

    public static async Task<Dictionary<int, long>> AskAsync(
        SharedClient<IAdminClient> admin,
        string topic,
        IEnumerable<int> partitions,
        OffsetSpec offset,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted
    )
    {
        var asked = partitions.Select(p => new TopicPartitionOffsetSpec
        {
            TopicPartition = new(topic, p),
            OffsetSpec = offset,
        });
        List<ListOffsetsResultInfo> answers;
        try
        {
            answers = (
                await admin.Use(client =>
                    client.ListOffsetsAsync(
                        asked,
                        new ListOffsetsOptions { RequestTimeout = Timeout, IsolationLevel = isolation }
                    )
                )
            ).ResultInfos;
        }
        catch (ListOffsetsException e)
            when (e.Result.ResultInfos.Exists(r => !r.TopicPartitionOffsetError.Error.IsError))
        {
            answers = e.Result.ResultInfos;
        }
        return answers
            .Select(a => a.TopicPartitionOffsetError)
            .Where(a => !a.Error.IsError)
            .ToDictionary(a => a.Partition.Value, a => a.Offset.Value);
    }
}
