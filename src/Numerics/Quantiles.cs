using System.Buffers;

namespace Pipeline.Numerics;

/// <summary>
/// Computes quantiles with any <see cref="QuantileMethod"/>. <see cref="Selection"/> finds all order statistics
/// together, without a full sort. A propagated NaN makes every result NaN. The pooled scratch memory is at most about
/// the size of the input.
/// </summary>
static class Quantiles
{
    /// <summary>A field, because a constant span allocates in a Debug build.</summary>
    static readonly double[] Quartiles = [0.25, 0.75];

    /// <param name="p">The probabilities, each from 0 to 1, in any order.</param>
    /// <param name="results">Receives one quantile per probability.</param>
    public static KernelError Of(
        ReadOnlySpan<double> x,
        ReadOnlySpan<double> p,
        QuantileMethod method,
        NanPolicy nan,
        Span<double> results
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(results.Length, p.Length);
        if (method is < QuantileMethod.R1 or > QuantileMethod.R9)
            return KernelError.Bad("method");
        foreach (var probability in p)
            if (!(probability is >= 0 and <= 1))
                return KernelError.Bad("p");
        using var filtered = Kept.Of(x, nan);
        if (filtered.Error.Fault != KernelFault.None)
            return filtered.Error;
        if (filtered.HasNan)
            results[..p.Length].Fill(double.NaN);
        else
            Compute(filtered.Values, p, method, results);
        return KernelError.None;
    }

    public static Outcome<double> Of(ReadOnlySpan<double> x, double p, QuantileMethod method, NanPolicy nan)
    {
        Span<double> result = stackalloc double[1];
        var error = Of(x, [p], method, nan, result);
        return error.Fault == KernelFault.None ? result[0] : error;
    }

    /// <summary>Returns the interquartile range.</summary>
    public static Outcome<double> Iqr(ReadOnlySpan<double> x, QuantileMethod method, NanPolicy nan)
    {
        Span<double> quartiles = stackalloc double[2];
        var error = Of(x, Quartiles, method, nan, quartiles);
        if (error.Fault != KernelFault.None)
            return error;
        var iqr = quartiles[1] - quartiles[0];
        return double.IsInfinity(iqr) && double.IsFinite(quartiles[0]) && double.IsFinite(quartiles[1])
            ? new Outcome<double>(iqr, KernelError.Overflow)
            : iqr;
    }

    static void Compute(ReadOnlySpan<double> x, ReadOnlySpan<double> p, QuantileMethod method, Span<double> results)
    {
        var ranks = ArrayPool<int>.Shared.Rent(2 * p.Length);
        var rankValues = ArrayPool<double>.Shared.Rent(2 * p.Length);
        for (var i = 0; i < p.Length; i++)
        {
            var position = QuantilePlace.Of(p[i], x.Length, method);
            (ranks[2 * i], ranks[(2 * i) + 1]) = (position.Lower, position.Upper);
        }
        var sortedRanks = ranks.AsSpan(0, 2 * p.Length);
        sortedRanks.Sort();
        sortedRanks = sortedRanks[..RemoveDuplicates(sortedRanks)];
        Selection.Of(x, sortedRanks, rankValues);
        for (var i = 0; i < p.Length; i++)
        {
            var position = QuantilePlace.Of(p[i], x.Length, method);
            results[i] = position.Between(
                rankValues[sortedRanks.BinarySearch(position.Lower)],
                rankValues[sortedRanks.BinarySearch(position.Upper)]
            );
        }
        ArrayPool<int>.Shared.Return(ranks);
        ArrayPool<double>.Shared.Return(rankValues);
    }

    static int RemoveDuplicates(Span<int> sorted)
    {
        var count = 0;
        foreach (var rank in sorted)
            if (count == 0 || sorted[count - 1] != rank)
                sorted[count++] = rank;
        return count;
    }
}
