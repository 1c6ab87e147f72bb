using MathNet.Numerics.Statistics;

namespace Pipeline.Features.Statistics.Insights;

/// <summary>Statistics that outliers barely affect.</summary>
static class RobustTrend
{
    /// <summary>
    /// The Theil–Sen estimator: the median of the slopes between all pairs of points. It tolerates up to 29% outliers.
    /// </summary>
    /// <param name="values">The values at steps 0, 1, 2 and so on; null for a step without one.</param>
    /// <returns>The change per step; null with fewer than two values.</returns>
    public static double? Slope(IReadOnlyList<double?> values)
    {
        var slopes = new List<double>();
        for (var i = 0; i < values.Count; i++)
        for (var j = i + 1; j < values.Count; j++)
            if (values[i] is { } before && values[j] is { } after)
                slopes.Add((after - before) / (j - i));
        slopes.Sort();
        return Percentile([.. slopes], 0.5);
    }

    /// <summary>The R-7 quantile (Hyndman and Fan 1996), as in NumPy and Excel; null if there are no values.</summary>
    public static double? Percentile(double[] sorted, double p) =>
        sorted.Length == 0 ? null : SortedArrayStatistics.QuantileCustom(sorted, p, QuantileDefinition.R7);
}
