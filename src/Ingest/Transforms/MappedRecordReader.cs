using Confluent.Kafka;
using Pipeline.Analysis.Transforms;
using Pipeline.Features.Transforms;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Kafka;

namespace Pipeline.Ingest.Transforms;

/// <summary>A record for a transform, from Kafka, a dead letter or a file.</summary>
sealed record ForeignRecord(
    MappedRecord Position,
    byte[]? Key,
    byte[] Value,
    IReadOnlyList<KeyValuePair<string, byte[]?>> Headers
)
{
    public TransformInput ToInput(DateTimeOffset now) =>
        new(
            EventMapper.Unframe(Value),
            TransformInput.EncodeMeta(Key, Headers, EventMapper.GetTime(Position.TimeMs, now))
        );
}

/// <summary>Reads a few records of any topic, with a short-lived consumer. It leaves out those without a value.</summary>
sealed class MappedRecordReader(KafkaOptions kafka, SharedClient<IAdminClient> admin, TimeProvider clock)
{
    const int BytesMax = 32 << 20;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <returns>The newest records, oldest first.</returns>
    /// <exception cref="KafkaException">The topic can't be read.</exception>
    public async Task<List<ForeignRecord>> ReadLatestAsync(string topic, int count)
    {
        var (id, ranges) = await DescribeAsync(topic);
        // A transaction's marker also takes an offset.
        var tails = ranges.Select(r =>
            (r.Key, r.Value with { Start = Math.Max(r.Value.Start, r.Value.End - (2 * count)) })
        );
        var latest = new PriorityQueue<ForeignRecord, (long, long)>();
        var bytes = 0;
        await ReadAsync(topic, id, tails, record =>
        {
            latest.Enqueue(record, (record.Position.TimeMs, record.Position.Offset));
            for (bytes += record.Value.Length; latest.Count > count || bytes > BytesMax; )
                bytes -= latest.Dequeue().Value.Length;
        });
        return [.. latest.UnorderedItems.OrderBy(r => r.Priority).Select(r => r.Element)];
    }

    /// <returns>The records at these positions that Kafka still has.</returns>
    /// <exception cref="KafkaException">The topic can't be read.</exception>
    public async Task<List<ForeignRecord>> ReadAsync(string topic, IReadOnlyList<MappedRecord> positions)
    {
        var (id, ranges) = await DescribeAsync(topic);
        var kept = positions
            .Where(p =>
                Sinks.Offsets.PartitionHistory.GetKafkaId(p.TopicId) == id
                && ranges.TryGetValue(p.Partition, out var range)
                && p.Offset >= range.Start
                && p.Offset < range.End
            )
            .ToDictionary(p => (p.Partition, p.Offset));
        List<ForeignRecord> records = [];
        await ReadAsync(
            topic,
            id,
            kept.Keys.Select(p => (p.Partition, new OffsetRange(p.Offset, p.Offset + 1))),
            record => records.Add(record with { Position = kept[(record.Position.Partition, record.Position.Offset)] })
        );
        return records;
    }

    async Task<(string Id, Dictionary<int, OffsetRange> Ranges)> DescribeAsync(string name)
    {
        using var topic = new TopicInspector(kafka, clock, admin) { Topic = name };
        var (id, partitions) = await topic.DescribeAsync();
        return (id, await topic.GetOffsetRangesAsync(partitions));
    }

    Task<int> ReadAsync(
        string topic,
        string topicId,
        IEnumerable<(int Partition, OffsetRange Range)> ranges,
        Action<ForeignRecord> add
    ) =>
        DedicatedThread.RunAsync(() =>
        {
            using var consumer = new ConsumerBuilder<byte[], byte[]>(
                ReaderConfig.Create(kafka, AutoOffsetReset.Earliest)
            )
                .SetLogHandler((_, _) => { })
                .Build();
            var (count, next) = (0, default(TopicPartitionOffset));
            foreach (
                var (partition, range) in ranges
                    .Where(r => r.Range.Start < r.Range.End)
                    .OrderBy(r => (r.Partition, r.Range.Start))
            )
            {
                // Reading on is faster than a new fetch.
                if (next is null || next.Partition != partition || range.Start - next.Offset is < 0 or > 1000)
                    consumer.Assign(new TopicPartitionOffset(topic, partition, range.Start));
                do
                {
                    var record = consumer.Consume(Timeout) ?? throw new KafkaException(ErrorCode.Local_TimedOut);
                    next = record.IsPartitionEOF ? null : new(record.TopicPartition, record.Offset + 1);
                    if (
                        next is null
                        || record.Offset < range.Start
                        || record.Offset >= range.End
                        || record.Message.Value is not { } value
                    )
                        continue;
                    var position = new MappedRecord(
                        topicId,
                        partition,
                        record.Offset,
                        record.Message.Timestamp.UnixTimestampMs
                    );
                    add(
                        new(
                            position,
                            record.Message.Key,
                            value,
                            [
                                .. record.Message.Headers.Select(h =>
                                    KeyValuePair.Create(h.Key, (byte[]?)h.GetValueBytes())
                                ),
                            ]
                        )
                    );
                    count++;
                } while (next?.Offset.Value < range.End);
            }
            return count;
        });
}
