using System.Diagnostics;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>
/// An open-loop rate limiter. Event n is due after n / rate seconds, however long earlier events took. Without a rate,
/// it never waits.
/// </summary>
sealed class Pace(double? eventsPerSecond)
{
    readonly long _started = Stopwatch.GetTimestamp();

    public double? EventsPerSecond => eventsPerSecond;

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_started);

    /// <param name="events">The number of events sent so far.</param>
    public Task Due(long events, CancellationToken stop) =>
        eventsPerSecond is { } speed
        && TimeSpan.FromSeconds(events / speed) - Elapsed is { TotalMilliseconds: >= 1 } early
            ? Task.Delay(early, TimeProvider.System, stop)
            : Task.CompletedTask;
}
