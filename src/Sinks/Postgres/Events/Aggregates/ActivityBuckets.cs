using System.Runtime.InteropServices;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Events.Subjects;

namespace Pipeline.Sinks.Postgres.Events.Aggregates;

/// <summary>
/// Aggregates events into rows of table <c>activity</c>, in 15-minute buckets. It uses only sums, counts, histograms,
/// minimums and maximums, so the result doesn't depend on the order of events or on batch boundaries.
/// </summary>
sealed class ActivityBuckets
{
    public const long BucketUs = 15 * 60 * Rfc3339.MicrosecondsPerSecond;
    const double MaxFps = 1e6;

    /// <summary>The time that a row's slots cover: its own bucket and the two before it.</summary>
    const long RowSpanUs = BucketUs / SlotBits.SlotsPerBucket * SlotBits.Count;

    /// <summary>
    /// The earliest slot of any query window. Earlier slots aren't stored, because no query or erasure would find them.
    /// </summary>
    static readonly long FirstSlot = SlotUnion.SlotOf(TimeLimits.Beginning);

    internal readonly record struct Key(
        string Tenant,
        string UserId,
        string ProjectId,
        long BucketUs,
        EventType Type,
        string Tool,
        string AnnotationType
    )
    {
        /// <summary>Always the default kind for counts that are derived from object and task states.</summary>
        public TimeKind TimeKind { get; init; }

        /// <summary>
        /// User, time and type are well distributed. Hashing the other four strings would cost more than the
        /// aggregation.
        /// </summary>
        public override int GetHashCode() => HashCode.Combine(UserId, BucketUs, Type);
    }

    /// <summary>The values of one row. <see cref="ActivitySums"/> declares its sums.</summary>
    internal sealed class Sums : ActivitySums
    {
        public static readonly (string Column, Func<Sums, HistogramBins> Get)[] Histograms =
        [
            ("completion_times", s => s.CompletionTimes),
            ("load_times", s => s.LoadTimes),
            ("frame_switch_times", s => s.FrameSwitchTimes),
            ("save_times", s => s.SaveTimes),
            ("fps", s => s.Fps),
        ];

        public long FirstUs = long.MaxValue,
            LastUs = long.MinValue;

        /// <summary>The occupied 10-second slots, at least one per event that counts as active time.</summary>
        public SlotBits Slots;

        /// <summary>The payable intervals that events specify, or null. The outlier limit doesn't apply.</summary>
        public List<StatedInterval>? StatedTimes;

        /// <summary>Whether the row counts an event or holds some of an event's slots.</summary>
        public bool IsOccupied;

        public HistogramBins CompletionTimes,
            LoadTimes,
            FrameSwitchTimes,
            SaveTimes,
            Fps;

        /// <summary>Whether the row has events, or a nonzero sum from changes to object and task states.</summary>
        public bool HasData => IsOccupied || HasAnySum();

        bool HasAnySum() => SumColumn.Activity.Any(c => c.Get(this) != 0);

        /// <summary>
        /// Sets placeholder first and last times for a row without events of its own. The time of any event in the
        /// bucket takes precedence over them.
        /// </summary>
        public void EnsureTimeRange(long bucketUs) =>
            (FirstUs, LastUs) = (Math.Min(FirstUs, bucketUs + BucketUs - 1), Math.Max(LastUs, bucketUs));
    }

    readonly Dictionary<Key, Sums> _buckets = [];

    public int Count => _buckets.Count;

    public IEnumerable<Key> Keys => _buckets.Keys;

