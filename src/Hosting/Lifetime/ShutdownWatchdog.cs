using System.Runtime.InteropServices;

namespace Pipeline.Hosting.Lifetime;

/// <summary>
/// Exits the process if a graceful shutdown takes too long or a second signal arrives. The .NET host ignores a second
/// signal. The watchdog is outside the service container, so that it still works when a service hangs.
/// </summary>
sealed class ShutdownWatchdog : IDisposable
{
    readonly TimeProvider _clock;
    readonly TimeSpan _timeout;
    readonly List<PosixSignalRegistration> _signals;
    int _signalCount;
    ITimer? _deadline;

    public ShutdownWatchdog(TimeSpan timeout, TimeProvider clock, CancellationToken stopping)
    {
        (_timeout, _clock) = (timeout, clock);
        _signals = [Register(PosixSignal.SIGINT, 2), Register(PosixSignal.SIGTERM, 15)];
        stopping.Register(() =>
            _deadline = _clock.CreateTimer(
                _ => Exit(1, $"the shutdown took more than {_timeout.TotalSeconds} s"),
                null,
                _timeout,
                Timeout.InfiniteTimeSpan
            )
        );
    }

    /// <param name="number">The POSIX signal number, which differs from the negative PosixSignal value.</param>
    PosixSignalRegistration Register(PosixSignal signal, int number) => PosixSignalRegistration.Create(signal, _ =>
        {
            // .NET's host handles the first signal by starting a graceful shutdown.
            if (Interlocked.Increment(ref _signalCount) > 1)
                Exit(128 + number, $"received signal {number} a second time");
        });

    /// <summary>Writes the reason to standard error and exits. The logger's queue would never be flushed.</summary>
    static void Exit(int code, string reason)
    {
        Console.Error.WriteLine($"exiting immediately: {reason}");
        ProcessContext.Current.Exit(code);
    }

    public void Dispose()
    {
        _deadline?.Dispose();
        _signals.ForEach(s => s.Dispose());
    }
}
