using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Processors.Consuming.Batches;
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
    LiveLoad? liveLoad = null,
    TenantCounter? tenants = null
)
{
    public void Report(string topic, EventBatch batch, BatchOutcome outcome, int untrustedHeaders)
    {
        floods?.RecordCommittedBatch(batch);
        foreach (var (tenant, events) in batch.Events.CountBy(e => e.Tenant))
            tenants?.Add(tenant, events);
        liveLoad?.RecordBatch(batch.NextOffset - batch.FirstOffset, IsFull(batch, options));
        metrics.RecordCommit(Roles.EventsPostgres, outcome, clock.GetUtcNow(), batch);
        metrics.CountUntrustedHeaders(Roles.EventsPostgres, topic, untrustedHeaders);
    }

    /// <summary>
    /// Whether the batch reached the record limit or 90% of the byte limit. The margin is needed because the sum omits
    /// the bytes of envelopes and dead letters.
    /// </summary>
    internal static bool IsFull(EventBatch batch, ProcessorsOptions options) =>
        batch.NextOffset - batch.FirstOffset >= Math.Min(options.BatchEventsMax, options.QueueRecordsMax)
        || batch.Events.Sum(e => (long)e.Value.Count + PartitionQueue.RecordOverheadBytes)
            >= 0.9 * Math.Min(options.BatchBytesMax, options.QueueBytesMax);
}
