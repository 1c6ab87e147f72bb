using Confluent.Kafka;

namespace Pipeline.Faults.Requests;

/// <summary>Reads all records of a topic that is no longer written to.</summary>
static class TopicRecords
{
    static readonly TimeSpan ConsumeTimeout = TimeSpan.FromMinutes(2);

    public static List<ConsumeResult<byte[], byte[]>> Read(string servers, string topic, Dictionary<int, long> ends)
    {
        using var consumer = new ConsumerBuilder<byte[], byte[]>(
            new ConsumerConfig
            {
                BootstrapServers = servers,
                GroupId = $"{topic}-read",
                EnableAutoCommit = false,
                EnablePartitionEof = true,
            }
        ).SetLogHandler((_, _) => { }).SetErrorHandler((_, _) => { }).Build();
        var unfinished = ends.Where(e => e.Value > 0).Select(e => e.Key).ToHashSet();
        consumer.Assign(unfinished.Select(p => new TopicPartitionOffset(topic, p, Offset.Beginning)));
        var records = new List<ConsumeResult<byte[], byte[]>>();
        while (unfinished.Count > 0)
        {
            var record = consumer.Consume(ConsumeTimeout)
                ?? throw new TimeoutException($"{topic} could not be read to its end");
            if (!record.IsPartitionEOF)
                records.Add(record);
            else if (record.Offset >= ends[record.Partition])
                unfinished.Remove(record.Partition);
        }
        consumer.Close();
        return records;
    }
}
