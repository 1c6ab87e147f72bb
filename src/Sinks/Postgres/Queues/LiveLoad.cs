namespace Pipeline.Sinks.Postgres.Queues;

/// <summary>Tracks the load of live events in this process, so that background work can yield to them.</summary>
sealed class LiveLoad(TimeProvider clock)
{
    /// <summary>
    /// A slow commit must not count as idle time, or background work would start and slow it down further.
    /// </summary>
    static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(1),
        Window = TimeSpan.FromSeconds(1);

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    readonly Lock _sync = new();
    long _lastBatchAt,
        _lastFullBatchAt,
        _windowStart,
        _count;
    double _perSecond;

    public bool IsActive => IsRecent(ref _lastBatchAt);

    /// <summary>Whether a recent batch was full, which suggests that more events are waiting.</summary>
    public bool HasBacklog => IsRecent(ref _lastFullBatchAt);

    /// <summary>The records per second in the last complete window.</summary>
    public double RecordsPerSecond => Volatile.Read(ref _perSecond);

    /// <summary>Returns as soon as there is no backlog, or after the timeout.</summary>
    public async Task YieldToBacklogAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        for (var started = clock.GetTimestamp(); HasBacklog && clock.GetElapsedTime(started) < timeout; )
            await Task.Delay(PollInterval, clock, cancellationToken);
    }

    bool IsRecent(ref long time) => Volatile.Read(ref time) is > 0 and var at && clock.GetElapsedTime(at) < IdleTimeout;

    /// <param name="isFull">Whether the batch had no room for another record.</param>
    public void RecordBatch(long records, bool isFull)
    {
        lock (_sync)
        {
            var now = clock.GetTimestamp();
            if (_windowStart == 0 || clock.GetElapsedTime(_windowStart, now) > Window)
            {
                _perSecond = _windowStart == 0 ? 0 : _count / clock.GetElapsedTime(_windowStart, now).TotalSeconds;
                (_windowStart, _count) = (now, 0);
            }
            _count += records;
            Volatile.Write(ref _lastBatchAt, now);
            if (isFull)
                Volatile.Write(ref _lastFullBatchAt, now);
        }
    }
}
