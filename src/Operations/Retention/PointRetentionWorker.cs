using Pipeline.Hosting.Workers;
using Pipeline.Sinks.Influx;

namespace Pipeline.Operations.Retention;

/// <summary>
/// Keeps InfluxDB's retention period at the configured value. If the token may not change it, the worker only reports
/// that, and points are still written.
/// </summary>
sealed class PointRetentionWorker(
    TenantRetention influx,
    RetentionOptions options,
    RetentionStatus status,
    TimeProvider clock,
    ILogger<PointRetentionWorker> log
) : PeriodicWorker(clock, log), IUpkeep
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    bool _hasResponded;

    protected override TimeSpan Interval => options.Interval;

    protected override string FailureMessage => "Checking InfluxDB's retention period failed and will be retried.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        !_hasResponded || (failures > 0 && RetryDelay < Interval) ? RetryDelay : Interval;

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (!_hasResponded && !await influx.DeletesPointsAsync(cancellationToken))
                Logger.PointsNotErasable();
            _hasResponded = true;
        }
        catch (InfluxUnavailableException)
        {
            // The health check reports that InfluxDB is down.
            return;
        }
        if (options.Points is not { } points)
            return;
        // InfluxDB counts in whole seconds.
        var duration = TimeSpan.FromSeconds(Math.Ceiling(points.TotalSeconds));
        var found = await influx.EnsureAsync(duration, cancellationToken);
        if (found == status.State.Points)
            return;
        if (found.Problem is { } problem)
            Logger.PointsNotRetained(duration.TotalDays, problem);
        else
            Logger.PointsRetained(duration.TotalDays);
        status.Update(s => s with { Points = found });
    }
}
