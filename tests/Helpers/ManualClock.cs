using Microsoft.Extensions.Time.Testing;

namespace Pipeline.Helpers;

/// <summary>
/// A clock that only advances when a test advances it. It counts the pending timers, so that a test can wait for them
/// before it advances the clock.
/// </summary>
public sealed class ManualClock(DateTimeOffset start) : FakeTimeProvider(start)
{
    int _waiting;

    public int PendingTimers => Volatile.Read(ref _waiting);

    /// <summary>Counts from the clock's start, so that a double holds the timestamp exactly.</summary>
    public override long GetTimestamp() => (GetUtcNow() - Start).Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new CountedTimer(this);
        timer.Begin(
            base.CreateTimer(
                s =>
                {
                    timer.SetPending(period > TimeSpan.Zero);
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
        readonly Lock _lock = new();
        ITimer? _timer;
        bool _isPending;

        public void Begin(ITimer timer) => _timer = timer;

        public void SetPending(bool isPending)
        {
            lock (_lock)
            {
                if (_isPending != isPending)
                    Interlocked.Add(ref clock._waiting, isPending ? 1 : -1);
                _isPending = isPending;
            }
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            // Count the timer only once it is set. Otherwise a test could advance the clock too early.
            lock (_lock)
            {
                var isChanged = _timer!.Change(dueTime, period);
                SetPending(dueTime > TimeSpan.Zero || (dueTime == TimeSpan.Zero && period > TimeSpan.Zero));
                return isChanged;
            }
        }

        public void Dispose()
        {
            SetPending(false);
            _timer!.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
