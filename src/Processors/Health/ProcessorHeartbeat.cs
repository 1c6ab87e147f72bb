using Pipeline.Analysis.Grpc;
using Pipeline.Operations.Instances;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Processors.Servers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Health;

/// <summary>Stores this processor's health and progress in PostgreSQL, where Ingest reads them.</summary>
sealed class ProcessorHeartbeat(
    InstanceStore store,
    Registration registration,
    HealthDetails health,
    KafkaProbe kafka,
    ProgressMeter progress,
    RetryMetrics retries,
    ServerStateMonitor servers,
    ProcessorsOptions options,
    KafkaOptions topics,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<ProcessorHeartbeat> log,
    GrpcListener? grpc = null
) : HeartbeatWorker(store, registration, schema, clock, log)
{
    readonly RateMeter _published = new(clock, intervals: 3);

    protected override int? GrpcPort => grpc?.Options?.IPEndPoint?.Port;

    protected override Heartbeat? Describe()
    {
        // Send no heartbeat before the first probes have finished, because the process would look unhealthy.
        if (!health.HasProbeResults)
            return null;
        var consumers = health.Consumers;
        return new(
            Heartbeat.OwnName,
            ProcessorsHost.Version,
            StartedAt,
            [.. options.RoleSet.Order(StringComparer.Ordinal)]
        )
        {
            Consumers = [.. consumers.Select(c => c.Name)],
            Partitions = progress.Measure(consumers),
            Health = health.Describe(),
            Servers = servers.States,
            IsEventTopicMissing = kafka.IsEventTopicMissing,
            RabbitMq = new RabbitMqLoad(
                _published.Add(retries.PublishedTotal),
                retries.QueueLengths.Where(q => RabbitMqNames.IsRetryQueue(q.Key)).Sum(q => q.Value),
                retries.OutboxBacklog
            ),
            Topics = [.. ListTopics(options.RoleSet)],
        };
    }

    IEnumerable<TopicUse> ListTopics(IReadOnlySet<string> roles) =>
        [
            .. roles.Overlaps([Roles.EventsPostgres, Roles.EventsInflux])
                ? topics.Events.Select(topic => new TopicUse(topic.Name, TopicUse.Events))
                : [],
            .. roles.Contains(Roles.Analysis)
                ? topics
                    .Requests.Select(topic => new TopicUse(topic.Name, TopicUse.Jobs))
                    .Concat(topics.MappedTopics.Select(topic => new TopicUse(topic.Name, TopicUse.Mapped)))
                : [],
            .. roles.Overlaps([Roles.Analysis, Roles.ResultsPostgres])
                ? [new TopicUse(topics.ResultsTopic, TopicUse.Results)]
                : Array.Empty<TopicUse>(),
        ];
}
