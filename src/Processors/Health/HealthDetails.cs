using System.Text.Json.Serialization;
using Pipeline.Analysis;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Operations.Advisor.Alerts;
using Pipeline.Operations.Instances;
using Pipeline.Operations.Retention;
using Pipeline.Processors.Consuming;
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
    public static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower) },
    };

    public bool HasProbeResults => dependencyMonitor.Dependencies.All(d => d.State is not null);

    public List<ConsumerHost> Consumers => [.. services.GetServices<IHostedService>().OfType<ConsumerHost>()];

    /// <param name="analysis">The state of the analysis engine, which the heartbeat leaves out.</param>
    public (string Status, object Details) Describe(EngineState? analysis = null)
    {
        var consumers = Consumers;
        var partitions = consumers.ToDictionary(c => c.Name, DescribePartitions);
        var stuck = watchdog.Stuck;
        var isHealthy =
            readiness.IsReady
            && stuck.Count == 0
            && consumers.TrueForAll(c => c.Group.JoinError is null)
            && !consumers.Exists(c => c.Workers.Any(w => w.KeepsFailing))
            && partitions.Values.All(all => all.TrueForAll(p => p.State != PartitionState.Stopped));
        var details = new
        {
            status = isHealthy ? "healthy" : "unhealthy",
            instance = Heartbeat.OwnName,
            // A documented field. A host for which it would be true doesn't start.
            open_to_all = false,
            rejected_sources = services.GetRequiredService<RejectedSources>().Recent,
            dependencies = dependencyMonitor.Dependencies.ToDictionary(d => d.Name, d => d.State),
            not_configured = missingServers,
            missing_topics = services.GetRequiredService<KafkaProbe>().MissingTopicMessages,
            clock_skew_s = skew.Seconds,
            breakers = breakers.All.ToDictionary(
                b => b.Dependency,
                b => new
                {
                    state = b.State,
                    opened = b.Opened,
                    opened_at = b.OpenedAt,
                    last_error = b.LastError,
                }
            ),
            stuck_kafka_clients = stuck,
            groups = consumers.ToDictionary(c => c.Name, c => c.Group),
            shared_groups = services.GetRequiredService<SharedGroupMonitor>().SharedGroups,
            // The partitions of each consumer. The field's name is part of the released API.
            roads = partitions,
            failures = services.GetService<FailureWorkerSupervisor>()?.States,
            retention = services.GetService<RetentionStatus>()?.State,
            point_troubles = services.GetService<BucketFailures>()?.All,
            schedules = services.GetService<ScheduleList>()?.State,
            alerts = services.GetService<AlertWorker>()?.Delivery,
            analysis,
        };
        return (details.status, details);
    }

    static List<PartitionHealth> DescribePartitions(ConsumerHost consumer) =>
        [
            .. consumer
                .Workers.OrderBy(w => w.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(w => w.Partition.Partition.Value)
                .Select(PartitionHealth.From),
        ];

    sealed record PartitionHealth(
        string Topic,
        int Partition,
        PartitionState State,
        long NextOffset,
        int Queued,
        PartitionCounts Counts,
        string? LastError,
        PartitionFailures Failures
    )
    {
        public static PartitionHealth From(PartitionWorker worker) =>
            new(
                worker.Partition.Topic,
                worker.Partition.Partition.Value,
                worker.State,
                worker.NextOffset,
                worker.Queue.Count,
                worker.Counts,
                worker.LastError,
                worker.Failures
            );
    }
}
