using Pipeline.Hosting.Workers;
using Pipeline.Operations.Instances;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Health;

/// <summary>
/// Finds consumer groups that another installation also uses, such as a staging copy with the same group prefix. Kafka
/// then assigns partitions to processors that don't send heartbeats to this database.
/// </summary>
sealed class SharedGroupMonitor(
    InstanceStore instances,
    ITopicCatalog topics,
    KafkaOptions kafka,
    SchemaReady schema,
    IServiceProvider services,
    TimeProvider clock,
    ILogger<SharedGroupMonitor> log
) : PeriodicWorker(clock, log)
{
    /// <summary>
    /// A crash, a rebalance or a new partition also looks like a shared group, but not in this many checks in a row.
    /// </summary>
    const int MinConsecutiveDetections = 4;

    Dictionary<string, int> _consecutiveDetections = [];

    public List<string> SharedGroups =>
        [.. _consecutiveDetections.Where(group => group.Value >= MinConsecutiveDetections).Select(group => group.Key)];

    protected override TimeSpan Interval => kafka.SessionTimeout;

    protected override string FailureMessage => "The check for shared consumer groups failed and will be retried.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var live = (await instances.ListAsync(cancellationToken)).FindAll(instance => instance.IsLive);
        var detections = new Dictionary<string, int>();
        foreach (var consumer in services.GetServices<IHostedService>().OfType<ConsumerHost>())
        {
            var members = live.ConvertAll(i => i.Heartbeat).FindAll(h => h.Consumers.Contains(consumer.Name));
            if (consumer.Group.IsJoining || members.Count == 0)
                continue;
            var group = kafka.GroupOf(consumer.Name);
            foreach (var topic in consumer.TopicNames)
                if (
                    members.Sum(h => h.Partitions.Count(p => p.Consumer == consumer.Name && p.Topic == topic))
                    < await CountPartitionsAsync(topic)
                )
                    detections[group] = _consecutiveDetections.GetValueOrDefault(group) + 1;
        }
        _consecutiveDetections = detections;
    }

    /// <returns>0 if the topic is missing or Kafka is unavailable. Other checks report those problems.</returns>
    async Task<int> CountPartitionsAsync(string topic)
    {
        try
        {
            return await topics.CountPartitionsAsync(topic);
        }
        catch (TopicUnavailableException)
        {
            return 0;
        }
    }
}
