using Pipeline.Analysis.Gateway;
using Pipeline.Features.Imports.Pending;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Events;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Health;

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

    public object Describe() =>
        new
        {
            status = Status,
            // A documented field. A host for which it would be true doesn't start.
            open_to_all = false,
            rejected_sources = rejectedSources.Recent,
            dependencies = monitor.Dependencies.ToDictionary(d => d.Name, d => d.State),
            not_configured = missingServers,
            floods = floods.ActiveFloods.Select(f => new
            {
                f.Tenant,
                f.DeadLetters,
                f.Records,
                f.Until,
            }),
            backlog = backlog.State,
            kafka_client = kafka.LastError,
            stuck_kafka_clients = watchdog.Stuck,
            under_replicated_partitions = kafka.UnderReplicatedPartitions,
            clock_skew_s = skew.Seconds,
            engines = engines.States,
            waiting_batches = pendingBatches.Count,
            in_flight_bytes = budget.Bytes,
            in_flight_limit_bytes = budget.Max,
        };
}
