using Confluent.Kafka;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Processors.Consuming.Cluster;

static class TopicPartitions
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <exception cref="TopicUnavailableException">
    /// The topic is being recreated, or the cluster doesn't know it yet. Returning 0 would make callers skip its
    /// partitions.
    /// </exception>
    public static Task<int> CountPartitionsAsync(this SharedClient<IAdminClient> admin, string topic) =>
        Task.Run(() =>
            admin.Use(client => client.GetMetadata(topic, Timeout)).Topics
                is [{ Partitions.Count: > 0 and var count }, ..]
                ? count
                : throw new TopicUnavailableException($"{topic} currently has no partitions")
        );
}
