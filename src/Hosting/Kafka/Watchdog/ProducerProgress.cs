using Confluent.Kafka;

namespace Pipeline.Hosting.Kafka.Watchdog;

/// <summary>
/// Finds an idempotent producer's pending operations. It reads librdkafka's statistics, so it adds no cost per record.
/// A producer that sends to the partition's leader isn't stuck, even if that broker is slow or rejects the records.
/// </summary>
sealed class ProducerProgress
{
    /// <summary>Each partition's next sequence number, and its record count when that number last changed.</summary>
    readonly Dictionary<TopicPartition, (long Sequence, long Records)> _acknowledged = [];
    string? _statistics;
    long _sent;

    public static ProducerConfig WithStatistics(ProducerConfig config) =>
        new(config.ToDictionary()) { StatisticsIntervalMs = 2000 };

    public void Update(string statistics) => Volatile.Write(ref _statistics, statistics);

    public List<ClientWait> GetWaits()
    {
        if (Interlocked.Exchange(ref _statistics, null) is not { } statistics)
            return [];
        using var json = JsonDocument.Parse(statistics);
        var partitions = (
            from topic in json.RootElement.GetProperty("topics").EnumerateObject()
            from partition in topic.Value.GetProperty("partitions").EnumerateObject()
            select (Topic: topic.Name, Fields: partition.Value)
        ).ToList();
        var sent = ReadInt64(json.RootElement, "txmsgs");
        var isSending = sent != _sent || partitions.Exists(p => ReadInt64(p.Fields, "msgs_inflight") > 0);
        _sent = sent;
        var waits = partitions.Select(p => GetWait(p.Topic, p.Fields, isSending)).OfType<ClientWait>().ToList();
        return ReadInt64(json.RootElement, "msg_cnt") > 0 ? waits : [];
    }

    ClientWait? GetWait(string topic, JsonElement fields, bool isSending)
    {
        var (partitionId, isQueued) = ((int)ReadInt64(fields, "partition"), ReadInt64(fields, "msgq_cnt") > 0);
        // Records wait in partition -1 until the client has the topic's metadata.
        if (partitionId < 0)
            return isQueued ? new ClientWait($"find the partitions of {topic}", new(topic, 0), _sent) : null;

        var partition = new TopicPartition(topic, partitionId);
        var (sequence, records, broker) = (
            ReadInt64(fields, "next_ack_seq"),
            ReadInt64(fields, "msgs"),
            ReadInt64(fields, "broker")
        );
        var last = _acknowledged.GetValueOrDefault(partition);
        // A timeout resets the sequence to 0, which isn't progress.
        if (sequence != last.Sequence)
            _acknowledged[partition] = last = (sequence, sequence > 0 ? records : last.Records);
        // Check the record count too, because msgq_cnt omits records that librdkafka's broker thread has dequeued.
        if (!isQueued && records == last.Records)
            return null;
        return new ClientWait($"write to {topic}[{partitionId}]", partition, last.Records)
        {
            CanProgress = status => !isSending || status.Leader != broker,
        };
    }

    static long ReadInt64(JsonElement parent, string name) => parent.GetProperty(name).GetInt64();
}
