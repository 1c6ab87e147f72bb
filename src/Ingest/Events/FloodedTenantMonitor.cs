using Pipeline.Hosting.Workers;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Ingest.Events;

/// <summary>
/// Tracks floods (tenants that exceed their dead-letter quota) for <c>/health</c> and the metrics. While PostgreSQL is
/// unavailable, the last known floods are reported until they expire.
/// </summary>
sealed class FloodedTenantMonitor(
    FloodReader reader,
    SchemaReady schema,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<FloodedTenantMonitor> log
) : PeriodicWorker(clock, log)
{
    static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(3);

    volatile FloodSnapshot _snapshot = new([], 0);

    public IEnumerable<StoredFlood> ActiveFloods
    {
        get
        {
            var snapshot = _snapshot;
            var age = Clock.GetElapsedTime(snapshot.ReadAt);
            return snapshot.Floods.Where(f => f.Remaining > age).Select(f => f with { Remaining = f.Remaining - age });
        }
    }

    protected override TimeSpan Interval => TimeSpan.FromSeconds(2);

    protected override string FailureMessage =>
        "Reading dead-letter floods from PostgreSQL failed. /health shows the last known floods.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        _snapshot.Floods.Count > 0 ? Task.CompletedTask : poller.WaitAsync(FloodReader.AnyActive, cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(ReadTimeout, Clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        // Take the time before the query, because the result of a slow query is already stale when it arrives.
        var started = Clock.GetTimestamp();
        _snapshot = new FloodSnapshot(await reader.ReadAsync(linked.Token), started);
    }

    sealed record FloodSnapshot(IReadOnlyList<StoredFlood> Floods, long ReadAt);
}
