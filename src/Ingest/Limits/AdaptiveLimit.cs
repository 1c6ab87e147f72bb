namespace Pipeline.Ingest.Limits;

/// <summary>
/// Adapts the limit on bytes in flight to the latency of batches, because more bytes in flight make each batch wait
/// longer. The limit drops quickly while batches are slow, and recovers gradually (AIMD).
/// </summary>
sealed class AdaptiveLimit(long max, long min, TimeProvider clock)
{
    const double Fall = 0.75;

    /// <summary>The increase per second, as a fraction of the maximum limit.</summary>
    const double Rise = 1.0 / 32;

    static readonly TimeSpan TooLong = TimeSpan.FromSeconds(2),
        Step = TimeSpan.FromSeconds(1);

    readonly Lock _sync = new();
    readonly long _max = max;
    long _current = max;
    long _changedAt = clock.GetTimestamp();

    public long Current => Volatile.Read(ref _current);

    /// <param name="took">The time from receiving a batch's last byte until its response is ready.</param>
    public void Note(TimeSpan took)
    {
        if (took <= TooLong && Current == _max)
            return;
        lock (_sync)
        {
            if (clock.GetElapsedTime(_changedAt) < Step)
                return;
            _changedAt = clock.GetTimestamp();
            var next = took > TooLong ? Current * Fall : Current + (_max * Rise);
            Volatile.Write(ref _current, Math.Clamp((long)next, min, _max));
        }
    }
}
