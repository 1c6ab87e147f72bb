using Pipeline.Cli.Demo.Simulation;
using Pipeline.Contracts.Events;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>
/// Counts generated, accepted and rejected events by type. Outcomes can be recorded from several threads.
/// </summary>
sealed class Tally
{
    static readonly EventType[] Types = [.. Enum.GetValues<EventType>().Where(type => type != EventType.None)];

    readonly long[] _made = new long[Types.Length + 1],
        _accepted = new long[Types.Length + 1],
        _refused = new long[Types.Length + 1];
    readonly SortedDictionary<string, long> _reasons = new(StringComparer.Ordinal);
    readonly HashSet<int> _users = [];
    readonly Lock _sync = new();
    long _repeats,
        _late,
        _skewed;

    public long Made => _made.Sum();

    public long Accepted => _accepted.Sum();

    public long Refused => _refused.Sum();

    /// <summary>The number of a user who has at least one event.</summary>
    public int AnyUser => _users.Min();

    /// <summary>Only the demo sends labels.</summary>
    IEnumerable<EventType> PrintedTypes => Types.Where(type => type != EventType.Label || _made[(int)type] > 0);

    /// <summary>Counts the events as generated while they are enumerated.</summary>
    public IEnumerable<SimulatedEvent> Count(IEnumerable<SimulatedEvent> events)
    {
        foreach (var e in events)
        {
            _made[(int)e.Type]++;
            _users.Add(e.User);
            _repeats += e.IsRepeat ? 1 : 0;
            _late += e.ArrivedAtMs - e.OccurredAtMs > DayLog.LateAfterMs ? 1 : 0;
            _skewed += e.SkewMs != 0 ? 1 : 0;
            yield return e;
        }
    }

    public void Accept(EventType type) => Interlocked.Increment(ref _accepted[(int)type]);

    public void Refuse(EventType type, string reason)
    {
        Interlocked.Increment(ref _refused[(int)type]);
        lock (_sync)
            _reasons[reason] = _reasons.GetValueOrDefault(reason) + 1;
    }

    /// <summary>Prints the number of events by type, and how many are duplicates, late or skewed.</summary>
    public void PrintMade()
    {
        foreach (var type in PrintedTypes)
            Console.WriteLine($"  {type.Name(), -22}{_made[(int)type], 10}");
        PrintWays();
    }

    public void PrintSent()
    {
        Console.WriteLine($"  {"", -22}{"sent", 10}{"accepted", 10}{"rejected", 10}");
        foreach (var type in PrintedTypes)
            Console.WriteLine(
                $"  {type.Name(), -22}{_made[(int)type], 10}{_accepted[(int)type], 10}{_refused[(int)type], 10}"
            );
        foreach (var (reason, n) in _reasons)
            Console.WriteLine($"  rejected: {reason} {n}");
        PrintWays();
    }

    void PrintWays() =>
        Console.WriteLine($"  {_users.Count} users; {_repeats} duplicates, {_late} late, {_skewed} with clock skew");
}
