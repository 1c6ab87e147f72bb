using Pipeline.Hosting.Workers;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure;

/// <summary>
/// Runs the pending erasures of one store: deletes, verifies with a scan, and updates the receipt. Any number of
/// processes can run it, because an advisory lock admits one per store. Progress is kept in PostgreSQL, so after a
/// crash or an outage the erasure is still pending and runs again.
/// </summary>
sealed class ErasureWorker(
    IErasureTarget store,
    ErasureRequests requests,
    [FromKeyedServices(ErasureServices.Sessions)] WorkSessions sessions,
    SchemaReady schema,
    Failpoints failpoints,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<ErasureWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10),
        RegisterInterval = TimeSpan.FromMinutes(10);

    long? _registeredAt;
    bool _anyFailed;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    protected override string FailureMessage =>
        $"The erasure worker for {store.Name} failed. Erasures stay pending until it succeeds.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        failures > 0 || _anyFailed ? RetryDelay : Interval;

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        poller.WaitAsync(
            "EXISTS (SELECT FROM control.erasures WHERE finished_at IS NULL)",
            RegisterInterval,
            cancellationToken
        );

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        _anyFailed = false;
        if (_registeredAt is not { } at || Clock.GetElapsedTime(at) > RegisterInterval)
        {
            await requests.RegisterAsync(store.Name, isEraser: true, cancellationToken);
            _registeredAt = Clock.GetTimestamp();
        }
        // Check on the pool first, because a dedicated session is expensive.
        if ((await requests.PendingAsync(store.Name, cancellationToken)).Count == 0)
            return;
        await using var locked = await sessions.TryLockExclusiveAsync($"erasure.{store.Name}", "", cancellationToken);
        if (locked is not null)
            foreach (var request in await requests.PendingAsync(store.Name, cancellationToken))
                _anyFailed |= !await TryEraseAsync(request, cancellationToken);
    }

    /// <returns>False if it failed, which must not block the other erasures.</returns>
    async Task<bool> TryEraseAsync(ErasureRequest request, CancellationToken cancellationToken)
    {
        IReadOnlyDictionary<string, long> deleted = new Dictionary<string, long>();
        try
        {
            failpoints.Of<ErasurePoint>()?.Invoke(ErasurePoint.TakenUp);
            // 1. Delete. A crash after this loses only InfluxDB's counts in the receipt.
            deleted = await store.EraseAsync(request, cancellationToken);
            // 2. Verify. The next attempt deletes whatever the scan finds.
            var found = await store.FindAsync(request, cancellationToken);
            var isVerified = found.Count == 0;
            if (isVerified)
                failpoints.Of<ErasurePoint>()?.Invoke(ErasurePoint.BeforeReceipt);
            // 3. Update the receipt. When the last store is verified, this also removes the user's id from the request.
            var remaining = isVerified
                ? null
                : $"Not finished yet. Remaining: {string.Join(", ", found.Select(f => $"{f.Key} ({f.Value})"))}.";
            await requests.RecordAttemptAsync(
                request.Id,
                store.Name,
                deleted,
                remaining,
                isVerified,
                cancellationToken
            );
            Logger.Erased(store.Name, request.Id, isVerified);
            return true;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            await requests.RecordAttemptAsync(
                request.Id,
                store.Name,
                deleted,
                e.Message,
                verified: false,
                cancellationToken
            );
            Logger.ErasureFailed(store.Name, e.Message);
            return false;
        }
    }
}
