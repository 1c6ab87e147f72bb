using System.Collections.Concurrent;
using Pipeline.Numerics;

namespace Pipeline.Analysis;

/// <summary>
/// Tracks the ratio of measured to estimated running time for each algorithm, as an exponential moving average.
/// </summary>
sealed class CostCorrections
{
    /// <summary>
    /// The weight of the latest call, and the bounds of its ratio. One slow call on a busy machine must not turn all
    /// later calls into long jobs.
    /// </summary>
    const double Weight = 0.1,
        Least = 0.1,
        Most = 100;

    /// <summary>Shorter times reflect the clock, the cache and the thread pool rather than the algorithm.</summary>
    static readonly TimeSpan Measurable = TimeSpan.FromMilliseconds(1);

    readonly ConcurrentDictionary<string, double> _factors = new(StringComparer.Ordinal);

    public double Correction(string algorithm) => _factors.GetValueOrDefault(algorithm, 1);

    public void Note(string algorithm, TimeSpan estimated, TimeSpan took)
    {
        if (took < Measurable || estimated <= TimeSpan.Zero)
            return;
        var seen = Math.Clamp(took / estimated, Least, Most);
        _factors.AddOrUpdate(
            algorithm,
            _ => 1 + (Weight * (seen - 1)),
            (_, factor) => factor + (Weight * (seen - factor))
        );
    }
}
