using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Pipeline.Sinks.EventQueries;

/// <summary>The values of up to three keys. They sort as in PostgreSQL's collation C, with null last.</summary>
readonly record struct GroupKey(string? First, string? Second, string? Third) : IComparable<GroupKey>
{
    public string?[] ToArray(int count) => new[] { First, Second, Third }[..count];

    public int CompareTo(GroupKey other) =>
        Compare(First, other.First) is not 0 and var first ? first
        : Compare(Second, other.Second) is not 0 and var second ? second
        : Compare(Third, other.Third);

    /// <summary>Compares code points. In UTF-16, surrogates are smaller than some characters that precede them.</summary>
    public static int Compare(string? a, string? b)
    {
        if (a is null || b is null)
            return (a is null).CompareTo(b is null);
        var same = a.AsSpan().CommonPrefixLength(b);
        return same == a.Length || same == b.Length
            ? a.Length - b.Length
            : (char.IsSurrogate(a[same]), a[same]).CompareTo((char.IsSurrogate(b[same]), b[same]));
    }
}

/// <summary>Sorts the rows of one block into groups by counting.</summary>
sealed class BlockGroups : IDisposable
{
    /// <summary>A table of this many pairs of codes stays off the large object heap.</summary>
    const int PairTableMax = 40_000;

    readonly Labels[] _keys;
    readonly ushort[] _codes,
        _counts,
        _sorted;

    /// <summary>The first row of each code that the current call has met.</summary>
    readonly List<ushort> _firstRows = [];

    /// <param name="rows">All rows that will be sorted.</param>
    public BlockGroups(BlockView block, IReadOnlyList<string> keys, ReadOnlySpan<ushort> rows)
    {
        _keys = [.. keys.Select(block.GetLabels)];
        var (codes, count) = _keys is [var first, ..] ? (first.Codes, first.Texts.Length) : ([], 0);
        foreach (var key in _keys.Skip(1))
            (codes, count) = Combine(codes, count, key, rows, block.Block.Events);
        (_codes, _counts) = (codes, new ushort[count]);
        _sorted = ArrayPool<ushort>.Shared.Rent(_keys is [] ? 0 : rows.Length);
    }

    /// <summary>
    /// Returns each group with its ascending rows, which are valid until the next call. Groups can have the same key.
    /// </summary>
    /// <param name="onlyCounts">Whether only the number of each group's rows is needed, which takes half the time.</param>
    public List<(GroupKey Key, ReadOnlyMemory<ushort> Rows)> Sort(ReadOnlyMemory<ushort> rows, bool onlyCounts = false)
    {
        if (_keys is [] || rows.IsEmpty)
            return rows.IsEmpty ? [] : [(default, rows)];
        Count(rows.Span);
        List<(GroupKey, ReadOnlyMemory<ushort>)> groups = new(_firstRows.Count);
        ushort start = 0;
        foreach (var row in _firstRows)
        {
            ref var count = ref _counts[_codes[row]];
            var key = new GroupKey(
                _keys[0][row],
                _keys.Length > 1 ? _keys[1][row] : null,
                _keys.Length > 2 ? _keys[2][row] : null
            );
            groups.Add((key, _sorted.AsMemory(start, count)));
            // From here on, the count is the next free place of its group.
            (count, start) = (start, (ushort)(start + count));
        }
        if (!onlyCounts)
            Place(rows.Span);
        foreach (var row in _firstRows)
            _counts[_codes[row]] = 0;
        _firstRows.Clear();
        return groups;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    void Count(ReadOnlySpan<ushort> rows)
    {
        var (codes, counts) = (_codes, _counts);
        foreach (var row in rows)
            if (counts[codes[row]]++ == 0)
                _firstRows.Add(row);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    void Place(ReadOnlySpan<ushort> rows)
    {
        var (codes, places, sorted) = (_codes, _counts, _sorted);
        foreach (var row in rows)
            sorted[places[codes[row]]++] = row;
    }

    public void Dispose() => ArrayPool<ushort>.Shared.Return(_sorted);

    /// <summary>Gives each pair of codes that occurs a new code, from 1.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    static (ushort[] Codes, int Count) Combine(
        ushort[] codes,
        int count,
        Labels key,
        ReadOnlySpan<ushort> rows,
        int events
    )
    {
        var (combined, next, width) = (new ushort[events], (ushort)1, (long)key.Texts.Length);
        var table = count * width <= PairTableMax ? new ushort[count * width] : null;
        Dictionary<long, ushort> pairs = [];
        foreach (var row in rows)
        {
            var pair = (codes[row] * width) + key.Codes[row];
            ref var code = ref table is null
                ? ref CollectionsMarshal.GetValueRefOrAddDefault(pairs, pair, out _)
                : ref table[pair];
            if (code == 0)
                code = next++;
            combined[row] = code;
        }
        return (combined, next);
    }
}