    public void Add(EventRow row, CountingRules rules)
    {
        if (!row.Type.IsAggregated())
            return;
        var key = GetKey(row);
        var sums = GetOrAdd(key);
        sums.Events++;
        sums.Succeeded += row.Success ? 1 : 0;
        sums.FirstUs = Math.Min(sums.FirstUs, row.OccurredAtUs);
        sums.LastUs = Math.Max(sums.LastUs, row.OccurredAtUs);
        if (row.Action == EventAction.Save)
        {
            sums.Saves++;
            sums.SavesSucceeded += row.Success ? 1 : 0;
        }
        sums.Undos += row.Action == EventAction.Undo ? 1 : 0;
        if (row.Fps is >= 0 and <= MaxFps)
            sums.Fps.Add((long)Math.Floor((row.Fps * 1_000_000) + 0.5));
        CountWithoutObjectId(sums, row, 1);
        AddDuration(sums, row, rules);
        if ((row.StatedUs > 0 || row.StatedExtraMs > 0) && row.CountsAsActiveTime)
            AddStatedTime(sums, row);
        if (!row.CountsAsActiveTime)
            sums.IsOccupied = true;
        else
            OccupySlots(key, sums, SlotBits.SlotOf(rules.GetStartUs(row)), SlotBits.SlotOf(row.OccurredAtUs));
    }

    /// <summary>
    /// Adds only an event's slots, to the same rows as <see cref="Add(EventRow, CountingRules)"/>. Skips buckets that
    /// start at or after <paramref name="untilUs"/>.
    /// </summary>
    public void AddSlots(EventRow row, CountingRules rules, long untilUs)
    {
        var (key, first, last) = (
            GetKey(row),
            SlotBits.SlotOf(rules.GetStartUs(row)),
            SlotBits.SlotOf(row.OccurredAtUs)
        );
        for (; key.BucketUs >= untilUs; key = key with { BucketUs = key.BucketUs - RowSpanUs })
            last = SlotBits.SlotOf(key.BucketUs) - SlotBits.SlotsBefore - 1;
        if (Math.Max(first, FirstSlot) <= last && row.CountsAsActiveTime)
            OccupySlots(key, GetOrAdd(key), first, last);
    }

    /// <summary>
    /// Marks a range of slots as occupied, from the last one backward. A row also holds the slots of the 30 minutes
    /// before its bucket, so a typical event writes one row. Earlier slots go into the rows of earlier buckets.
    /// </summary>
    /// <param name="key">The key of the row whose bucket contains the last slot.</param>
    void OccupySlots(Key key, Sums sums, long first, long last)
    {
        first = Math.Max(first, FirstSlot);
        while (true)
        {
            var rowFirstSlot = SlotBits.SlotOf(key.BucketUs) - SlotBits.SlotsBefore;
            sums.Slots.Set((int)(Math.Max(first, rowFirstSlot) - rowFirstSlot), (int)(last - rowFirstSlot));
            sums.IsOccupied = true;
            sums.EnsureTimeRange(key.BucketUs);
            if (first >= rowFirstSlot)
                return;
            (last, key) = (rowFirstSlot - 1, key with { BucketUs = key.BucketUs - RowSpanUs });
            sums = GetOrAdd(key);
        }
    }

    /// <summary>Writes only to the event's own row, so that recounting one bucket never affects another.</summary>
    static void AddStatedTime(Sums sums, EventRow row)
    {
        var interval = StatedInterval.Ending(row.OccurredAtUs, row.StatedUs, row.StatedExtraMs);
        sums.StatedUs += (interval.LengthMs + interval.ExtraMs) * 1000L;
        interval.AppendTo(sums.StatedTimes ??= []);
    }

    /// <summary>Counts a completion or deletion that has no object id. Each such event counts separately.</summary>
    static void CountWithoutObjectId(Sums sums, EventRow row, int sign)
    {
        if (row.Type != EventType.Annotation || row.ObjectId is not null || !row.Success || !row.CountsAsActiveTime)
            return;
        sums.Completed += row.Action is EventAction.Create or EventAction.Complete ? sign : 0;
        sums.Net +=
            row.Action == EventAction.Create ? sign
            : row.Action == EventAction.Delete ? -sign
            : 0;
    }

    /// <summary>Subtracts a completion or deletion that was counted without an object id.</summary>
    /// <remarks>The caller must have loaded the stored counts of all time kinds under the default kind.</remarks>
    public void SubtractWithoutObjectId(EventRow row) =>
        CountWithoutObjectId(GetOrAdd(GetKey(row) with { TimeKind = default }), row, -1);

    public void Remove(Func<Key, bool> predicate)
    {
        foreach (var key in _buckets.Keys.Where(predicate))
            _buckets.Remove(key);
    }

