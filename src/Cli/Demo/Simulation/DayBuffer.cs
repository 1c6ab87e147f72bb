namespace Pipeline.Cli.Demo.Simulation;

/// <summary>
/// Buffers one day of events from all users and returns them in arrival order. Its memory use grows with the number of
/// users and the rate, but not with the number of days.
/// </summary>
sealed class DayBuffer(SimulationOptions options)
{
    /// <summary>An event counts as late if it arrives more than this long after it occurred.</summary>
    public const long LateAfterMs = 5 * 60_000;

    /// <summary>The tracker's batching interval, and the network delay.</summary>
    const long BatchIntervalMs = 5000,
        TransitMs = SimulatedEvent.TransitMs;

    readonly record struct Entry(
        int Start,
        int Length,
        EventType Type,
        int User,
        long OccurredAtMs,
        long ArrivedAtMs,
        long SkewMs,
        bool IsDuplicate
    );

    readonly List<Entry> _entries = [];
    long[] _sortKeys = [];
    Annotator _user = null!;
    SeededRandom _rng;

    public EventJsonWriter Writer { get; } = new();

    public void Clear()
    {
        _entries.Clear();
        Writer.Truncate(0);
    }

    /// <summary>
    /// Sets the user for the following events. Delays and duplicates use a separate random stream, so they don't change
    /// which events are generated.
    /// </summary>
    public void BeginUser(Annotator user, int day) =>
        (_user, _rng) = (user, SeededRandom.Create(options.Seed, RandomStream.Delivery, user.Number, day));

    /// <summary>Adds the bytes written since <paramref name="start"/> as one event.</summary>
    public void Add(int start, EventType type, long occurredAtMs)
    {
        var arrivedAt = PickArrivalMs(occurredAtMs);
        var entry = new Entry(
            start,
            Writer.Length - start,
            type,
            _user.Number,
            occurredAtMs,
            arrivedAt,
            _user.SkewMs,
            IsDuplicate: false
        );
        _entries.Add(entry);
        if (options.DuplicateShare > 0 && _rng.NextBool(options.DuplicateShare))
            _entries.Add(
                entry with
                {
                    ArrivedAtMs = Math.Min(options.UntilMs, arrivedAt + 2000 + (long)_rng.Exponential(60_000)),
                    IsDuplicate = true,
                }
            );
    }

    long PickArrivalMs(long occurredAtMs)
    {
        if (options.LateShare > 0 && _rng.NextBool(options.LateShare))
        {
            var late =
                occurredAtMs + LateAfterMs + 1000 + (long)Math.Min(_rng.LogNormal(15 * 60_000, 1), 6 * 3_600_000);
            // Delay the event only if it still arrives before the simulation ends.
            if (late < options.UntilMs)
                return late;
        }
        // A user's events arrive in five-second batches, which are staggered between users.
        var phase = _user.Number * 1733 % BatchIntervalMs;
        return Math.Min(
            options.UntilMs,
            ((((occurredAtMs + phase) / BatchIntervalMs) + 1) * BatchIntervalMs) - phase + TransitMs
        );
    }

    public IEnumerable<SimulatedEvent> InArrivalOrder()
    {
        Sort();
        for (var i = 0; i < _entries.Count; i++)
        {
            var e = _entries[(int)(_sortKeys[i] & int.MaxValue)];
            yield return new SimulatedEvent(
                e.Type,
                e.User,
                e.OccurredAtMs,
                e.ArrivedAtMs,
                e.SkewMs,
                e.IsDuplicate,
                Writer.Slice(e.Start, e.Length)
            );
        }
    }

    /// <summary>
    /// Sorts keys that hold the arrival time in the high bits and the index in the low bits. The order is therefore
    /// deterministic, and a duplicate always follows its original.
    /// </summary>
    void Sort()
    {
        if (_sortKeys.Length < _entries.Count)
            _sortKeys = new long[_entries.Count * 2];
        var first = _entries.Count > 0 ? _entries.Min(e => e.ArrivedAtMs) : 0;
        for (var i = 0; i < _entries.Count; i++)
            _sortKeys[i] = ((_entries[i].ArrivedAtMs - first) << 31) | (uint)i;
        Array.Sort(_sortKeys, 0, _entries.Count);
    }
}
