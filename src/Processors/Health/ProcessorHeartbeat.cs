using Pipeline.Analysis.Grpc;
using Pipeline.Operations.Instances;
using Pipeline.Processors.Servers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Health;

/// <summary>Registers this processor with its health, so that Ingest can report on it without calling it.</summary>
sealed class ProcessorHeartbeat(
    InstanceStore store,
    Registration registration,
    HealthDetails health,
    KafkaProbe kafka,
    ProgressMeter progress,
    ServerStateMonitor servers,
    ProcessorsOptions options,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<ProcessorHeartbeat> log,
    GrpcListener? grpc = null
) : HeartbeatWorker(store, registration, schema, clock, log)
{
    protected override int? GrpcPort => grpc?.Options?.IPEndPoint?.Port;

    protected override Heartbeat? Describe()
    {
        // Before the first probes have finished, the process isn't ready, which would look like a fault.
        if (!health.IsProbed)
            return null;
        var consumers = health.Consumers;
        return new Heartbeat(
            Heartbeat.OwnName,
            ProcessorsHost.Version,
            StartedAt,
            [.. options.RoleSet.Order(StringComparer.Ordinal)],
            [.. consumers.Select(c => c.Name)],
            progress.Measure(consumers),
            JsonSerializer.SerializeToNode(health.Describe().Details, HealthDetails.Json)!.AsObject(),
            JsonSerializer.SerializeToNode(servers.States, HealthDetails.Json)!.AsArray(),
            IsEventTopicMissing: kafka.IsEventTopicMissing
        );
    }
}
