using System.Buffers;
using System.Runtime.InteropServices;
using Pipeline.Numerics;

namespace Pipeline.Sinks.EventQueries;

/// <summary>
/// Computes a series from the parts of its blocks. They come in the order of their first events, so a bucket is finished,
/// and its numbers are released, once a block starts after it.
/// </summary>
/// <param name="top">The groups that get rows of their own, or null for all.</param>
sealed class SeriesScan(BlockScan scan, EventQuery query, HashSet<GroupKey>? top, long bytesMax) : IDisposable
{
    enum Outcome
    {
        Done,
        TooManyGroups,
        TooManyRows,
        TooLarge,
    }

    /// <summary>About the memory of a cell with its row, of a cell's list of numbers, and of a different value.</summary>
    const int CellBytes = 400,
        SegmentBytes = 32,
        DistinctBytes = 100;

    /// <summary>Buckets are finished in batches of this size, which keeps all cores busy.</summary>
    const int BatchBytes = 4 << 20;

    static readonly double[] Percentiles = [0.5, 0.95, 0.99];

    readonly DateTime[] _edges = [.. query.Scope.Edges];
    readonly SortedDictionary<int, Dictionary<CellKey, Cell>> _open = [];
    readonly PriorityQueue<double[], int> _buffers = new();
    readonly HashSet<GroupKey> _groups = [];
    readonly List<(GroupKey? Key, EventGroup Row)> _rows = [];
    long _openBytes,
        _cells;

    /// <returns>
    /// The rows, ordered by bucket and keys, or more than <see cref="EventQuery.RowsMax"/> arbitrary ones. Null if the
    /// series needs too much memory.
    /// </returns>
    public static async Task<List<EventGroup>?> ReadAsync(
        BlockScan scan,
        long bytesMax,
        CancellationToken cancellationToken
    )
    {
        // Most queries have few groups. The others notice early, and are repeated with the largest groups.
        var query = scan.Query;
        var (outcome, rows) = await RunAsync(query, top: null);
        if (outcome == Outcome.TooManyGroups)
        {
            (outcome, rows) = await RunAsync(query.ForRanking(), top: null);
            var statistic = EventGroup.Statistics[query.TopBy];
            var largest = rows.OrderByDescending(item => (statistic(item.Row), item.Row.Count))
                .ThenBy(item => item.Key);
            if (outcome == Outcome.Done)
                (outcome, rows) = await RunAsync(
                    query,
                    [.. largest.Take(query.Groups).Select(item => item.Key!.Value)]
                );
        }
        return outcome == Outcome.TooLarge ? null : rows.ConvertAll(item => item.Row);

        async Task<(Outcome, List<(GroupKey? Key, EventGroup Row)>)> RunAsync(EventQuery pass, HashSet<GroupKey>? top)
        {
            using var series = new SeriesScan(scan, pass, top, bytesMax);
            return (await series.RunAsync(cancellationToken), series._rows);
        }
    }

    async Task<Outcome> RunAsync(CancellationToken cancellationToken)
    {
        var share = new EventFilter(query.Share, scan.Access);
        string[] keys = [.. scan.Filter.Keys, .. query.KeyUses.Select(use => use.Key)];
        var blocks = scan.MapAsync(
            scan.Blocks,
            block =>
                BlockCells.FindBucket(_edges, block.FirstAt) == BlockCells.FindBucket(_edges, block.LastAt)
                    ? keys
                    : keys.Append(BlockParts.Times),
            view => (view.Block.FirstAt, BlockCells.Read(view, scan.Select(view), query, _edges, share, top)),
            cancellationToken
        );
        await foreach (var (firstAt, cells) in blocks)
        {
            if (_openBytes > Math.Min(BatchBytes, bytesMax / 2))
                Finish(before: BlockCells.FindBucket(_edges, firstAt), cancellationToken);
            Add(cells);
            if (_groups.Count > query.Groups)
                return Outcome.TooManyGroups;
            // Up to the limit on groups, all cells are rows of the result.
            if (_cells > query.RowsMax)
            {
                Finish(before: int.MaxValue, cancellationToken);
                return Outcome.TooManyRows;
            }
            if (_openBytes + (_cells * CellBytes) > bytesMax)
                return Outcome.TooLarge;
        }
        Finish(before: int.MaxValue, cancellationToken);
        return Outcome.Done;
    }

