using System.Buffers;

namespace Pipeline.Numerics;

/// <summary>
/// Selects order statistics with the Floyd–Rivest algorithm (1975). A sorted sample gives a narrow value range
/// (bracket) for each rank. One pass collects the values inside the brackets and counts those outside, which leaves a
/// few percent of the input to search. This takes linear time. If a bracket misses its rank or there are many ties, the
/// fallback is <see cref="Quickselect"/>, so the worst case is O(n log n).
/// </summary>
static class Selection
{
    /// <summary>Shorter inputs use quickselect, because the sample would be a large part of the input.</summary>
    const int MinLengthForBrackets = 8192;

    /// <summary>Above this limit, quickselect is used, because each bracket adds a scan of all values.</summary>
    const int MaxBrackets = 16;

    /// <param name="x">The input, which must not be empty or contain NaN.</param>
    /// <param name="ranks">Distinct zero-based ranks in ascending order.</param>
    /// <param name="values">Receives the value at each rank. −0 is returned as +0.</param>
    public static void Of(ReadOnlySpan<double> x, ReadOnlySpan<int> ranks, Span<double> values)
    {
        if (x.Length < MinLengthForBrackets || !TrySelectWithBrackets(x, ranks, values))
            QuickselectOnCopy(x, ranks, values);
        for (var i = 0; i < ranks.Length; i++)
            values[i] += 0.0;
    }

    static void QuickselectOnCopy(ReadOnlySpan<double> x, ReadOnlySpan<int> ranks, Span<double> values)
    {
        var rented = ArrayPool<double>.Shared.Rent(x.Length);
        var copy = rented.AsSpan(0, x.Length);
        x.CopyTo(copy);
        Quickselect.Of(copy, 0, ranks, values);
        ArrayPool<double>.Shared.Return(rented);
    }

    static bool TrySelectWithBrackets(ReadOnlySpan<double> x, ReadOnlySpan<int> ranks, Span<double> values)
    {
        Span<Bracket> brackets = stackalloc Bracket[MaxBrackets];
        var count = Sample.Brackets(x, ranks, brackets);
        if (count == 0)
            return false;
        brackets = brackets[..count];
        var capacity = 0;
        foreach (ref var bracket in brackets)
            (bracket.Start, capacity) = (capacity, capacity + bracket.Room);
        var rented = ArrayPool<double>.Shared.Rent(capacity);
        Sieve.Run(x, brackets, rented);
        var succeeded = true;
        foreach (ref readonly var bracket in brackets)
            succeeded &=
                bracket.Inside <= bracket.Room
                && TrySelectInBracket(x, bracket, rented.AsSpan(bracket.Start), ranks, values);
        ArrayPool<double>.Shared.Return(rented);
        return succeeded;
    }

    /// <summary>Selects the ranks of one bracket. Returns false if any of them is outside the bracket.</summary>
    static bool TrySelectInBracket(
        ReadOnlySpan<double> x,
        in Bracket bracket,
        Span<double> inside,
        ReadOnlySpan<int> ranks,
        Span<double> values
    )
    {
        var countAtOrBelowLow = x.Length - (int)bracket.AboveLow;
        int first = bracket.FirstRank,
            end = bracket.EndRank;
        for (; first < end && ranks[first] < countAtOrBelowLow; first++)
        {
            if (ranks[first] < Sieve.Below(x, bracket.Low))
                return false;
            values[first] = bracket.Low;
        }
        for (; end > first && ranks[end - 1] >= bracket.BelowHigh; end--)
        {
            if (ranks[end - 1] >= x.Length - Sieve.Below(x, bracket.High, above: true))
                return false;
            values[end - 1] = bracket.High;
        }
        if (first == end)
            return true;
        var rankBuffer = ArrayPool<int>.Shared.Rent(end - first);
        for (var i = first; i < end; i++)
            rankBuffer[i - first] = ranks[i] - countAtOrBelowLow;
        var candidates = inside[..bracket.Inside];
        var relativeRanks = rankBuffer.AsSpan(0, end - first);
        // With many ties, a bracket can contain nearly all values, and recursing wouldn't shrink it.
        if (
            candidates.Length < MinLengthForBrackets
            || candidates.Length > x.Length / 4
            || !TrySelectWithBrackets(candidates, relativeRanks, values[first..end])
        )
            Quickselect.Of(candidates, 0, relativeRanks, values[first..end]);
        ArrayPool<int>.Shared.Return(rankBuffer);
        return true;
    }
}

/// <summary>A value range that is expected to contain certain ranks, with the counts from scanning the input.</summary>
struct Bracket
{
    public double Low,
        High;

    /// <summary>The bracket's index range in the list of requested ranks. The end is exclusive.</summary>
    public int FirstRank,
        EndRank;

    /// <summary>The offset and capacity of the bracket's part of the shared scratch buffer.</summary>
    public int Start,
        Room;

    /// <summary>
    /// The number of values strictly inside the bracket, including any that didn't fit and weren't stored.
    /// </summary>
    public int Inside;

    public long AboveLow,
        BelowHigh;
}
