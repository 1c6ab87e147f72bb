using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>Counts generated, accepted and rejected events by type. Accept and Reject are thread-safe.</summary>
sealed class SendCounts
{
    static readonly EventType[] Types = [.. Enum.GetValues<EventType>().Where(type => type != EventType.None)];

    readonly long[] _generated = new long[Types.Length + 1],
        _accepted = new long[Types.Length + 1],
        _rejected = new long[Types.Length + 1];
    readonly SortedDictionary<string, long> _reasons = new(StringComparer.Ordinal);
    readonly HashSet<int> _users = [];
    readonly Lock _sync = new();
    long _duplicates,
        _late,
        _skewed;

    public long Generated => _generated.Sum();

    public long Accepted => _accepted.Sum();

    public long Rejected => _rejected.Sum();

    /// <summary>The index of a user who has at least one event.</summary>
    public int AnyUser => _users.Min();

    /// <summary>Omits labels and custom events if there are none, because only the demo sends them.</summary>
    IEnumerable<EventType> PrintedTypes => Types.Where(type => type.IsAggregated() || _generated[(int)type] > 0);

    /// <summary>Counts the events as generated while they are enumerated.</summary>
    public IEnumerable<SimulatedEvent> Track(IEnumerable<SimulatedEvent> events)
    {
        foreach (var e in events)
        {
            _generated[(int)e.Type]++;
            _users.Add(e.User);
            _duplicates += e.IsDuplicate ? 1 : 0;
            _late += e.ArrivedAtMs - e.OccurredAtMs > DayBuffer.LateAfterMs ? 1 : 0;
            _skewed += e.SkewMs != 0 ? 1 : 0;
            yield return e;
        }
    }

    public void Accept(EventType type) => Interlocked.Increment(ref _accepted[(int)type]);

    public void Reject(EventType type, string reason)
    {
        Interlocked.Increment(ref _rejected[(int)type]);
        lock (_sync)
            _reasons[reason] = _reasons.GetValueOrDefault(reason) + 1;
    }

    /// <summary>Prints the number of events by type, and how many are duplicates, late or skewed.</summary>
    public void PrintGenerated()
    {
        foreach (var type in PrintedTypes)
            Console.WriteLine($"  {type.Name(), -22}{_generated[(int)type], 10}");
        PrintSummary();
    }

    public void PrintSent()
    {
        Console.WriteLine($"  {"", -22}{"sent", 10}{"accepted", 10}{"rejected", 10}");
        foreach (var type in PrintedTypes)
            Console.WriteLine(
                $"  {type.Name(), -22}{_generated[(int)type], 10}{_accepted[(int)type], 10}{_rejected[(int)type], 10}"
            );
        foreach (var (reason, n) in _reasons)
            Console.WriteLine($"  rejected: {reason} {n}");
        PrintSummary();
    }

    void PrintSummary() =>
        Console.WriteLine($"  {_users.Count} users; {_duplicates} duplicates, {_late} late, {_skewed} with clock skew");
}
