using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Processors.DeadLetters;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Processors.Events;

/// <summary>Reports each committed live batch to the metrics, the dead-letter quota and the replay throttle.</summary>
sealed class StoredBatchReporter(
    ProcessorMetrics metrics,
    ProcessorsOptions options,
    TimeProvider clock,
    FloodReporter? floods = null,
    LiveWork? work = null,
    TenantCounter? tenants = null
)
{
    public void Report(string topic, EventBatch batch, BatchOutcome outcome, int untrustedHeaders)
    {
        floods?.Count(batch);
        foreach (var (tenant, events) in batch.Events.CountBy(e => e.Tenant))
            tenants?.Add(tenant, events);
        work?.Note(batch.Next - batch.From, batch.Next - batch.From >= options.BatchEventsMax);
        metrics.Written(Roles.EventsPostgres, outcome, clock.GetUtcNow(), batch);
        metrics.UntrustedHeaders(Roles.EventsPostgres, topic, untrustedHeaders);
    }
}
