using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Features.Progress.Plans;

/// <summary>Refreshes each tenant's <see cref="StoredForecasts"/>, unless another process has just done so.</summary>
sealed class ForecastWorker(
    StoredForecasts forecasts,
    SchemaReady schema,
    TimeProvider clock,
    ILogger<ForecastWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    /// <summary>Seconds of extra pause per second of work, which limits the load in a large installation.</summary>
    const int PauseFactor = 20;

    protected override TimeSpan Interval => TimeSpan.FromMinutes(1);

    protected override string FailureMessage =>
        "Storing the projects' forecasts failed. Grafana shows the previous ones until it succeeds.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) => Interval + (PauseFactor * elapsed);

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        foreach (var tenant in await forecasts.FindOutdatedAsync(Interval, cancellationToken))
            await forecasts.RefreshAsync(tenant, cancellationToken);
    }
}
