namespace Pipeline.Hosting.Resilience;

/// <summary>
/// Exponential backoff for retries. The delay doubles from 100 ms to 5 s. Jitter reduces it by up to half, so that
/// callers don't all retry at once.
/// </summary>
static class Backoff
{
    public static readonly TimeSpan Min = TimeSpan.FromMilliseconds(100),
        Max = TimeSpan.FromSeconds(5);

    /// <summary>Returns the delay before the next attempt.</summary>
    /// <param name="failures">The number of earlier failures, which is 0 for the first retry.</param>
    public static TimeSpan After(int failures, Random? random = null) =>
        TimeSpan.FromTicks(
            (long)(
                Math.Min(Min.Ticks * Math.Pow(2, Math.Min(failures, 10)), Max.Ticks)
                * (0.5 + ((random ?? Random.Shared).NextDouble() / 2))
            )
        );
}
