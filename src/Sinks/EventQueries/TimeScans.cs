using System.Runtime.InteropServices;
using Pipeline.Sinks.EventBlocks;

namespace Pipeline.Sinks.EventQueries;

/// <summary>The numbers in some fields of one event.</summary>
/// <param name="Keys">The event's values of the query's keys. Events of a group and block share the array.</param>
readonly record struct EventValues(EventPlace Place, string?[] Keys, ArraySegment<double> Numbers);

/// <summary>The scans that analyses and schedules need besides a series. They read the times of single events.</summary>
static class TimeScans
{
    /// <returns>
    /// The events that have a number in each field, oldest first, or more than <paramref name="limit"/> arbitrary ones.
    /// Also how many events have a number in only some of the fields.
    /// </returns>
    public static async Task<(List<EventValues> Events, long Partial)> ReadValuesAsync(
        BlockScan scan,
        IReadOnlyList<string> fields,
        int limit,
        CancellationToken cancellationToken
    )
    {
        var (all, partial) = (new List<EventValues>(), 0L);
        await foreach (
            var (events, lacking) in MapGroupsAsync(scan, [BlockParts.Places, .. fields], Read, cancellationToken)
        )
        {
            all.AddRange(events);
            partial += lacking;
            if (all.Count > limit)
                break;
        }
        all.Sort((a, b) => a.Place.CompareTo(b.Place));
        return (all, partial);

        (List<EventValues>, int) Read(BlockView block, GroupKey key, ReadOnlyMemory<ushort> rows)
        {
            var columns = fields.Select(field => block.GetColumn(field).Numbers).ToArray();
            var (keys, numbers) = (key.ToArray(scan.Query.GroupBy.Count), new double[rows.Length * columns.Length]);
            var (events, lacking) = (new List<EventValues>(), 0);
            foreach (var row in rows.Span)
            {
                var (own, missing) = (
                    new ArraySegment<double>(numbers, events.Count * columns.Length, columns.Length),
                    0
                );
                for (var i = 0; i < columns.Length; i++)
                    missing += double.IsNaN(own[i] = columns[i]?[row] ?? double.NaN) ? 1 : 0;
                if (missing == 0)
                    events.Add(new(block.GetPlace(row), keys, own));
                else if (missing < columns.Length)
                    lacking++;
            }
            return (events, lacking);
        }
    }

    /// <returns>The time of each group's newest event, in no order. It stops after <paramref name="limit"/> groups.</returns>
    public static async Task<List<(string?[] Keys, DateTime OccurredAt)>> ReadLastTimesAsync(
        BlockScan scan,
        int limit,
        CancellationToken cancellationToken
    )
    {
        Dictionary<GroupKey, long> last = [];
        var groups = MapGroupsAsync(
            scan,
            [],
            (block, key, rows) => (key, block.Times[rows.Span[^1]]),
            cancellationToken
        );
        await foreach (var (key, us) in groups.TakeWhile(_ => last.Count < limit))
            last[key] = Math.Max(us, last.GetValueOrDefault(key, us));
        return [.. last.Select(group => (group.Key.ToArray(scan.Query.GroupBy.Count), UnixTime.FromUs(group.Value)))];
    }

    /// <returns>The time of the oldest event, if there is one.</returns>
    public static async Task<DateTime?> ReadFirstTimeAsync(BlockScan scan, CancellationToken cancellationToken)
    {
        DateTime? first = null;
        var times = scan.MapAsync(
            scan.Blocks.TakeWhile(block => !(block.FirstAt >= first)),
            _ => scan.Filter.Keys.Append(BlockParts.Times),
            block => scan.Select(block).Span is [var row, ..] ? UnixTime.FromUs(block.Times[row]) : (DateTime?)null,
            cancellationToken
        );
        await foreach (var time in times)
            first = first is null || time < first ? time : first;
        return first;
    }

