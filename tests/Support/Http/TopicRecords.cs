using Confluent.Kafka;

namespace Pipeline.Support.Http;

static class TopicRecords
{
    /// <summary>Reads all records of the topic, up to its current end offsets.</summary>
    public static async Task<List<Message<byte[], byte[]>>> ReadAsync(TestTopic topic)
    {
        var ends = (await topic.EndOffsetsAsync()).Where(e => e.Value > 0).ToDictionary();
        using var consumer = new ConsumerBuilder<byte[], byte[]>(
            new ConsumerConfig
            {
                BootstrapServers = TestServers.Kafka,
                GroupId = topic.Name + "-reader",
                EnablePartitionEof = false,
            }
        ).SetLogHandler((_, _) => { }).Build();
        consumer.Assign(ends.Keys.Select(p => new TopicPartitionOffset(topic.Name, p, Offset.Beginning)));
        var records = new List<Message<byte[], byte[]>>();
        var deadline = DateTime.UtcNow.AddSeconds(30);
        while (records.Count < ends.Values.Sum())
        {
            Assert.True(DateTime.UtcNow < deadline, $"{records.Count} of {ends.Values.Sum()} records read");
            // Other tests may write to a shared topic meanwhile. Their records must not count toward the total.
            if (
                consumer.Consume(TimeSpan.FromMilliseconds(500)) is { } record
                && record.Offset < ends[record.Partition]
            )
                records.Add(record.Message);
        }
        consumer.Close();
        return records;
    }
}
