using Confluent.Kafka;
using Pipeline.Ingest.Kafka;

namespace Pipeline.Ingest.Backlog;

/// <summary>Reads ranges of the events topic. It blocks, so callers need their own thread.</summary>
static class EventRangeReader
{
    /// <param name="ranges">The offsets to read, by partition.</param>
    /// <exception cref="TimeoutException">Not all records were read in time.</exception>
    public static IEnumerable<Message<byte[], TValue>> Read<TValue>(
        KafkaOptions options,
        IReadOnlyDictionary<int, OffsetRange> ranges,
        TimeSpan timeout,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        var unread = ranges.Where(p => p.Value.Start < p.Value.End).ToDictionary();
        if (unread.Count == 0)
            yield break;
        var config = ReaderConfig.Create(options, AutoOffsetReset.Earliest);
        config.FetchQueueBackoffMs = 5;
        using var consumer = new ConsumerBuilder<byte[], TValue>(config).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(unread.Select(p => new TopicPartitionOffset(options.EventsTopic, p.Key, p.Value.Start)));

        var started = clock.GetTimestamp();
        while (unread.Count > 0)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var remaining = timeout - clock.GetElapsedTime(started);
            if (remaining <= TimeSpan.Zero || consumer.Consume(remaining) is not { } record)
                throw new TimeoutException($"Reading the topic {options.EventsTopic} timed out.");
            if (!unread.TryGetValue(record.Partition, out var range))
                continue;
            if (record.IsPartitionEOF || record.Offset >= range.End)
            {
                unread.Remove(record.Partition);
                consumer.Pause([record.TopicPartition]);
            }
            else
                yield return record.Message;
        }
    }

    /// <returns>Null if the record has no valid ingest header.</returns>
    public static string? ReadTenant(MessageMetadata message) =>
        message.Headers.TryGetLastBytes(Topics.IngestHeaderName, out var bytes)
        && IngestHeader.TryParse(bytes, out var header)
            ? header!.Tenant
            : null;
}
