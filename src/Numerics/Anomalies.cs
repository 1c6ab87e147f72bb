using System.Numerics;

namespace Pipeline.Numerics;

/// <summary>
/// Outlier bounds. A value below <see cref="Low"/> or above <see cref="High"/> is an outlier. For Tukey's fences,
/// <see cref="From"/> and <see cref="To"/> are Q1 and Q3. Otherwise, both are the center (mean or median).
/// </summary>
readonly record struct Fences(double Low, double High, double From, double To, double Spread)
{
    /// <summary>
    /// Returns the signed distance from the interval [From, To] in units of <see cref="Spread"/>. If the spread is 0,
    /// the score is 0 inside the interval and infinite outside it.
    /// </summary>
    public double Score(double value) =>
        value > To ? (value - To) / Spread
        : value < From ? (value - From) / Spread
        : 0;
}

/// <summary>
/// Detects outliers by z-score, median absolute deviation or interquartile range. A propagated NaN or an infinite mean
/// makes the bounds NaN, and then no value is an outlier.
/// </summary>
static unsafe class Anomalies
{
    /// <summary>√(π/2), the ratio of standard deviation to mean absolute deviation for normal data.</summary>
    const double MeanDeviationScale = 1.2533141373155001;

    /// <summary>
    /// Returns the z-score bounds, mean ± threshold · standard deviation. With n values, the highest possible score is
    /// (n − 1)/√n, so the usual threshold of 3 finds no outliers in fewer than 11 values.
    /// </summary>
    public static Outcome<Fences> ByScore(ReadOnlySpan<double> x, double threshold, int ddof, NanPolicy nan)
    {
        if (!(threshold > 0))
            return KernelError.Bad("threshold");
        if (ddof < 0)
            return KernelError.Bad("ddof");
        var moments = Moment.Of<ToSecond>(x, nan);
        if (moments.Failed)
            return moments.Error;
        if (moments.Value.Count <= ddof)
            return KernelError.TooFew(ddof + 1, moments.Value.Count);
        return CreateSymmetricFences(moments.Value.Average, moments.Value.Deviation(ddof), threshold);
    }

    /// <summary>
    /// Returns the modified z-score bounds, median ± threshold · 1.4826 · median absolute deviation (Iglewicz and
    /// Hoaglin 1993, who recommend a threshold of 3.5). If more than half of the values are equal, that deviation is 0,
    /// so the spread falls back to 1.2533 · mean absolute deviation.
    /// </summary>
    public static Outcome<Fences> ByMedian(ReadOnlySpan<double> x, double threshold, NanPolicy nan)
    {
        if (!(threshold > 0))
            return KernelError.Bad("threshold");
        using var filtered = Kept.Of(x, nan);
        if (filtered.Error.Fault != KernelFault.None)
            return filtered.Error;
        if (filtered.HasNan)
            return CreateSymmetricFences(double.NaN, double.NaN, threshold);
        var center = Median.Compute(filtered.Values);
        var spread = Median.NormalScale * Median.MedianDistance(filtered.Values, center);
        return CreateSymmetricFences(
            center,
            spread == 0 ? MeanDeviationScale * Median.MeanDistance(filtered.Values, center) : spread,
            threshold
        );
    }

    /// <summary>
    /// Returns Tukey's fences (1977), Q1 − k · IQR and Q3 + k · IQR. Usually k is 1.5. A value's score is its distance
    /// beyond the nearer quartile, in IQRs.
    /// </summary>
    public static Outcome<Fences> ByQuartiles(ReadOnlySpan<double> x, double k, QuantileMethod method, NanPolicy nan)
    {
        if (!(k >= 0))
            return KernelError.Bad("k");
        Span<double> quartiles = stackalloc double[2];
        var error = Quantiles.Of(x, [0.25, 0.75], method, nan, quartiles);
        if (error.Fault != KernelFault.None)
            return error;
        double q1 = quartiles[0],
            q3 = quartiles[1],
            iqr = q3 - q1;
        return new Fences(q1 - (k * iqr), q3 + (k * iqr), q1, q3, iqr);
    }

    /// <summary>Writes as many outlier indexes as fit, in ascending order. NaN is never an outlier.</summary>
    /// <returns>The total number of outliers, including those that didn't fit.</returns>
    public static int Beyond(ReadOnlySpan<double> x, in Fences fences, Span<int> indexes) =>
        Simd.Width switch
        {
            512 => FindOutliers<Lanes512>(x, fences, indexes),
            256 => FindOutliers<Lanes256>(x, fences, indexes),
            _ => FindOutliers<LanesScalar>(x, fences, indexes),
        };

    static int FindOutliers<T>(ReadOnlySpan<double> x, in Fences fences, Span<int> indexes)
        where T : struct, ILanes<T>
    {
        T low = T.All(fences.Low),
            high = T.All(fences.High);
        int count = 0,
            i = 0;
        fixed (double* values = x)
        {
            for (; i < x.Length; i += Lanes.Count)
            {
                var vector =
                    i <= x.Length - Lanes.Count
                        ? T.Load(values + i)
                        : Lanes.Partial<T>(values + i, x.Length - i, double.NaN);
                for (var bits = T.Less(vector, low) | T.Less(high, vector); bits != 0; bits &= bits - 1)
                {
                    if (count < indexes.Length)
                        indexes[count] = i + BitOperations.TrailingZeroCount(bits);
                    count++;
                }
            }
        }
        return count;
    }

    static Fences CreateSymmetricFences(double center, double spread, double threshold) =>
        new(center - (threshold * spread), center + (threshold * spread), center, center, spread);
}
