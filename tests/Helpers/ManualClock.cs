using Microsoft.Extensions.Time.Testing;

namespace Pipeline.Helpers;

/// <summary>
/// A clock that stands still until a test moves it, and says how many timers wait: then a test may move it.
/// </summary>
public sealed class ManualClock(DateTimeOffset start) : FakeTimeProvider(start)
{
    int _waiting;

    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>From its start: a double holds these to the tick.</summary>
    public override long GetTimestamp() => (GetUtcNow() - Start).Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new CountedTimer(this);
        timer.Begin(
            base.CreateTimer(
                s =>
                {
                    timer.Waits(period > TimeSpan.Zero);
                    callback(s);
                },
                state,
                Timeout.InfiniteTimeSpan,
                period
            )
        );
        timer.Change(dueTime, period);
        return timer;
    }

    sealed class CountedTimer(ManualClock clock) : ITimer
    {
        ITimer? _timer;
        int _waits;

        public void Begin(ITimer timer) => _timer = timer;

        public void Waits(bool waits)
        {
            if (Interlocked.Exchange(ref _waits, waits ? 1 : 0) is var before && before != (waits ? 1 : 0))
                Interlocked.Add(ref clock._waiting, waits ? 1 : -1);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Waits(dueTime >= TimeSpan.Zero);
            return _timer!.Change(dueTime, period);
        }

        public void Dispose()
        {
            Waits(false);
            _timer!.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
