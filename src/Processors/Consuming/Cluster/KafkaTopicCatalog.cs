using Confluent.Kafka;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Processors.Consuming.Cluster;

sealed class KafkaTopicCatalog(ITopicMetadata metadata, TimestampLookup timestamps) : ITopicCatalog
{
    public Task<string> ReadIdAsync(string topic) => metadata.ReadIdAsync(topic);

    public Task<int> CountPartitionsAsync(string topic) => metadata.CountPartitionsAsync(topic);

    public Task<PartitionExtent> ReadExtentAsync(string topic, int partition) =>
        metadata.ReadExtentAsync(new TopicPartition(topic, partition));

    public async Task<TimedOffset?> FindOffsetAsync(string topic, int partition, DateTime from)
    {
        try
        {
            return await timestamps.FindAsync(new TopicPartition(topic, partition), from);
        }
        catch (KafkaException e)
        {
            throw new TopicUnavailableException($"{topic}: {e.Message}", e);
        }
    }
}
