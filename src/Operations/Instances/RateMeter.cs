namespace Pipeline.Operations.Instances;

/// <summary>Turns the samples of a growing total into a rate. Not thread-safe.</summary>
/// <param name="intervals">The rate covers the time since this many samples ago.</param>
sealed class RateMeter(TimeProvider clock, int intervals)
{
    readonly Queue<(long Timestamp, long Total)> _samples = [];

    /// <returns>The increase per second, or null for the first sample.</returns>
    public double? Add(long total)
    {
        double? rate = _samples.TryPeek(out var oldest)
            ? (total - oldest.Total) / Math.Max(1, clock.GetElapsedTime(oldest.Timestamp).TotalSeconds)
            : null;
        _samples.Enqueue((clock.GetTimestamp(), total));
        if (_samples.Count > intervals)
            _samples.Dequeue();
        return rate;
    }
}
