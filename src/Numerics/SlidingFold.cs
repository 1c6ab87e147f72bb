using System.Buffers;

namespace Pipeline.Numerics;

/// <summary>
/// Computes sliding-window aggregates without subtraction (van Herk 1992; Gil and Werman 1993). The input is split into
/// window-sized blocks, so each window is a precomputed suffix of one block plus a running prefix of the next. This
/// needs three merges per value and a window-sized pooled buffer.
/// </summary>
static class SlidingFold
{
    /// <param name="results">Receives x.Length − window + 1 results. It must not overlap the input.</param>
    /// <returns>The number of results.</returns>
    public static int Run<TPart>(ReadOnlySpan<double> x, int window, int ddof, Span<double> results)
        where TPart : unmanaged, IWindow<TPart>
    {
        var count = x.Length - window + 1;
        var rented = ArrayPool<TPart>.Shared.Rent(window);
        var suffixes = rented.AsSpan(0, window);
        for (var start = 0; start < count; start += window)
        {
            suffixes[window - 1] = TPart.Of(x[start + window - 1]);
            for (var i = window - 2; i >= 0; i--)
                suffixes[i] = TPart.Merge(TPart.Of(x[start + i]), suffixes[i + 1]);
            results[start] = TPart.Result(suffixes[0], window, ddof);
            var nextBlockStart = start + window;
            var windowsInBlock = Math.Min(window, count - start);
            if (windowsInBlock <= 1)
                continue;
            var prefix = TPart.Of(x[nextBlockStart]);
            results[start + 1] = TPart.Result(TPart.Merge(suffixes[1], prefix), window, ddof);
            for (var i = 2; i < windowsInBlock; i++)
            {
                prefix = TPart.Merge(prefix, TPart.Of(x[nextBlockStart + i - 1]));
                results[start + i] = TPart.Result(TPart.Merge(suffixes[i], prefix), window, ddof);
            }
        }
        ArrayPool<TPart>.Shared.Return(rented);
        return count;
    }
}
