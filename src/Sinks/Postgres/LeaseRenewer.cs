using System.Collections.Concurrent;
using Pipeline.Hosting.Workers;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Renews this process's leases once a second, and cancels work whose lease is lost. A process that hangs or crashes
/// stops renewing, so another process takes over its work.
/// </summary>
abstract class LeaseRenewer<TKey>(TimeProvider clock, ILogger log) : PeriodicWorker(clock, log)
    where TKey : notnull
{
    readonly ConcurrentDictionary<TKey, CancellationTokenSource> _running = new();

    public int Count => _running.Count;

    protected override TimeSpan Interval => TimeSpan.FromSeconds(1);

    /// <summary>Runs work whose lease the caller has taken.</summary>
    /// <param name="work">Its token is also canceled when the lease is lost.</param>
    public async Task<T> RunAsync<T>(
        TKey key,
        Func<CancellationToken, Task<T>> work,
        CancellationToken cancellationToken
    )
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        // After a rebalance, a job can be delivered again while it is still running. Tracking one run is enough.
        var isTracked = _running.TryAdd(key, cancellation);
        try
        {
            return await work(cancellation.Token);
        }
        finally
        {
            if (isTracked)
                _running.TryRemove(key, out _);
        }
    }

    /// <returns>The keys whose work has finished or has been taken over by another process.</returns>
    protected abstract Task<IReadOnlyList<TKey>> RenewAsync(
        IReadOnlyCollection<TKey> keys,
        CancellationToken cancellationToken
    );

    protected sealed override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        if (_running.IsEmpty)
            return;
        var running = _running.ToArray().ToDictionary();
        foreach (var key in await RenewAsync(running.Keys, cancellationToken))
        {
            try
            {
                running[key].Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The work has just finished.
            }
        }
    }
}
