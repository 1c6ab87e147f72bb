using System.Collections.Concurrent;

namespace Pipeline.Analysis;

/// <summary>Tracks each algorithm's ratio of actual to estimated time, as an exponential moving average.</summary>
sealed class CostCorrections
{
    /// <summary>
    /// The weight of the latest call, and the bounds of its ratio. One slow call on a busy machine must not turn all
    /// later calls into long jobs.
    /// </summary>
    const double Weight = 0.1,
        MinRatio = 0.1,
        MaxRatio = 100;

    /// <summary>Shorter times reflect the clock, the cache and the thread pool rather than the algorithm.</summary>
    static readonly TimeSpan MinMeasurableTime = TimeSpan.FromMilliseconds(1);

    readonly ConcurrentDictionary<string, double> _factors = new(StringComparer.Ordinal);

    public double GetFactor(string algorithm) => _factors.GetValueOrDefault(algorithm, 1);

    public void Record(string algorithm, TimeSpan estimated, TimeSpan actual)
    {
        if (actual < MinMeasurableTime || estimated <= TimeSpan.Zero)
            return;
        var ratio = Math.Clamp(actual / estimated, MinRatio, MaxRatio);
        _factors.AddOrUpdate(
            algorithm,
            _ => 1 + (Weight * (ratio - 1)),
            (_, factor) => factor + (Weight * (ratio - factor))
        );
    }
}
