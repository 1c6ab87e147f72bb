using Pipeline.Hosting;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// Limits the time for parsing a batch, not including database calls. Code that hangs can't be canceled, so the process
/// is killed, and the partition's next owner finds the record with <see cref="PoisonGuard"/>.
/// </summary>
/// <remarks>
/// The timeout is split into consecutive intervals, so that a suspended process or machine uses up only one of them.
/// </remarks>
sealed class ProcessingDeadline(TimeSpan max, TimeProvider clock, Action<string>? end = null)
{
    const int Parts = 10;

    readonly Action<string> _end = end ?? EndProcess;

    /// <summary>Starts a timer that kills the process unless it is disposed before the deadline.</summary>
    public ITimer Start(string what)
    {
        var left = Parts;
        ITimer? timer = null;
        timer = clock.CreateTimer(
            _ =>
            {
                if (--left == 0)
                    _end($"{what}: not processed within {max.TotalSeconds} s");
                else
                    timer!.Change(max / Parts, Timeout.InfiniteTimeSpan);
            },
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        timer.Change(max / Parts, Timeout.InfiniteTimeSpan);
        return timer;
    }

    /// <summary>
    /// Kills the process without releasing its partitions, so that their next owners detect a crash. The reason goes
    /// straight to the console, because the logger's background thread wouldn't have time to write it.
    /// </summary>
    public static void EndProcess(string why)
    {
        Console.Error.WriteLine($"pipeline: exiting immediately. {why}");
        ProcessContext.Current.Kill();
    }
}
