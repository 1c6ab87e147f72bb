namespace Pipeline.Numerics;

/// <summary>
/// Selects several order statistics in place (Hoare 1961). Like introselect, it has a depth limit, after which it sorts
/// the remaining values.
/// </summary>
static class Quickselect
{
    const int SortThreshold = 24;

    /// <param name="offset">The rank, in the whole series, of the smallest value in <paramref name="a"/>.</param>
    public static void Of(Span<double> a, int offset, ReadOnlySpan<int> ranks, Span<double> values) =>
        Select(a, offset, ranks, values, 2 * (32 - int.LeadingZeroCount(a.Length)));

    static void Select(Span<double> a, int offset, ReadOnlySpan<int> ranks, Span<double> values, int remainingDepth)
    {
        while (!ranks.IsEmpty)
        {
            if (a.Length <= SortThreshold || remainingDepth-- == 0)
            {
                a.Sort();
                for (var i = 0; i < ranks.Length; i++)
                    values[i] = a[ranks[i] - offset];
                return;
            }
            var splitIndex = Partition(a);
            var leftRankCount = 0;
            while (leftRankCount < ranks.Length && ranks[leftRankCount] - offset < splitIndex)
                leftRankCount++;
            Select(a[..splitIndex], offset, ranks[..leftRankCount], values, remainingDepth);
            a = a[splitIndex..];
            ranks = ranks[leftRankCount..];
            values = values[leftRankCount..];
            offset += splitIndex;
        }
    }

    /// <summary>
    /// Partitions the span around a pivot and returns the start of the right part. Both scans stop at values equal to
    /// the pivot, so duplicates are split evenly.
    /// </summary>
    static int Partition(Span<double> a)
    {
        var pivot = MedianOfThree(
            MedianOfThree(a[0], a[a.Length / 8], a[a.Length / 4]),
            MedianOfThree(a[(a.Length / 2) - 1], a[a.Length / 2], a[(a.Length / 2) + 1]),
            MedianOfThree(a[^1], a[a.Length - (a.Length / 8)], a[a.Length - (a.Length / 4)])
        );
        int i = -1,
            j = a.Length;
        while (true)
        {
            while (a[++i] < pivot) { }
            while (a[--j] > pivot) { }
            if (i >= j)
                return i == 0 ? 1 : i;
            (a[i], a[j]) = (a[j], a[i]);
        }
    }

    static double MedianOfThree(double a, double b, double c) => Math.Max(Math.Min(a, b), Math.Min(Math.Max(a, b), c));
}
