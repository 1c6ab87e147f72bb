using Pipeline.Sinks.EventBlocks;

namespace Pipeline.Sinks.EventQueries;

/// <summary>The loaded parts of one block, as a query may see them.</summary>
sealed class BlockView(ListedBlock block, EventAccess access)
{
    static readonly ushort[] AllRows = [.. Enumerable.Range(0, EventBlocks.Block.EventsMax).Select(row => (ushort)row)];

    public ListedBlock Block => block;

    public Dictionary<string, object> Parts { get; } = [];

    public ReadOnlySpan<long> Times => BlockFormat.ReadTimes((byte[])Parts[BlockParts.Times]);

    /// <summary>The part that a key is read from, or null if the block's row has its value.</summary>
    public static string? GetPart(ListedBlock block, string key) =>
        key == "event_type" || key == block.NameKey ? null
        : key == "team" ? "user_id"
        : key;

    public EventPlace GetPlace(int row) => BlockFormat.ReadPlace(Times, (byte[])Parts[BlockParts.Places], row);

    public Column GetColumn(string key) => GetCached(key).Column;

    public CachedColumn GetCached(string key) =>
        GetPart(block, key) is { } part
            ? (CachedColumn)Parts[part]
            : new(new(null, [.. Enumerable.Repeat(Column.FirstText, block.Events)], [GetConstant(key)]));

    string GetConstant(string key) => key == "event_type" ? block.EventType.Name() : block.Name;

    public bool IsHidden(string key) => key != block.NameKey && access.IsHidden(block.EventType, key);

    public Labels GetLabels(string key)
    {
        if (GetPart(block, key) is null)
            return Labels.Constant(GetConstant(key));
        var cached = GetCached(key);
        var (codes, texts) = cached.GetLabels();
        if (key == "team")
            texts = Array.ConvertAll(texts, id => id is null ? null : access.People.GetValueOrDefault(id).Team);
        else if (key == "user_id" && access.People.Count > 0)
            texts = Array.ConvertAll(texts, id => id is null ? null : access.GetPerson(id));
        else if (cached.Column.Texts.Length > 0 && IsHidden(key))
            Array.Clear(texts = [.. texts], Column.FirstText, cached.Column.Texts.Length);
        return new(codes, texts);
    }

    /// <summary>The number of events before this time. It needs the times only if it is inside the block.</summary>
    public int CountBefore(DateTime time) =>
        time <= block.FirstAt ? 0
        : time > block.LastAt ? block.Events
        : ~Times.BinarySearch(new Before(time.ToUnixUs()));

    /// <summary>The ascending rows of the events in a window that pass the filter.</summary>
    public ReadOnlyMemory<ushort> Select(DateTime from, DateTime to, EventFilter filter) =>
        filter.Apply(this, AllRows.AsMemory(CountBefore(from)..CountBefore(to)));

    /// <summary>Equals no time, and is smaller than its own.</summary>
    readonly struct Before(long us) : IComparable<long>
    {
        public int CompareTo(long other) => us <= other ? -1 : 1;
    }
}
