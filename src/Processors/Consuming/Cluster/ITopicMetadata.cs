using Confluent.Kafka;

namespace Pipeline.Processors.Consuming.Cluster;

/// <summary>Reads topic ids, offset ranges and partition counts from Kafka or from the simulator.</summary>
interface ITopicMetadata
{
    /// <summary>Returns the topic's id from a request that is sent after this call starts.</summary>
    /// <exception cref="TopicUnavailableException">The topic is missing, or the cluster doesn't respond.</exception>
    Task<string> ReadIdAsync(string topic);

    /// <summary>Returns the partition's current start and end offsets.</summary>
    /// <exception cref="TopicUnavailableException">The topic is missing, or the cluster doesn't respond.</exception>
    Task<PartitionExtent> ReadExtentAsync(TopicPartition partition);

    /// <exception cref="TopicUnavailableException">The topic is missing, or the cluster doesn't respond.</exception>
    Task<int> CountPartitionsAsync(string topic);
}
