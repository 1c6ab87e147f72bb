using System.Collections.Concurrent;

namespace Pipeline.Faults.Harness;

/// <summary>The outcome of one attempt to send an event, as the client saw it.</summary>
enum SendOutcome
{
    /// <summary>The event was accepted, so it must not be lost.</summary>
    Accepted,

    /// <summary>The event was rejected as invalid, so it must not be stored.</summary>
    Rejected,

    /// <summary>No response, a 503 or a failed delivery report. The event may or may not be in the topic.</summary>
    Unknown,
}

/// <summary>An append-only record of the outcome of every attempt to send an event.</summary>
sealed class Ledger
{
    readonly ConcurrentQueue<(Guid Event, SendOutcome Told)> _entries = new();

    public void Write(Guid e, SendOutcome outcome) => _entries.Enqueue((e, outcome));

    public void Write(IEnumerable<Guid> events, SendOutcome outcome)
    {
        foreach (var e in events)
            Write(e, outcome);
    }

    public int Count => _entries.Count;

    /// <summary>
    /// Groups the events by their overall outcome. One accepted attempt is enough, and an event counts as rejected only
    /// if no attempt can have succeeded.
    /// </summary>
    public SentEventSets Read()
    {
        var attempts = _entries.ToLookup(e => e.Event, e => e.Told);
        HashSet<Guid> ok = [],
            rejected = [],
            unknown = [];
        foreach (var e in attempts)
            (
                e.Contains(SendOutcome.Accepted) ? ok
                : e.Contains(SendOutcome.Unknown) ? unknown
                : rejected
            ).Add(e.Key);
        return new SentEventSets(ok, rejected, unknown);
    }
}

/// <summary>The sent events, in three disjoint sets.</summary>
sealed record SentEventSets(HashSet<Guid> Accepted, HashSet<Guid> Rejected, HashSet<Guid> Unknown);
