using Pipeline.Hosting.Lifetime;

namespace Pipeline.Processors.Consuming.Failures;

/// <summary>
/// Limits the time for parsing a batch, not including database calls. Code that hangs can't be canceled, so the process
/// is killed, and the partition's next owner finds the record with <see cref="PoisonGuard"/>.
/// </summary>
/// <remarks>The timeout is split into intervals, so suspending the process or machine uses up only one.</remarks>
sealed class ProcessingDeadline(TimeSpan timeout, TimeProvider clock, Action<string>? onExpired = null)
{
    const int IntervalCount = 10;

    readonly Action<string> _onExpired = onExpired ?? KillProcess;

    /// <summary>Starts a timer that kills the process at the deadline. Dispose the timer to cancel it.</summary>
    public ITimer Start(string description)
    {
        var intervalsLeft = IntervalCount;
        ITimer? timer = null;
        timer = clock.CreateTimer(
            _ =>
            {
                if (--intervalsLeft == 0)
                    _onExpired($"{description}: not processed within {timeout.TotalSeconds} s");
                else
                    timer!.Change(timeout / IntervalCount, Timeout.InfiniteTimeSpan);
            },
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        timer.Change(timeout / IntervalCount, Timeout.InfiniteTimeSpan);
        return timer;
    }

    /// <summary>
    /// Kills the process without releasing its partitions, so that their next owners detect a crash. The reason goes
    /// straight to the console, because the logger's background thread wouldn't have time to write it.
    /// </summary>
    public static void KillProcess(string reason)
    {
        Console.Error.WriteLine($"pipeline: exiting immediately. {reason}");
        ProcessContext.Current.Kill();
    }
}
