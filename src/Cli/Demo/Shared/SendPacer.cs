using System.Diagnostics;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>
/// An open-loop rate limiter. Event n is due after n / rate seconds, however long earlier events took. Without a rate,
/// it never waits.
/// </summary>
sealed class SendPacer(double? eventsPerSecond)
{
    readonly long _started = Stopwatch.GetTimestamp();

    public double? EventsPerSecond => eventsPerSecond;

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_started);

    /// <param name="sent">The number of events sent so far.</param>
    public Task WaitAsync(long sent, CancellationToken cancellationToken) =>
        eventsPerSecond is { } rate && TimeSpan.FromSeconds(sent / rate) - Elapsed is { TotalMilliseconds: >= 1 } delay
            ? Task.Delay(delay, TimeProvider.System, cancellationToken)
            : Task.CompletedTask;
}
