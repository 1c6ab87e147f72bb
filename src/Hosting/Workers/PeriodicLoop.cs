namespace Pipeline.Hosting.Workers;

/// <summary>A <see cref="PeriodicWorker"/> for a service that runs several loops.</summary>
sealed class PeriodicLoop(
    TimeSpan interval,
    string failureMessage,
    Func<CancellationToken, Task> runOnce,
    TimeProvider clock,
    ILogger log
) : PeriodicWorker(clock, log)
{
    /// <summary>Returns another interval for the next run, or null for the usual one.</summary>
    public Func<TimeSpan?>? IntervalOverride { get; init; }

    protected override TimeSpan Interval => IntervalOverride?.Invoke() ?? interval;

    protected override string FailureMessage => failureMessage;

    public Task RunAsync(CancellationToken stoppingToken) => ExecuteAsync(stoppingToken);

    protected override Task RunOnceAsync(CancellationToken cancellationToken) => runOnce(cancellationToken);
}
