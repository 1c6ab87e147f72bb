namespace Pipeline.Ingest.Limits;

/// <summary>
/// Adapts the limit on bytes in flight to the latency of batches, because more bytes in flight make each batch wait
/// longer. The limit drops quickly while batches are slow, and recovers gradually (AIMD).
/// </summary>
sealed class AdaptiveLimit(long max, long min, TimeProvider clock)
{
    const double DecreaseFactor = 0.75;

    /// <summary>The increase per second, as a fraction of the maximum limit.</summary>
    const double IncreaseFraction = 1.0 / 32;

    static readonly TimeSpan LatencyThreshold = TimeSpan.FromSeconds(2),
        AdjustmentInterval = TimeSpan.FromSeconds(1);

    readonly Lock _sync = new();
    readonly long _max = max;
    long _current = max;
    long _changedAt = clock.GetTimestamp();

    public long Current => Volatile.Read(ref _current);

    /// <param name="latency">The time from receiving a batch's last byte until its response is ready.</param>
    public void RecordLatency(TimeSpan latency)
    {
        if (latency <= LatencyThreshold && Current == _max)
            return;
        lock (_sync)
        {
            if (clock.GetElapsedTime(_changedAt) < AdjustmentInterval)
                return;
            _changedAt = clock.GetTimestamp();
            var next = latency > LatencyThreshold ? Current * DecreaseFactor : Current + (_max * IncreaseFraction);
            Volatile.Write(ref _current, Math.Clamp((long)next, min, _max));
        }
    }
}
