using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.Consuming;

sealed class KafkaTopicCatalog(ITopicLogs logs, SharedClient<IAdminClient> admin, TimestampLookup timestamps)
    : ITopicCatalog
{
    public Task<string> ReadIdAsync(string topic) => logs.ReadIdAsync(topic);

    public Task<int> CountPartitionsAsync(string topic) => TranslateAsync(topic, admin.CountPartitionsAsync(topic));

    public Task<PartitionExtent> ReadExtentAsync(string topic, int partition) =>
        logs.ReadExtentAsync(new TopicPartition(topic, partition));

    public Task<TimedOffset?> FindOffsetAsync(string topic, int partition, DateTime from) =>
        TranslateAsync(topic, timestamps.FindAsync(new TopicPartition(topic, partition), from));

    static async Task<T> TranslateAsync<T>(string topic, Task<T> request)
    {
        try
        {
            return await request;
        }
        catch (KafkaException e)
        {
            throw new TopicUnavailableException($"{topic}: {e.Message}", e);
        }
    }
}
