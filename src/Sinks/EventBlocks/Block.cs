using System.Runtime.InteropServices;

namespace Pipeline.Sinks.EventBlocks;

/// <summary>What the events of a block have in common.</summary>
/// <param name="WeekUs">The Monday of the week in which they were logged, which is their table of <c>events</c>.</param>
readonly record struct BlockKey(string Tenant, EventType Type, string Name, long WeekUs)
{
    public static long GetWeekUs(long loggedUs)
    {
        const long Week = 7 * TimeSpan.MicrosecondsPerDay,
            FirstMonday = 4 * TimeSpan.MicrosecondsPerDay;
        return loggedUs - ((loggedUs - FirstMonday + Week) % Week);
    }
}

/// <summary>An event's times, and its row in <c>events</c>. Blocks and the pages of single events are in this order.</summary>
readonly record struct EventPlace(long OccurredUs, long ReceivedUs, int LogId, long Offset) : IComparable<EventPlace>
{
    public int CompareTo(EventPlace other) =>
        OccurredUs != other.OccurredUs
            ? OccurredUs.CompareTo(other.OccurredUs)
            : (ReceivedUs, LogId, Offset).CompareTo((other.ReceivedUs, other.LogId, other.Offset));
}

/// <summary>A whole block in memory, while it is written or replaced.</summary>
/// <param name="Places">One for each event, in ascending order.</param>
/// <param name="Columns">The values of each key, in any order. Their positions are indexes of the places.</param>
sealed record Block(BlockKey Key, List<EventPlace> Places, Dictionary<string, List<FieldValue>> Columns)
{
    /// <summary>A code must fit into a smallint.</summary>
    public const int EventsMax = 32_000;

    /// <summary>A key that is true for the events whose nested fields exceed a limit.</summary>
    public const string CutKey = "is_cut";

    public const string FieldPrefix = "data.";

    public Guid Id { get; init; } = Guid.NewGuid();

    /// <summary>The number of events, or more if they are large. A block is full at <see cref="EventsMax"/>.</summary>
    public int Weight
    {
        get
        {
            var size = 0;
            foreach (var (key, values) in Columns)
            {
                size += GetSize(key);
                foreach (ref readonly var value in CollectionsMarshal.AsSpan(values))
                    size += GetSize(value);
            }
            return GetWeight(Places.Count, size);
        }
    }

    public static int GetWeight(int events, int size) => Math.Max(events, size / 200);

    /// <summary>About the bytes that a key needs. It limits the memory of a block.</summary>
    public static int GetSize(string key) => 64 + key.Length;

    public static int GetSize(in FieldValue value) => 8 + (value.Text?.Length ?? 0);

    /// <summary>Combines blocks with the same key into a new one.</summary>
    /// <param name="keeps">Selects the events, by their block's row.</param>
    public static Block Combine(IReadOnlyList<Block> blocks, Predicate<int>? keeps = null)
    {
        var targets = blocks.Select(block => new int[block.Places.Count]).ToArray();
        var (places, sources) = (new List<EventPlace>(), new List<(int Block, int Row)>());
        foreach (var (index, block) in blocks.Index())
            for (var row = 0; row < block.Places.Count; row++)
            {
                targets[index][row] = -1;
                if (keeps?.Invoke(row) == false)
                    continue;
                places.Add(block.Places[row]);
                sources.Add((index, row));
            }
        CollectionsMarshal.AsSpan(places).Sort(CollectionsMarshal.AsSpan(sources));
        for (var row = 0; row < sources.Count; row++)
            targets[sources[row].Block][sources[row].Row] = row;

        var combined = new Block(blocks[0].Key, places, []);
        foreach (var (index, block) in blocks.Index())
        foreach (var (key, values) in block.Columns)
        {
            List<FieldValue>? column = null;
            foreach (var value in values)
                if (targets[index][value.Position] is >= 0 and var row)
                    (column ??= combined.GetColumn(key)).Add(value with { Position = row });
        }
        return combined;
    }

    public List<FieldValue> GetColumn(string key) =>
        CollectionsMarshal.GetValueRefOrAddDefault(Columns, key, out _) ??= [];
}
