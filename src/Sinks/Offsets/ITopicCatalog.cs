using Pipeline.Hosting.Kafka;

namespace Pipeline.Sinks.Offsets;

/// <summary>The topic doesn't exist at the moment, or the Kafka cluster doesn't respond.</summary>
sealed class TopicUnavailableException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>
/// Kafka's topics, for libraries that have no Kafka client. The host implements it. Every method throws
/// <see cref="TopicUnavailableException"/> if the topic is missing or the cluster doesn't respond, and may throw
/// <see cref="Hosting.Resilience.DependencyUnavailableException"/> while Kafka's circuit breaker is open.
/// </summary>
interface ITopicCatalog
{
    /// <summary>Fetches the topic's id with a request sent after this call. A recreated topic has a new id.</summary>
    Task<string> ReadIdAsync(string topic);

    /// <returns>At least 1.</returns>
    Task<int> CountPartitionsAsync(string topic);

    /// <summary>Returns the partition's first offset, and the offset that its next record will get.</summary>
    Task<PartitionExtent> ReadExtentAsync(string topic, int partition);

    /// <returns>The first record with a timestamp of at least <paramref name="from"/>, or null.</returns>
    Task<TimedOffset?> FindOffsetAsync(string topic, int partition, DateTime from);
}
