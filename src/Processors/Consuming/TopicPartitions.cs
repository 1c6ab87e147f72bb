using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.Consuming;

static class TopicPartitions
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>How many partitions a topic has now.</summary>
    /// <exception cref="TopicUnavailableException">
    /// None: it is being made anew, or the cluster does not know it yet. That is no reason to do without its partitions.
    /// </exception>
    public static Task<int> CountPartitionsAsync(this SharedClient<IAdminClient> admin, string topic) =>
        Task.Run(() =>
            admin.Use(client => client.GetMetadata(topic, Timeout)).Topics
                is [{ Partitions.Count: > 0 and var count }, ..]
                ? count
                : throw new TopicUnavailableException($"{topic} currently has no partitions")
        );
}