    /// <summary>Removes the matching rows that have no events under any time kind.</summary>
    public void RemoveUnoccupied(Func<Key, bool> predicate)
    {
        var occupied = _buckets
            .Where(b => b.Value.IsOccupied)
            .Select(b => b.Key with { TimeKind = default })
            .ToHashSet();
        foreach (var key in Keys.Where(k => !occupied.Contains(k with { TimeKind = default }) && predicate(k)).ToList())
            _buckets.Remove(key);
    }

    static void AddDuration(Sums sums, EventRow row, CountingRules rules)
    {
        if (double.IsNaN(row.DurationMs))
            return;
        if (!rules.TryConvertDuration(row.DurationMs, out var us))
        {
            sums.DurationOutliers++;
            return;
        }
        sums.Durations++;
        sums.DurationUs += us;
        switch (row.Type, row.Action)
        {
            case (EventType.Annotation, EventAction.Create or EventAction.Complete) when row.Success && us > 0:
                sums.TimedCompletions++;
                sums.CompletionUs += us;
                sums.CompletionTimes.Add(us);
                break;
            case (EventType.ToolEfficiency, EventAction.Load):
                sums.LoadTimes.Add(us);
                break;
            case (EventType.ToolEfficiency, EventAction.FrameSwitch):
                sums.FrameSwitchTimes.Add(us);
                break;
            case (EventType.ToolEfficiency, EventAction.Save):
                sums.SaveTimes.Add(us);
                break;
        }
    }

    /// <summary>Returns the row in which an object or task is counted for the given event.</summary>
    public Sums GetOrAdd(SubjectKey subject, FirstEvent firstEvent, EventType type)
    {
        var sums = GetOrAdd(
            new Key(
                subject.Tenant,
                firstEvent.UserId,
                subject.ProjectId,
                FloorTo(firstEvent.OccurredAtUs, BucketUs),
                type,
                firstEvent.Tool,
                firstEvent.AnnotationType
            )
        );
        // The event is already counted under the same user, project and bucket, so these times don't affect queries.
        sums.FirstUs = Math.Min(sums.FirstUs, firstEvent.OccurredAtUs);
        sums.LastUs = Math.Max(sums.LastUs, firstEvent.OccurredAtUs);
        return sums;
    }

    public static long GetBucketStart(long us) => FloorTo(us, BucketUs);

    static Key GetKey(EventRow row) =>
        new(
            row.Tenant,
            row.UserId,
            row.ProjectId,
            FloorTo(row.OccurredAtUs, BucketUs),
            row.Type,
            row.Tool ?? "",
            row.AnnotationType ?? ""
        )
        {
            TimeKind = row.TimeKind,
        };

    public Sums GetOrAdd(Key key)
    {
        ref var sums = ref CollectionsMarshal.GetValueRefOrAddDefault(_buckets, key, out _);
        return sums ??= new Sums();
    }

    /// <summary>Returns the nonempty rows in index order, so that adjacent rows are written together.</summary>
    public List<KeyValuePair<Key, Sums>> ToSortedList()
    {
        var list = _buckets.ToList();
        list.RemoveAll(b => !b.Value.HasData);
        list.Sort((a, b) => Compare(a.Key, b.Key));
        return list;
    }

    static int Compare(in Key a, in Key b)
    {
        int c;
        return (c = string.CompareOrdinal(a.Tenant, b.Tenant)) != 0 ? c
            : (c = string.CompareOrdinal(a.UserId, b.UserId)) != 0 ? c
            : (c = string.CompareOrdinal(a.ProjectId, b.ProjectId)) != 0 ? c
            : (c = a.BucketUs.CompareTo(b.BucketUs)) != 0 ? c
            : (c = (int)a.Type - (int)b.Type) != 0 ? c
            : (c = string.CompareOrdinal(a.Tool, b.Tool)) != 0 ? c
            : string.CompareOrdinal(a.AnnotationType, b.AnnotationType);
    }

    public static long FloorTo(long value, long step) => value - (((value % step) + step) % step);
}