    void Add(BlockCells cells)
    {
        if (cells.Buffer is { } buffer)
        {
            _buffers.Enqueue(buffer, cells.Parts[^1].Bucket);
            _openBytes += 8 * buffer.Length;
        }
        var (bucket, open) = (-1, default(Dictionary<CellKey, Cell>));
        foreach (var part in cells.Parts)
        {
            if (part.Bucket != bucket && !_open.TryGetValue(bucket = part.Bucket, out open))
                _open[bucket] = open = [];
            ref var cell = ref CollectionsMarshal.GetValueRefOrAddDefault(open!, new(part.Key), out _);
            if (cell is null)
            {
                (cell, _cells) = (new(part.Bucket, part.Key), _cells + 1);
                if (top is null && query.Groups < int.MaxValue)
                    _groups.Add(part.Key!.Value);
            }
            _openBytes -= cell.Bytes;
            cell.Add(part);
            _openBytes += cell.Bytes;
        }
    }

    void Finish(int before, CancellationToken cancellationToken)
    {
        List<Cell> cells = [];
        foreach (var bucket in _open.Keys.TakeWhile(bucket => bucket < before).ToList())
        {
            _open.Remove(bucket, out var open);
            // Only the rows of the result need an order.
            cells.AddRange(
                query.Groups < int.MaxValue
                    ? open!.Values.OrderBy(cell => (cell.Key is null, cell.Key.GetValueOrDefault()))
                    : open!.Values
            );
        }
        var rows = new (GroupKey?, EventGroup)[cells.Count];
        BlockScan.Run(
            cells.Count,
            cells.Sum(cell => cell.Numbers),
            index => rows[index] = (cells[index].Key, cells[index].ToRow(query)),
            cancellationToken
        );
        _rows.AddRange(rows);
        _openBytes -= cells.Sum(cell => cell.Bytes);
        Release(before);
    }

    void Release(int before)
    {
        while (_buffers.TryPeek(out var buffer, out var lastBucket) && lastBucket < before)
        {
            _openBytes -= 8 * buffer.Length;
            ArrayPool<double>.Shared.Return(_buffers.Dequeue());
        }
    }

    public void Dispose() => Release(before: int.MaxValue);

    readonly record struct CellKey(GroupKey? Group);

    sealed class Cell(int bucket, GroupKey? key)
    {
        List<ArraySegment<double>>? _segments;
        HashSet<string>? _distinct;
        long _count,
            _nonNumeric,
            _matching;

        public GroupKey? Key => key;

        public long Numbers { get; private set; }

        public long Bytes => (SegmentBytes * _segments?.Count ?? 0) + (DistinctBytes * (long?)_distinct?.Count ?? 0);

        public void Add(in CellPart part)
        {
            (_count, _nonNumeric, _matching) = (
                _count + part.Count,
                _nonNumeric + part.NonNumeric,
                _matching + part.Matching
            );
            if (part.Numbers.Count > 0)
                (_segments ??= []).Add(part.Numbers);
            Numbers += part.Numbers.Count;
            foreach (var text in part.Distinct)
                (_distinct ??= []).Add(text);
        }

        public EventGroup ToRow(EventQuery query)
        {
            var row = new EventGroup(
                bucket,
                key?.ToArray(query.GroupBy.Count),
                IsOther: key is null,
                _count,
                Missing: query.Value is null ? null : _count - Numbers - _nonNumeric,
                NonNumeric: query.Value is null ? null : _nonNumeric,
                null,
                null,
                null,
                null,
                null,
                null,
                null,
                DistinctCount: query.Distinct is null ? null : _distinct?.Count ?? 0,
                Share: query.Share.Count == 0 ? null : (double)_matching / _count
            );
            if (_segments is null)
                return row;
            // The pool would keep a large array for good.
            var isPooled = Numbers <= 1 << 20;
            var buffer = isPooled
                ? ArrayPool<double>.Shared.Rent((int)Numbers)
                : GC.AllocateUninitializedArray<double>((int)Numbers);
            var length = 0;
            foreach (var segment in _segments)
            {
                segment.CopyTo(buffer, length);
                length += segment.Count;
            }
            var numbers = buffer.AsSpan(0, length);
            Span<double> percentiles = stackalloc double[Percentiles.Length];
            Quantiles.Of(numbers, Percentiles, QuantileMethod.R7, NanPolicy.Propagate, percentiles);
            var sum = Sum.Of(numbers, NanPolicy.Propagate).Value;
            row = row with
            {
                Sum = sum,
                Min = Extremes.Min(numbers, NanPolicy.Propagate).Value,
                Max = Extremes.Max(numbers, NanPolicy.Propagate).Value,
                Mean = sum / length,
                P50 = percentiles[0],
                P95 = percentiles[1],
                P99 = percentiles[2],
            };
            if (isPooled)
                ArrayPool<double>.Shared.Return(buffer);
            return row;
        }
    }
}
