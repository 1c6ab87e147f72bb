using System.Buffers;

namespace Pipeline.Numerics;

/// <summary>
/// Computes a rolling median by keeping the window sorted in a pooled buffer. Each step removes one value and inserts
/// another, using a binary search and shifting the later values.
/// </summary>
static class SlidingMedian
{
    public static int Run(ReadOnlySpan<double> x, int window, Span<double> results, CancellationToken cancel)
    {
        var rented = ArrayPool<double>.Shared.Rent(window);
        var count = 0;
        for (var i = 0; i < x.Length; i++)
        {
            if (i % 4096 == 0 && cancel.IsCancellationRequested)
                break;
            if (i >= window && !double.IsNaN(x[i - window]))
                Remove(rented.AsSpan(0, count--), x[i - window]);
            if (!double.IsNaN(x[i]))
                Insert(rented.AsSpan(0, ++count), x[i]);
            if (i >= window - 1)
                results[i - window + 1] = count == window ? GetMedian(rented, window) : double.NaN;
        }
        ArrayPool<double>.Shared.Return(rented);
        cancel.ThrowIfCancellationRequested();
        return x.Length - window + 1;
    }

    static void Remove(Span<double> sorted, double value)
    {
        var index = LowerBound(sorted, value);
        sorted[(index + 1)..].CopyTo(sorted[index..]);
    }

    static void Insert(Span<double> sorted, double value)
    {
        var existing = sorted[..^1];
        var index = LowerBound(existing, value);
        existing[index..].CopyTo(sorted[(index + 1)..]);
        sorted[index] = value;
    }

    /// <summary>Returns the index of the first element that is not less than <paramref name="value"/>.</summary>
    static int LowerBound(ReadOnlySpan<double> sorted, double value)
    {
        int low = 0,
            high = sorted.Length;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (sorted[middle] < value)
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }

    static double GetMedian(double[] sorted, int count)
    {
        if (count % 2 != 0)
            return sorted[count / 2] + 0.0;
        double low = sorted[(count / 2) - 1],
            high = sorted[count / 2],
            sum = low + high;
        return double.IsInfinity(sum) ? (low / 2) + (high / 2) : sum / 2;
    }
}