    /// <returns>
    /// Each group's times without events that are longer than <paramref name="minimum"/>, newest first. The time after
    /// a group's newest event has no end, and is always returned.
    /// </returns>
    public static async Task<List<(string?[] Keys, DateTime From, DateTime? To)>> ReadPausesAsync(
        BlockScan scan,
        TimeSpan minimum,
        CancellationToken cancellationToken
    )
    {
        var minimumUs = (long)minimum.TotalMicroseconds;
        Dictionary<GroupKey, List<(long From, long To)>> groups = [];
        var spans = MapGroupsAsync(
            scan,
            [],
            (block, key, rows) => (key, Join(rows.ToArray().Select(row => (block.Times[row], block.Times[row])))),
            cancellationToken
        );
        await foreach (var (key, busy) in spans)
            (CollectionsMarshal.GetValueRefOrAddDefault(groups, key, out _) ??= []).AddRange(busy);
        return
        [
            .. from pair in groups
            let keys = pair.Key.ToArray(scan.Query.GroupBy.Count)
            let busy = Join(pair.Value.Order())
            from index in Enumerable.Range(0, busy.Count)
            let end = index + 1 < busy.Count ? UnixTime.FromUs(busy[index + 1].From) : (DateTime?)null
            orderby end ?? DateTime.MaxValue descending, busy[index].To descending
            select (keys, UnixTime.FromUs(busy[index].To), end),
        ];

        // Joins ascending times of activity that have no pause between them.
        List<(long From, long To)> Join(IEnumerable<(long From, long To)> times)
        {
            List<(long From, long To)> joined = [];
            foreach (var next in times)
                if (joined is [.., var last] && next.From - last.To <= minimumUs)
                    joined[^1] = (last.From, Math.Max(last.To, next.To));
                else
                    joined.Add(next);
            return joined;
        }
    }

    /// <returns>
    /// When a field was last an array or an object, and when it last had another value. Its own filters are ignored,
    /// and an array passes the others.
    /// </returns>
    public static async Task<(DateTime? Array, DateTime? Plain)> ReadLastArrayAsync(
        BlockScan scan,
        string field,
        CancellationToken cancellationToken
    )
    {
        var filter = new EventFilter(scan.Query.Filters.Where(other => other.Key != field), scan.Access, scan.Query)
        {
            PassesArrays = true,
        };
        var times = await scan.MapAsync(
                scan.Blocks,
                _ => [BlockParts.Times, field, .. filter.Keys],
                Read,
                cancellationToken
            )
            .ToListAsync(cancellationToken);
        return (times.Max(time => time.Array), times.Max(time => time.Plain));

        (DateTime? Array, DateTime? Plain) Read(BlockView block)
        {
            var (column, array, plain) = (block.GetColumn(field), -1, -1);
            foreach (var row in scan.Select(block, filter).Span)
                if (column.Codes?[row] == Column.ArrayOrObject)
                    array = row;
                else if (column.Codes?[row] > Column.None || !double.IsNaN(column.Numbers?[row] ?? double.NaN))
                    plain = row;
            return (GetTime(array), GetTime(plain));

            DateTime? GetTime(int row) => row < 0 ? null : UnixTime.FromUs(block.Times[row]);
        }
    }

    /// <summary>Maps the matching rows of each block and group, with the block's times.</summary>
    static IAsyncEnumerable<T> MapGroupsAsync<T>(
        BlockScan scan,
        string[] parts,
        Func<BlockView, GroupKey, ReadOnlyMemory<ushort>, T> map,
        CancellationToken cancellationToken
    ) =>
        scan.MapAsync(
                scan.Blocks,
                _ => [BlockParts.Times, .. parts, .. scan.Filter.Keys, .. scan.Query.GroupBy],
                block =>
                {
                    var rows = scan.Select(block);
                    using var groups = new BlockGroups(block, scan.Query.GroupBy, rows.Span);
                    return groups.Sort(rows).ConvertAll(group => map(block, group.Key, group.Rows));
                },
                cancellationToken
            )
            .SelectMany(results => results);
}
