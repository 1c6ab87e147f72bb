using Pipeline.Contracts.Events;

namespace Pipeline.Cli.Demo.Simulation;

/// <summary>
/// Buffers one day of events from all users and returns them in arrival order. Its memory use grows with the number of
/// users and the rate, but not with the number of days.
/// </summary>
sealed class DayLog(SimulationOptions options)
{
    /// <summary>An event counts as late if it arrives more than this long after it occurred.</summary>
    public const long LateAfterMs = 5 * 60_000;

    /// <summary>The tracker's batching interval, and the network delay.</summary>
    const long CollectedMs = 5000,
        WayMs = SimulatedEvent.WayMs;

    readonly record struct Entry(
        int Start,
        int Length,
        EventType Type,
        int User,
        long OccurredAtMs,
        long ArrivedAtMs,
        long SkewMs,
        bool IsRepeat
    );

    readonly List<Entry> _entries = [];
    long[] _order = [];
    Annotator _user = null!;
    Chance _chance;

    public EventText Text { get; } = new();

    public void Clear()
    {
        _entries.Clear();
        Text.Cut(0);
    }

    /// <summary>
    /// Sets the user for the following events. Delivery has its own random stream, so it doesn't affect the work.
    /// </summary>
    public void Begin(Annotator user, int day) =>
        (_user, _chance) = (user, Chance.Of(options.Seed, Purpose.Delivery, user.Number, day));

    /// <summary>Adds the bytes written since <paramref name="start"/> as one event.</summary>
    public void Add(int start, EventType type, long occurredAtMs)
    {
        var arrivedAt = Arrival(occurredAtMs);
        var entry = new Entry(
            start,
            Text.Length - start,
            type,
            _user.Number,
            occurredAtMs,
            arrivedAt,
            _user.SkewMs,
            IsRepeat: false
        );
        _entries.Add(entry);
        if (options.DuplicateShare > 0 && _chance.Is(options.DuplicateShare))
            _entries.Add(
                entry with
                {
                    ArrivedAtMs = Math.Min(options.UntilMs, arrivedAt + 2000 + (long)_chance.Exponential(60_000)),
                    IsRepeat = true,
                }
            );
    }

    long Arrival(long occurredAtMs)
    {
        if (options.LateShare > 0 && _chance.Is(options.LateShare))
        {
            var late =
                occurredAtMs + LateAfterMs + 1000 + (long)Math.Min(_chance.LogNormal(15 * 60_000, 1), 6 * 3_600_000);
            // Delay the event only if it still arrives before the simulation ends.
            if (late < options.UntilMs)
                return late;
        }
        // A user's events arrive in five-second batches, which are staggered between users.
        var phase = _user.Number * 1733 % CollectedMs;
        return Math.Min(options.UntilMs, ((((occurredAtMs + phase) / CollectedMs) + 1) * CollectedMs) - phase + WayMs);
    }

    public IEnumerable<SimulatedEvent> InOrder()
    {
        Sort();
        for (var i = 0; i < _entries.Count; i++)
        {
            var e = _entries[(int)(_order[i] & int.MaxValue)];
            yield return new SimulatedEvent(
                e.Type,
                e.User,
                e.OccurredAtMs,
                e.ArrivedAtMs,
                e.SkewMs,
                e.IsRepeat,
                Text.Slice(e.Start, e.Length)
            );
        }
    }

    /// <summary>
    /// Sorts keys that hold the arrival time in the high bits and the index in the low bits. The order is therefore
    /// deterministic, and a duplicate always follows its original.
    /// </summary>
    void Sort()
    {
        if (_order.Length < _entries.Count)
            _order = new long[_entries.Count * 2];
        var first = _entries.Count > 0 ? _entries.Min(e => e.ArrivedAtMs) : 0;
        for (var i = 0; i < _entries.Count; i++)
            _order[i] = ((_entries[i].ArrivedAtMs - first) << 31) | (uint)i;
        Array.Sort(_order, 0, _entries.Count);
    }
}
