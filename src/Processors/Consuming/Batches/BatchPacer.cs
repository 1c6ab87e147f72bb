namespace Pipeline.Processors.Consuming.Batches;

/// <summary>
/// Limits a consumer to one round, or a partition to one partial batch, per linger period on average. Unused time is
/// saved up, so occasional records are processed at once, and only a steady stream waits for fuller batches.
/// </summary>
/// <remarks>
/// A transaction costs about as much CPU time as a hundred events, so fuller batches are cheaper.
/// </remarks>
sealed class BatchPacer(TimeProvider clock)
{
    static readonly TimeSpan MaxSaved = TimeSpan.FromSeconds(3);

    TimeSpan _savedAtLastBatch = MaxSaved;
    long _lastBatchAt = clock.GetTimestamp();

    TimeSpan Saved => Clamp(_savedAtLastBatch + clock.GetElapsedTime(_lastBatchAt), MaxSaved);

    /// <summary>Returns how long a partial batch must wait for more records.</summary>
    public TimeSpan GetDelay(TimeSpan linger) => Clamp(linger - Saved, linger);

    public void OnStarted(TimeSpan linger) =>
        (_savedAtLastBatch, _lastBatchAt) = (Clamp(Saved - linger, MaxSaved), clock.GetTimestamp());

    static TimeSpan Clamp(TimeSpan time, TimeSpan max) => TimeSpan.FromTicks(Math.Clamp(time.Ticks, 0, max.Ticks));
}
