namespace Pipeline.Numerics;

/// <summary>
/// Counts values in equal-width bins, following NumPy. Each bin includes its lower edge, and the last bin also includes
/// its upper edge. A zero-width range is widened by 0.5 on each side, and values outside the range are ignored. A NaN
/// that isn't omitted causes <see cref="KernelFault.NotFinite"/>, as does an infinity if no range is specified.
/// </summary>
static class Histogram
{
    /// <param name="range">The range that the bins cover, or null to use the minimum and maximum.</param>
    /// <param name="counts">Receives the count of each bin.</param>
    /// <param name="edges">Receives the bin edges. Its length must be the number of bins plus one.</param>
    public static KernelError Of(
        ReadOnlySpan<double> x,
        (double Low, double High)? range,
        NanPolicy nan,
        Span<long> counts,
        Span<double> edges
    )
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(edges.Length, counts.Length + 1);
        if (counts.IsEmpty)
            return KernelError.Bad("bins");
        if (range is { } bounds && !(bounds.Low <= bounds.High && double.IsFinite(bounds.High - bounds.Low)))
            return KernelError.Bad("range");
        using var filtered = Kept.Of(x, nan == NanPolicy.Propagate && range is null ? NanPolicy.Raise : nan);
        if (filtered.Error.Fault != KernelFault.None)
            return filtered.Error;
        if (filtered.HasNan)
            return Kept.Of(x, NanPolicy.Raise).Error;
        var (low, high) = range
            ?? (
                Extremes.Min(filtered.Values, NanPolicy.Propagate).Value,
                Extremes.Max(filtered.Values, NanPolicy.Propagate).Value
            );
        if (!double.IsFinite(low) || !double.IsFinite(high))
            return Kept.Of(x, NanPolicy.Raise).Error;
        if (!double.IsFinite(high - low))
            return KernelError.Overflow;
        if (low == high)
            (low, high) = (low - 0.5, high + 0.5);
        FillEdges(low, high, edges);
        CountValues(filtered.Values, edges, counts);
        return KernelError.None;
    }

    static void FillEdges(double low, double high, Span<double> edges)
    {
        var step = (high - low) / (edges.Length - 1);
        for (var i = 0; i < edges.Length; i++)
            edges[i] = (i * step) + low;
        edges[^1] = high;
    }

    static void CountValues(ReadOnlySpan<double> x, ReadOnlySpan<double> edges, Span<long> counts)
    {
        counts.Clear();
        double low = edges[0],
            high = edges[^1],
            width = high - low,
            binsPerUnit = counts.Length / width;
        var isTinyRange = double.IsInfinity(binsPerUnit);
        foreach (var value in x)
        {
            if (!(value >= low && value <= high))
                continue;
            var bin = Math.Min(
                (int)(isTinyRange ? (value - low) / width * counts.Length : (value - low) * binsPerUnit),
                counts.Length - 1
            );
            // Rounding can make the index off by one.
            if (value < edges[bin])
                bin--;
            else if (value >= edges[bin + 1] && bin != counts.Length - 1)
                bin++;
            counts[bin]++;
        }
    }
}
