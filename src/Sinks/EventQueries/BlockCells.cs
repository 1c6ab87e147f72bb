using System.Buffers;
using System.Runtime.CompilerServices;
using Pipeline.Sinks.EventBlocks;

namespace Pipeline.Sinks.EventQueries;

/// <summary>Some events of one bucket and group.</summary>
/// <param name="Key">Null for the groups that aren't among the largest.</param>
/// <param name="Matching">The events that count toward the share.</param>
/// <param name="Distinct">The values of the key whose different values are counted.</param>
readonly record struct CellPart(
    int Bucket,
    GroupKey? Key,
    int Count,
    int NonNumeric,
    int Matching,
    ArraySegment<double> Numbers,
    ArraySegment<string> Distinct
);

/// <summary>One block's part of a series.</summary>
/// <param name="Buffer">The pooled array that has the numbers of all parts, if there are any.</param>
sealed record BlockCells(List<CellPart> Parts, double[]? Buffer)
{
    /// <summary>The index of the last edge that isn't after this time, or 0.</summary>
    public static int FindBucket(DateTime[] edges, DateTime time)
    {
        var index = Array.BinarySearch(edges, time);
        return Math.Max(0, index < 0 ? ~index - 1 : index);
    }

    /// <param name="top">The groups that get cells of their own, or null for all.</param>
    public static BlockCells Read(
        BlockView block,
        ReadOnlyMemory<ushort> rows,
        EventQuery query,
        DateTime[] edges,
        EventFilter share,
        HashSet<GroupKey>? top
    )
    {
        if (rows.IsEmpty)
            return new([], null);
        using var groups = new BlockGroups(block, query.GroupBy, rows.Span);
        var column = query.Value is null ? Column.Empty : block.GetColumn(query.Value);
        // Gather writes one place ahead.
        var room = column.Numbers is null ? 0 : Math.Min(rows.Length, block.GetCached(query.Value!).NumberCount + 1);
        var cells = new BlockCells([], room == 0 ? null : ArrayPool<double>.Shared.Rent(room));
        var matches = share.IsEmpty ? null : Mark(share.Apply(block, rows).Span, block.Block.Events);
        var distinct = query.Distinct is null ? null : new DistinctTexts(block.GetLabels(query.Distinct));
        var (used, onlyCounts) = (0, query is { Value: null, Distinct: null } && share.IsEmpty);
        for (var bucket = FindBucket(edges, block.Block.FirstAt); !rows.IsEmpty; bucket++)
        {
            var end = rows.Span.BinarySearch((ushort)block.CountBefore(edges[bucket + 1]));
            var inBucket = rows[..(end < 0 ? ~end : end)];
            rows = rows[inBucket.Length..];
            foreach (var (key, members) in groups.Sort(inBucket, onlyCounts))
            {
                var numbers = cells.Buffer is null
                    ? 0
                    : Gather(members.Span, column.Numbers!, cells.Buffer.AsSpan(used));
                cells.Parts.Add(
                    new(
                        bucket,
                        top?.Contains(key) == false ? null : key,
                        members.Length,
                        numbers == members.Length ? 0 : CountNonNumeric(members.Span, column),
                        matches is null ? 0 : Count(members.Span, matches),
                        new(cells.Buffer ?? [], used, numbers),
                        distinct?.Find(members.Span) ?? []
                    )
                );
                used += numbers;
            }
        }
        return cells;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    static int Gather(ReadOnlySpan<ushort> rows, double[] numbers, Span<double> found)
    {
        var count = 0;
        foreach (var row in rows)
            count += double.IsNaN(found[count] = numbers[row]) ? 0 : 1;
        return count;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    static int CountNonNumeric(ReadOnlySpan<ushort> rows, Column column)
    {
        var count = 0;
        if (column is { Codes: { } codes, Numbers: var numbers })
            foreach (var row in rows)
                count += codes[row] != Column.None && (numbers is null || double.IsNaN(numbers[row])) ? 1 : 0;
        return count;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static byte[] Mark(ReadOnlySpan<ushort> rows, int events)
    {
        var marks = new byte[events];
        foreach (var row in rows)
            marks[row] = 1;
        return marks;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    static int Count(ReadOnlySpan<ushort> rows, byte[] marks)
    {
        var count = 0;
        foreach (var row in rows)
            count += marks[row];
        return count;
    }

    sealed class DistinctTexts(Labels labels)
    {
        /// <summary>For each code, the last call that met it. A block has fewer cells than events.</summary>
        readonly ushort[] _calls = new ushort[labels.Texts.Length];
        readonly List<string> _found = [];
        ushort _call;

        [MethodImpl(MethodImplOptions.AggressiveOptimization)]
        public string[] Find(ReadOnlySpan<ushort> rows)
        {
            var (codes, calls, call) = (labels.Codes, _calls, ++_call);
            _found.Clear();
            foreach (var row in rows)
                if (calls[codes[row]] != call)
                {
                    calls[codes[row]] = call;
                    if (labels[row] is { } text)
                        _found.Add(text);
                }
            return [.. _found];
        }
    }
}
