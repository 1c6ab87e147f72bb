using System.Text.Json.Serialization;
using Pipeline.Analysis.Gateway;
using Pipeline.Features.Imports.Pending;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Events;
using Pipeline.Operations.Health;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Health;

/// <summary>Ingest's <c>/health</c>. A response without the bytes in flight comes from another program.</summary>
sealed record IngestHealth(
    IReadOnlyList<FloodHealth> Floods,
    BacklogState? Backlog,
    ClientError? KafkaClient,
    int UnderReplicatedPartitions,
    IReadOnlyList<EngineState> Engines,
    long WaitingBatches,
    [property: JsonRequired] long InFlightBytes,
    long InFlightLimitBytes
) : HostHealth;

sealed record FloodHealth(string Tenant, long DeadLetters, long Records, DateTime Until);

/// <summary>Builds the response of <c>/health</c> from in-memory state.</summary>
sealed class HealthDetails(
    DependencyWatch monitor,
    FloodedTenantMonitor floods,
    InFlightBytes budget,
    Readiness readiness,
    KafkaState kafka,
    ClientWatchdog watchdog,
    TopicBacklog backlog,
    ClockSkew skew,
    EnginePool engines,
    PendingBatchWorker pendingBatches,
    IEnumerable<MissingServer> missingServers,
    RejectedSources rejectedSources
)
{
    public string Status =>
        readiness.Reason is not null ? "unhealthy"
        : monitor.Dependencies.All(d => d.State is { Healthy: true })
        && watchdog.Stuck.Count == 0
        && !floods.ActiveFloods.Any()
        && backlog.State is not { ClosedPartitions: > 0 }
        && backlog.Retention is not { IsCompacted: true }
        && backlog.ExpiryWarning is null
            ? "healthy"
        : "degraded";

    public IngestHealth Describe() =>
        new(
            [.. floods.ActiveFloods.Select(f => new FloodHealth(f.Tenant, f.DeadLetters, f.Records, f.Until))],
            backlog.State,
            kafka.LastError,
            kafka.UnderReplicatedPartitions,
            engines.States,
            pendingBatches.Count,
            budget.Bytes,
            budget.Max
        )
        {
            Status = Status,
            RejectedSources = rejectedSources.Recent,
            Dependencies = monitor.Dependencies.ToDictionary(d => d.Name, d => d.State),
            NotConfigured = missingServers,
            StuckKafkaClients = watchdog.Stuck,
            ClockSkewS = skew.Seconds,
        };
}
