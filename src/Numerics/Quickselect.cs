using System.Runtime.CompilerServices;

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
            var pivot = ChoosePivot(a);
            var splitIndex = Partition(a, pivot);
            // If the pivot is the smallest value, its copies are split off instead. They need no further work.
            var isLeftEqual = splitIndex == 0;
            if (isLeftEqual)
                splitIndex = double.IsPositiveInfinity(pivot) ? a.Length : Partition(a, Math.BitIncrement(pivot));
            var leftRankCount = 0;
            while (leftRankCount < ranks.Length && ranks[leftRankCount] - offset < splitIndex)
                leftRankCount++;
            if (isLeftEqual)
                values[..leftRankCount].Fill(pivot);
            else
                Select(a[..splitIndex], offset, ranks[..leftRankCount], values, remainingDepth);
            a = a[splitIndex..];
            ranks = ranks[leftRankCount..];
            values = values[leftRankCount..];
            offset += splitIndex;
        }
    }

    /// <summary>
    /// Moves the values below a limit to the start, and returns their number. The loop has no branch on a value, which
    /// the processor would mispredict half of the time.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    static int Partition(Span<double> a, double limit)
    {
        var below = 0;
        for (var i = 0; i < a.Length; i++)
        {
            var value = a[i];
            a[i] = a[below];
            a[below] = value;
            below += value < limit ? 1 : 0;
        }
        return below;
    }

    static double ChoosePivot(Span<double> a) =>
        MedianOfThree(
            MedianOfThree(a[0], a[a.Length / 8], a[a.Length / 4]),
            MedianOfThree(a[(a.Length / 2) - 1], a[a.Length / 2], a[(a.Length / 2) + 1]),
            MedianOfThree(a[^1], a[a.Length - (a.Length / 8)], a[a.Length - (a.Length / 4)])
        );

    static double MedianOfThree(double a, double b, double c) => Math.Max(Math.Min(a, b), Math.Min(Math.Max(a, b), c));
}
