using Pipeline.Hosting.Workers;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Ingest.Events;

/// <summary>
/// Tracks the tenants that exceed their dead-letter quota (a flood), for <c>/health</c> and the metrics. While
/// PostgreSQL is unavailable, it keeps the last known floods until they expire.
/// </summary>
sealed class FloodedTenantMonitor(
    FloodReader reader,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<FloodedTenantMonitor> log
) : PeriodicWorker(clock, log)
{
    static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(3);

    volatile Known _known = new([], 0);

    /// <summary>The floods that are not over yet.</summary>
    public IEnumerable<StoredFlood> Floods
    {
        get
        {
            var known = _known;
            var age = Clock.GetElapsedTime(known.At);
            return known.Floods.Where(f => f.Remaining > age).Select(f => f with { Remaining = f.Remaining - age });
        }
    }

    protected override TimeSpan Interval => TimeSpan.FromSeconds(2);

    protected override string FailureMessage =>
        "Reading dead-letter floods from PostgreSQL failed. /health shows the last known floods.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(ReadTimeout, Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        // Take the time before the query, because the result of a slow query is already stale when it arrives.
        var started = Clock.GetTimestamp();
        _known = new Known(await reader.ReadAsync(either.Token), started);
    }

    sealed record Known(IReadOnlyList<StoredFlood> Floods, long At);
}
