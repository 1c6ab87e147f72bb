using System.Diagnostics.Metrics;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Features.Imports.Pending;

/// <summary>
/// Publishes the webhook batches that were stored in PostgreSQL because Kafka didn't respond in time.
/// </summary>
sealed class PendingBatchWorker(
    PendingBatchStore store,
    IImportPublisher publisher,
    SchemaReady schema,
    IMeterFactory meters,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<PendingBatchWorker> log
) : PeriodicWorker(clock, log)
{
    /// <summary>
    /// A run stops after this many failures. One failure may be a full partition, but several mean that Kafka is
    /// unavailable.
    /// </summary>
    const int FailuresMax = 3;

    long _count;

    /// <summary>The number of pending batches after the last run.</summary>
    public long Count => Volatile.Read(ref _count);

    protected override TimeSpan Interval => TimeSpan.FromSeconds(2);

    protected override string FailureMessage =>
        "Ingest can't read the pending webhook batches from PostgreSQL. It will publish them when PostgreSQL recovers.";

    protected override async Task PrepareAsync(CancellationToken cancellationToken)
    {
        meters
            .Create("Pipeline.Ingest")
            .CreateObservableGauge(
                "pipeline_ingest_waiting_batches",
                () => Count,
                description: "Webhook batches that are waiting in PostgreSQL because Kafka didn't respond in time."
            );
        await schema.WaitAsync(cancellationToken);
    }

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        Count > 0
            ? Task.CompletedTask
            : poller.WaitAsync("EXISTS (SELECT FROM control.waiting_batches)", cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var (lastId, failures) = (0L, 0);
        while (
            failures < FailuresMax
            && await store.PublishNextAsync(lastId, publisher.PublishAsync, cancellationToken) is { } batch
        )
        {
            lastId = batch.Id;
            failures += batch.IsPublished ? 0 : 1;
        }
        Volatile.Write(ref _count, await store.CountAsync(cancellationToken));
    }
}
