using Pipeline.Analysis.Schedules.Running;
using Pipeline.Features.Alerts.Sending;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Hosting.Resilience;
using Pipeline.Operations.Health;
using Pipeline.Operations.Instances;
using Pipeline.Operations.Retention;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Retries;

namespace Pipeline.Processors.Health;

/// <summary>Builds the health report for <c>/health</c> and the heartbeat, without any I/O.</summary>
/// <param name="services">
/// Resolves hosted services lazily. The heartbeat is a hosted service itself, so injecting them would be circular.
/// </param>
sealed class HealthDetails(
    Readiness readiness,
    DependencyWatch dependencyMonitor,
    Breakers breakers,
    ClientWatchdog watchdog,
    ClockSkew skew,
    IEnumerable<MissingServer> missingServers,
    IServiceProvider services
)
{
    public bool HasProbeResults => dependencyMonitor.Dependencies.All(d => d.State is not null);

    public List<ConsumerHost> Consumers => [.. services.GetServices<IHostedService>().OfType<ConsumerHost>()];

    public ProcessorHealth Describe()
    {
        var (consumers, stuck) = (Consumers, watchdog.Stuck);
        var isHealthy =
            readiness.IsReady
            && stuck.Count == 0
            && consumers.TrueForAll(c => c.Group.JoinError is null)
            && !consumers.Exists(c => c.Workers.Any(w => w.KeepsFailing || w.State == PartitionState.Stopped));
        return new()
        {
            Status = isHealthy ? "healthy" : "unhealthy",
            Instance = Heartbeat.OwnName,
            RejectedSources = services.GetRequiredService<RejectedSources>().Recent,
            Dependencies = dependencyMonitor.Dependencies.ToDictionary(d => d.Name, d => d.State),
            NotConfigured = missingServers,
            MissingTopics = services.GetRequiredService<KafkaProbe>().MissingTopicMessages,
            ClockSkewS = skew.Seconds,
            Breakers = breakers.All.ToDictionary(
                b => b.Dependency,
                b => new BreakerHealth(NameOf(b.State), b.Opened, b.OpenedAt, b.LastError)
            ),
            StuckKafkaClients = stuck,
            Groups = consumers.ToDictionary(c => c.Name, c => Describe(c.Group)),
            SharedGroups = services.GetRequiredService<SharedGroupMonitor>().SharedGroups,
            Roads = consumers.ToDictionary(c => c.Name, DescribePartitions),
            Failures = services.GetService<FailureWorkerSupervisor>()?.States,
            Retention = services.GetService<RetentionStatus>()?.State,
            PointTroubles = services.GetService<BucketFailures>()?.All,
            Schedules = services.GetService<ScheduleList>()?.State is { } s ? new(s.File, s.Names, s.Error) : null,
            Alerts = services.GetService<AlertWorker>()?.Delivery,
        };
    }

    static GroupHealth Describe(GroupState g) =>
        new(g.JoinState, g.Rebalances, g.Assigned, g.Reason, g.JoinError, g.IsJoining);

    static List<PartitionHealth> DescribePartitions(ConsumerHost consumer) =>
        [
            .. from worker in consumer
                .Workers.OrderBy(w => w.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(w => w.Partition.Partition.Value)
            let failures = worker.Failures
            select new PartitionHealth(
                worker.Partition.Topic,
                worker.Partition.Partition.Value,
                NameOf(worker.State),
                worker.NextOffset,
                worker.Queue.Count,
                worker.Counts,
                worker.LastError,
                new(failures.Count, failures.Last, failures.LastAt, failures.Dependency)
            ),
        ];

    static string NameOf(Enum state) => JsonNamingPolicy.SnakeCaseLower.ConvertName($"{state}");
}
