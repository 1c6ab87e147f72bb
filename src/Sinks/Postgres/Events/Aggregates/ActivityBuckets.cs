using System.Runtime.InteropServices;
using Pipeline.Contracts.Events;
using Pipeline.Metrics;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Events.Subjects;

namespace Pipeline.Sinks.Postgres.Events.Aggregates;

/// <summary>
/// Folds events into the rows of table <c>activity</c>: sums, counts, histograms, least and greatest only, so that the
/// order of events and the way they were cut into batches never matters.
/// </summary>
sealed class ActivityBuckets
{
    public const long BucketUs = 15 * 60 * Rfc3339.MicrosecondsPerSecond;
    const double FpsMax = 1e6;

    /// <summary>The time of all slots of a row: three buckets.</summary>
    const long RowUs = BucketUs / SlotBits.SlotsPerBucket * SlotBits.Count;

    /// <summary>
    /// No window begins earlier, so that slots before it would never be seen, and an erasure would not find them.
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
        /// <summary>What objects and tasks contribute always has the default, whatever their events have.</summary>
        public TimeKind TimeKind { get; init; }

        /// <summary>
        /// User, time and type spread well; four texts hashed for each event cost more than the sums.
        /// </summary>
        public override int GetHashCode() => HashCode.Combine(UserId, BucketUs, Type);
    }

    /// <summary>A row. <see cref="ActivitySums"/> declares its sums.</summary>
    internal sealed class Sums : ActivitySums
    {
        public static readonly (string Column, Func<Sums, Bins> Get)[] Histograms =
        [
            ("completion_times", s => s.CompletionTimes),
            ("load_times", s => s.LoadTimes),
            ("frame_switch_times", s => s.FrameSwitchTimes),
            ("save_times", s => s.SaveTimes),
            ("fps", s => s.Fps),
        ];

        public long FirstUs = long.MaxValue,
            LastUs = long.MinValue;

        /// <summary>Occupied 10-second slots. Every event that takes time occupies at least one.</summary>
        public SlotBits Slots;

        /// <summary>Null unless an event states time. It doesn't depend on the outlier limit.</summary>
        public List<StatedInterval>? StatedTimes;

        /// <summary>Whether events came.</summary>
        public bool IsOccupied;

        public Bins CompletionTimes,
            LoadTimes,
            FrameSwitchTimes,
            SaveTimes,
            Fps;

        /// <summary>Whether events came, or anything is left of what objects and tasks added and took away.</summary>
        public bool Exists => IsOccupied || HasAnySum();

        bool HasAnySum() => SumColumn.Activity.Any(c => c.Get(this) != 0);

        /// <summary>
        /// Gives a row times of its bucket that has no event of its own. They change none that it may have.
        /// </summary>
        public void TimeWithin(long bucketUs) =>
            (FirstUs, LastUs) = (Math.Min(FirstUs, bucketUs + BucketUs - 1), Math.Max(LastUs, bucketUs));
    }

    readonly Dictionary<Key, Sums> _buckets = [];

    public int Count => _buckets.Count;

    public IEnumerable<Key> Keys => _buckets.Keys;

    public void Add(EventRow row, CountingRules rules)
    {
        if (row.IsLabel)
            return;
        var key = KeyOf(row);
        var sums = Of(key);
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
        if (row.Fps is >= 0 and <= FpsMax)
            sums.Fps.Add((long)Math.Floor((row.Fps * 1_000_000) + 0.5));
        CreditWithoutObject(sums, row, 1);
        AddDuration(sums, row, rules);
        if ((row.StatedUs > 0 || row.StatedExtraMs > 0) && row.TakesTime)
            AddStated(sums, row);
        if (!row.TakesTime)
            sums.IsOccupied = true;
        else
            Occupy(key, sums, SlotBits.SlotOf(rules.BeginUs(row)), SlotBits.SlotOf(row.OccurredAtUs));
    }

    /// <summary>
    /// Adds only an event's slots, in the same rows as <see cref="Add(EventRow, CountingRules)"/>, but skips the rows
    /// of buckets from <paramref name="untilUs"/> on.
    /// </summary>
    public void AddSlots(EventRow row, CountingRules rules, long untilUs)
    {
        var (key, first, last) = (KeyOf(row), SlotBits.SlotOf(rules.BeginUs(row)), SlotBits.SlotOf(row.OccurredAtUs));
        for (; key.BucketUs >= untilUs; key = key with { BucketUs = key.BucketUs - RowUs })
            last = SlotBits.SlotOf(key.BucketUs) - SlotBits.SlotsBefore - 1;
        if (Math.Max(first, FirstSlot) <= last && row.TakesTime)
            Occupy(key, Of(key), first, last);
    }

    /// <summary>
    /// From the last slot back. A row holds those of the half hour before its bucket too, so that an event of usual
    /// length writes one row; earlier ones stand in rows of earlier buckets.
    /// </summary>
    /// <param name="key">Of the last one's bucket.</param>
    void Occupy(Key key, Sums sums, long first, long last)
    {
        first = Math.Max(first, FirstSlot);
        while (true)
        {
            var begin = SlotBits.SlotOf(key.BucketUs) - SlotBits.SlotsBefore;
            sums.Slots.Set((int)(Math.Max(first, begin) - begin), (int)(last - begin));
            sums.IsOccupied = true;
            sums.TimeWithin(key.BucketUs);
            if (first >= begin)
                return;
            (last, key) = (begin - 1, key with { BucketUs = key.BucketUs - RowUs });
            sums = Of(key);
        }
    }

    /// <summary>Writes only to the event's own row, so that recounting one bucket never affects another.</summary>
    static void AddStated(Sums sums, EventRow row)
    {
        var interval = StatedInterval.Ending(row.OccurredAtUs, row.StatedUs, row.StatedExtraMs);
        sums.StatedUs += (interval.LengthMs + interval.ExtraMs) * 1000L;
        interval.AppendTo(sums.StatedTimes ??= []);
    }

    /// <summary>Completions and deletions that name no object count each.</summary>
    static void CreditWithoutObject(Sums sums, EventRow row, int sign)
    {
        if (row.Type != EventType.Annotation || row.ObjectId is not null || !row.Success || !row.TakesTime)
            return;
        sums.Completed += row.Action is EventAction.Create or EventAction.Complete ? sign : 0;
        sums.Net +=
            row.Action == EventAction.Create ? sign
            : row.Action == EventAction.Delete ? -sign
            : 0;
    }

    /// <summary>Takes away what an event counts for as a completion or deletion of its own.</summary>
    /// <remarks>The caller has loaded the stored credits of all time kinds under the default one.</remarks>
    public void UncreditWithoutObject(EventRow row) =>
        CreditWithoutObject(Of(KeyOf(row) with { TimeKind = default }), row, -1);

    public void Remove(Func<Key, bool> which)
    {
        foreach (var key in _buckets.Keys.Where(which))
            _buckets.Remove(key);
    }

    /// <summary>Removes what stands for no event.</summary>
    public void RemoveUnoccupied(Func<Key, bool> which)
    {
        var occupied = _buckets
            .Where(b => b.Value.IsOccupied)
            .Select(b => b.Key with { TimeKind = default })
            .ToHashSet();
        foreach (var key in Keys.Where(k => !occupied.Contains(k with { TimeKind = default }) && which(k)).ToList())
            _buckets.Remove(key);
    }

    static void AddDuration(Sums sums, EventRow row, CountingRules rules)
    {
        if (double.IsNaN(row.DurationMs))
            return;
        if (!rules.TryDuration(row.DurationMs, out var us))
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

    /// <summary>The bucket in which an object or a task is counted at this event.</summary>
    public Sums Of(SubjectKey subject, FirstEvent at, EventType type)
    {
        var sums = Of(
            new Key(
                subject.Tenant,
                at.UserId,
                subject.ProjectId,
                FloorTo(at.OccurredAtUs, BucketUs),
                type,
                at.Tool,
                at.AnnotationType
            )
        );
        // The event itself is a row of the same user, project and bucket, so that these change nothing where rows are
        // added up.
        sums.FirstUs = Math.Min(sums.FirstUs, at.OccurredAtUs);
        sums.LastUs = Math.Max(sums.LastUs, at.OccurredAtUs);
        return sums;
    }

    /// <summary>The bucket of a time.</summary>
    public static long BucketOf(long us) => FloorTo(us, BucketUs);

    static Key KeyOf(EventRow row) =>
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

    public Sums Of(Key key)
    {
        ref var sums = ref CollectionsMarshal.GetValueRefOrAddDefault(_buckets, key, out _);
        return sums ??= new Sums();
    }

    /// <summary>
    /// Those in which something counts, in the order of the table's index, so that neighbours are written together.
    /// </summary>
    public List<KeyValuePair<Key, Sums>> InKeyOrder()
    {
        var list = _buckets.ToList();
        list.RemoveAll(b => !b.Value.Exists);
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
