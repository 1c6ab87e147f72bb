using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Operations.Erasure;

/// <summary>
/// Runs in a process that isn't configured with a store that other processors may use, or may have used. Erasures wait
/// for the store while any processor registers it. A day after the last registration, this worker gives up the store's
/// step, and the receipt says so.
/// </summary>
sealed class UnconfiguredStoreWorker(
    string store,
    ErasureRequests requests,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<UnconfiguredStoreWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    /// <summary>
    /// Longer than a processor's downtime. An erased user's points must not stay just because one of several processes
    /// lacks a setting.
    /// </summary>
    static readonly TimeSpan GiveUpAfter = TimeSpan.FromDays(1);

    protected override TimeSpan Interval => TimeSpan.FromSeconds(30);

    protected override string FailureMessage =>
        $"Checking for erasures that wait for {store} failed. They stay pending until it succeeds.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var reason =
            $"No processor has been configured with this store for {GiveUpAfter.TotalHours} hours, so the user's data in it was not erased. Delete it by hand, or configure the store and request the erasure again.";
        if (await requests.GiveUpAsync(store, GiveUpAfter, reason, cancellationToken) is > 0 and var steps)
            Logger.StoreGivenUp(store, steps);
    }
}
