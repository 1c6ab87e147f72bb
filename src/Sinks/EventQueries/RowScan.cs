using Pipeline.Hosting.Http.Queries;
using Pipeline.Sinks.EventBlocks;

namespace Pipeline.Sinks.EventQueries;

/// <summary>An order of single events by a key. Numbers come first, then texts, then events without a value.</summary>
sealed record EventOrder(string Key, bool IsAscending);

/// <summary>The sort key of an event.</summary>
/// <param name="Number">The value of the <see cref="EventOrder"/>'s key, or NaN.</param>
sealed record EventPosition(EventPlace Place, double Number, string? Text) : IPageKey<EventPosition>
{
    public static int MaxParts => 6;

    public object[] ToParts() =>
        [
            UnixTime.FromUs(Place.OccurredUs),
            Place.ReceivedUs,
            Place.LogId,
            Place.Offset,
            Number,
            Text is null ? "" : $"={Text}",
        ];

    public static EventPosition? FromParts(string[] parts) =>
        parts.Length == MaxParts
        && Pager.ParseTime(parts[0]) is { } occurredAt
        && Pager.ParseNumber(parts[1]) is { } receivedUs
        && Pager.ParseNumber(parts[2]) is >= 0 and <= int.MaxValue and var logId
        && Pager.ParseNumber(parts[3]) is { } offset
        && double.TryParse(parts[4], CultureInfo.InvariantCulture, out var number)
            ? new(
                new(occurredAt.ToUnixUs(), receivedUs, (int)logId, offset),
                number,
                parts[5] is "" ? null : parts[5][1..]
            )
            : null;
}

/// <summary>An event that a page has, with the block that says where its row is.</summary>
readonly record struct FoundEvent(EventPlace Place, double Number, string? Text, ListedBlock Block);

/// <summary>Finds the events of one page in the blocks. Equal values are ordered by time, newest first.</summary>
sealed class RowScan(BlockScan scan, EventOrder? order, EventPosition? after, int limit) : IComparer<FoundEvent>
{
    readonly FoundEvent? _after = after is null ? null : new(after.Place, after.Number, after.Text, null!);

    /// <summary>The last event of the page so far, once the page is full. It changes only between waves.</summary>
    FoundEvent? _last;

    public async Task<List<FoundEvent>> FindAsync(CancellationToken cancellationToken)
    {
        // By time, only the blocks between the previous page and the last event so far matter.
        var blocks = scan
            .Blocks.Where(block => order is not null || !(block.FirstAt.ToUnixUs() > _after?.Place.OccurredUs))
            .OrderByDescending(block => block.LastAt)
            .TakeWhile(block => order is not null || !(block.LastAt.ToUnixUs() < _last?.Place.OccurredUs));
        string[] keys =
        [
            BlockParts.Times,
            BlockParts.Places,
            .. scan.Filter.Keys,
            .. order is null ? [] : new[] { order.Key },
        ];
        List<FoundEvent> page = [];
        await foreach (var events in scan.MapAsync(blocks, _ => keys, Find, cancellationToken))
        {
            page.AddRange(events);
            if (page.Count >= (_last is null ? limit : 2 * limit))
                _last = Cut(page)[^1];
        }
        return Cut(page);
    }

    List<FoundEvent> Cut(List<FoundEvent> events)
    {
        events.Sort(this);
        events.RemoveRange(Math.Min(limit, events.Count), Math.Max(0, events.Count - limit));
        return events;
    }

    List<FoundEvent> Find(BlockView block)
    {
        var (from, to) = (scan.Query.Scope.Edges[0], scan.Query.Scope.Edges[^1]);
        if (order is null && _after is { Place.OccurredUs: var newestUs })
            to = new[] { to, UnixTime.FromUs(newestUs + 1) }.Min();
        if (order is null && _last is { Place.OccurredUs: var oldestUs })
            from = UnixTime.FromUs(oldestUs);
        var rows = from < to ? block.Select(from, to, scan.Filter).Span : [];
        var numbers = order is null ? null : block.GetColumn(order.Key).Numbers;
        var labels =
            order is null || block.GetColumn(order.Key).Codes is null
                ? Labels.Constant(null)
                : block.GetLabels(order.Key);
        var (events, last) = (new List<FoundEvent>(), _last);
        var times = block.Times;
        var places = (byte[])block.Parts[BlockParts.Places];
        for (var i = rows.Length - 1; i >= 0 && (order is not null || events.Count < limit); i--)
        {
            var number = numbers?[rows[i]] ?? double.NaN;
            var text = double.IsNaN(number) ? labels[rows[i]] : null;
            var found = new FoundEvent(BlockFormat.ReadPlace(times, places, rows[i]), number, text, block.Block);
            if (_after is { } previous && Compare(found, previous) <= 0 || last is { } end && Compare(found, end) > 0)
                continue;
            events.Add(found);
            if (events.Count == 2 * limit)
                last = Cut(events)[^1];
        }
        return events;
    }

    public int Compare(FoundEvent a, FoundEvent b)
    {
        var byKind = GetRank(a) - GetRank(b);
        var byValue = a.Text is null ? a.Number.CompareTo(b.Number) : GroupKey.Compare(a.Text, b.Text);
        return byKind != 0 ? byKind
            : byValue != 0 ? (order?.IsAscending == true ? byValue : -byValue)
            : b.Place.CompareTo(a.Place);

        static int GetRank(in FoundEvent found) =>
            !double.IsNaN(found.Number) ? 0
            : found.Text is not null ? 1
            : 2;
    }
}
