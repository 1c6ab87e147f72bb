namespace Pipeline.Hosting.Workers;

/// <summary>
/// Runs work periodically until the host stops. A failed run doesn't stop the worker, and consecutive failures with the
/// same error are logged once.
/// </summary>
abstract partial class PeriodicWorker(TimeProvider clock, ILogger log) : BackgroundService
{
    /// <summary>It has no timer, so it needs no disposal.</summary>
    readonly CancellationTokenSource _stopping = new();

    protected TimeProvider Clock => clock;

    protected ILogger Logger => log;

    /// <summary>The time from the start of one run to the start of the next.</summary>
    protected abstract TimeSpan Interval { get; }

    /// <summary>The log message for a failed run: full sentences on what failed and how it affects users.</summary>
    protected abstract string FailureMessage { get; }

    /// <summary>Runs once before the first run, for example to wait for the schema. An exception stops the host.</summary>
    protected virtual Task PrepareAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected abstract Task RunOnceAsync(CancellationToken cancellationToken);

    /// <summary>Runs once when the worker stops, for example to flush a buffer.</summary>
    protected virtual Task FinishAsync() => Task.CompletedTask;

    /// <summary>Returns the delay before the next run.</summary>
    /// <param name="failures">How many runs in a row have failed; 0 after a success.</param>
    protected virtual TimeSpan NextDelay(TimeSpan elapsed, int failures) => AlignToWholeSecond(Interval - elapsed);

    /// <summary>Postpones the run after a successful one until there is work. The delay runs meanwhile.</summary>
    protected virtual Task WaitForWorkAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Cancel on another thread. If PostgreSQL hangs, Npgsql's cancellation callback blocks until the connect timeout,
        // and the host would wait for it even after its shutdown timeout.
        using var registration = stoppingToken.Register(() => _ = _stopping.CancelAsync());
        try
        {
            await PrepareAsync(_stopping.Token);
            await RepeatAsync(_stopping.Token);
        }
        catch (Exception) when (stoppingToken.IsCancellationRequested)
        {
            // Ignore any exception at shutdown, because client libraries report cancellation with their own types.
        }
        finally
        {
            await FinishAsync();
        }
    }

    async Task RepeatAsync(CancellationToken cancellationToken)
    {
        var (failures, lastError) = (0, default(string));
        while (!cancellationToken.IsCancellationRequested)
        {
            var started = clock.GetTimestamp();
            try
            {
                await RunOnceAsync(cancellationToken);
                (failures, lastError) = (0, null);
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested && e is not OutOfMemoryException)
            {
                if (e.Message != lastError)
                    LogFailure(log, FailureMessage, e.Message);
                (failures, lastError) = (failures + 1, e.Message);
            }
            var delay = NextDelay(clock.GetElapsedTime(started), failures);
            var work = failures == 0 ? WaitForWorkAsync(cancellationToken) : Task.CompletedTask;
            if (delay > TimeSpan.Zero)
                await Task.Delay(delay, clock, cancellationToken);
            else
                await Task.Yield();
            await work;
        }
    }

    /// <summary>
    /// Shortens a delay by up to 5% of the interval, so that after some runs all workers wake up on a whole second.
    /// Waking an idle process costs more CPU time than most runs do.
    /// </summary>
    TimeSpan AlignToWholeSecond(TimeSpan delay)
    {
        // After a timer has fired this much too early, the delay gets longer instead.
        const long ToleranceTicks = 20 * TimeSpan.TicksPerMillisecond;
        var interval = Interval;
        if (interval.Ticks % TimeSpan.TicksPerSecond != 0)
            return delay;
        var end = clock.GetElapsedTime(0) + delay;
        var lateTicks = ((end.Ticks + ToleranceTicks) % TimeSpan.TicksPerSecond) - ToleranceTicks;
        return delay - TimeSpan.FromTicks(Math.Min(lateTicks, interval.Ticks / 20));
    }

    [LoggerMessage(200, LogLevel.Warning, "{Failure} Error: {Reason}")]
    static partial void LogFailure(ILogger log, string failure, string reason);
}
