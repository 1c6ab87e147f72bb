namespace Pipeline.Sinks.Postgres.Queues;

/// <summary>Tracks the load of live events in this process, so that background work can yield to them.</summary>
sealed class LiveWork(TimeProvider clock)
{
    /// <summary>
    /// The timeout is long enough that a slow commit doesn't look idle. Background work would slow that commit further.
    /// </summary>
    static readonly TimeSpan Lately = TimeSpan.FromSeconds(1),
        Window = TimeSpan.FromSeconds(1);

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    readonly Lock _sync = new();
    long _notedAt,
        _fullAt,
        _windowAt,
        _count;
    double _perSecond;

    public bool IsUnderWay => IsLately(ref _notedAt);

    /// <summary>Whether events are waiting to be stored, so that they need all the capacity.</summary>
    public bool HasBacklog => IsLately(ref _fullAt);

    /// <summary>The records per second in the last complete window.</summary>
    public double PerSecond => Volatile.Read(ref _perSecond);

    /// <summary>Returns as soon as there is no backlog, or after the timeout.</summary>
    public async Task YieldToBacklogAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        for (var started = clock.GetTimestamp(); HasBacklog && clock.GetElapsedTime(started) < timeout; )
            await Task.Delay(PollInterval, clock, cancellationToken);
    }

    bool IsLately(ref long time) => Volatile.Read(ref time) is > 0 and var at && clock.GetElapsedTime(at) < Lately;

    /// <param name="isFull">Whether the batch had no room for another record.</param>
    public void Note(long records, bool isFull)
    {
        lock (_sync)
        {
            var now = clock.GetTimestamp();
            if (_windowAt == 0 || clock.GetElapsedTime(_windowAt, now) > Window)
            {
                _perSecond = _windowAt == 0 ? 0 : _count / clock.GetElapsedTime(_windowAt, now).TotalSeconds;
                (_windowAt, _count) = (now, 0);
            }
            _count += records;
            Volatile.Write(ref _notedAt, now);
            if (isFull)
                Volatile.Write(ref _fullAt, now);
        }
    }
}
