using System.Buffers;

namespace Pipeline.Numerics;

/// <summary>
/// Selects order statistics with the Floyd–Rivest algorithm (1975). A sorted sample gives a narrow value range
/// (bracket) for each rank. One pass collects the values inside the brackets and counts those outside, which leaves a
/// few percent of the input to search. This takes linear time. If a bracket misses its rank or there are many ties, the
/// fallback is <see cref="Quickselect"/>, so the worst case is O(n log n).
/// </summary>
public static class Selection
{
    /// <summary>Shorter inputs use quickselect, because the sample would be a large part of the input.</summary>
    const int BracketedFrom = 8192;

    /// <summary>
    /// Each bracket is compared with every value, so quickselect is used if more brackets are needed.
    /// </summary>
    const int BracketsMax = 16;

    /// <param name="x">The input, which must not be empty or contain NaN.</param>
    /// <param name="ranks">Distinct zero-based ranks in ascending order.</param>
    /// <param name="values">Receives the value at each rank. −0 is returned as +0.</param>
    public static void Of(ReadOnlySpan<double> x, ReadOnlySpan<int> ranks, Span<double> values)
    {
        if (x.Length < BracketedFrom || !Bracketed(x, ranks, values))
            Copied(x, ranks, values);
        for (var i = 0; i < ranks.Length; i++)
            values[i] += 0.0;
    }

    static void Copied(ReadOnlySpan<double> x, ReadOnlySpan<int> ranks, Span<double> values)
    {
        var rented = ArrayPool<double>.Shared.Rent(x.Length);
        var copy = rented.AsSpan(0, x.Length);
        x.CopyTo(copy);
        Quickselect.Of(copy, 0, ranks, values);
        ArrayPool<double>.Shared.Return(rented);
    }

    static bool Bracketed(ReadOnlySpan<double> x, ReadOnlySpan<int> ranks, Span<double> values)
    {
        Span<Bracket> brackets = stackalloc Bracket[BracketsMax];
        var count = Sample.Brackets(x, ranks, brackets);
        if (count == 0)
            return false;
        brackets = brackets[..count];
        var room = 0;
        foreach (ref var bracket in brackets)
            (bracket.Start, room) = (room, room + bracket.Room);
        var rented = ArrayPool<double>.Shared.Rent(room);
        Sieve.Run(x, brackets, rented);
        var found = true;
        foreach (ref readonly var bracket in brackets)
            found &= bracket.Inside <= bracket.Room && Within(x, bracket, rented.AsSpan(bracket.Start), ranks, values);
        ArrayPool<double>.Shared.Return(rented);
        return found;
    }

    /// <summary>Selects the ranks of one bracket. Returns false if any of them is outside the bracket.</summary>
    static bool Within(
        ReadOnlySpan<double> x,
        in Bracket bracket,
        Span<double> inside,
        ReadOnlySpan<int> ranks,
        Span<double> values
    )
    {
        var notAboveLow = x.Length - (int)bracket.AboveLow;
        int first = bracket.FirstRank,
            end = bracket.EndRank;
        for (; first < end && ranks[first] < notAboveLow; first++)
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
        var rest = ArrayPool<int>.Shared.Rent(end - first);
        for (var i = first; i < end; i++)
            rest[i - first] = ranks[i] - notAboveLow;
        var kept = inside[..bracket.Inside];
        var restRanks = rest.AsSpan(0, end - first);
        // With many ties, a bracket can contain nearly all values, and recursing wouldn't shrink it.
        if (
            kept.Length < BracketedFrom
            || kept.Length > x.Length / 4
            || !Bracketed(kept, restRanks, values[first..end])
        )
            Quickselect.Of(kept, 0, restRanks, values[first..end]);
        ArrayPool<int>.Shared.Return(rest);
        return true;
    }
}

/// <summary>A value range that is expected to contain certain ranks, with the counts from scanning the input.</summary>
public struct Bracket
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
    /// The number of values strictly inside the bracket. If it exceeds the capacity, some weren't stored.
    /// </summary>
    public int Inside;

    public long AboveLow,
        BelowHigh;
}
