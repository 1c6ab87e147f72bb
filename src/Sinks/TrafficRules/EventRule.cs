using System.Security.Cryptography;

namespace Pipeline.Sinks.TrafficRules;

/// <summary>The action of a traffic rule. <c>control.switches</c> stores these names in lowercase.</summary>
enum TrafficRuleKind
{
    /// <summary>Pauses a consumer, or one of its partitions.</summary>
    Pause,

    /// <summary>Counts events without storing them.</summary>
    Drop,

    /// <summary>Stores a fraction of the events and drops the others.</summary>
    Sample,

    /// <summary>Turns events into dead letters, which can be redriven.</summary>
    Redirect,
}

/// <summary>Selects the events that a traffic rule applies to. Null matches any value.</summary>
sealed record EventFilter(string? Tenant, string? UserId, string? ProjectId, EventType? Type, string? Tool)
{
    public bool Matches(in EventAttributes attributes) =>
        (Tenant is null || Tenant == attributes.Tenant)
        && (UserId is null || UserId == attributes.UserId)
        && (ProjectId is null || ProjectId == attributes.ProjectId)
        && (Type is null || Type == attributes.Type)
        && (Tool is null || Tool == attributes.Tool);
}

/// <summary>The fields of an event that traffic rules use. Ids are in their stored form.</summary>
readonly record struct EventAttributes(
    Guid EventId,
    string Tenant,
    string UserId,
    string ProjectId,
    EventType Type,
    string? Tool
);

/// <summary>A traffic rule that keeps events from being stored.</summary>
/// <param name="SampleRate">For a sample, the fraction of events that is stored.</param>
sealed record EventRule(int Id, TrafficRuleKind Kind, EventFilter Filter, double SampleRate = 0)
{
    /// <summary>
    /// Checks whether an event is in the sample. The result depends only on the event id, so every consumer and replay
    /// keeps the same events.
    /// </summary>
    public bool IsInSample(Guid eventId)
    {
        if (Kind != TrafficRuleKind.Sample)
            return false;
        Span<byte> id = stackalloc byte[16],
            hash = stackalloc byte[SHA256.HashSizeInBytes];
        eventId.TryWriteBytes(id, bigEndian: true, out _);
        SHA256.HashData(id, hash);
        return System.Buffers.Binary.BinaryPrimitives.ReadUInt32BigEndian(hash) < SampleRate * uint.MaxValue;
    }
}

/// <summary>A traffic rule that pauses a consumer.</summary>
/// <param name="Partition">A partition of the topic, or null for all.</param>
sealed record PauseRule(int Id, string Consumer, string? Topic, int? Partition)
{
    public bool Matches(string consumer, string topic, int partition) =>
        Consumer == consumer && (Topic is null || Topic == topic) && (Partition is null || Partition == partition);
}

/// <summary>An event that a traffic rule dropped.</summary>
readonly record struct DroppedEvent(long Offset, string Tenant, int RuleId);

/// <summary>The offsets of a partition at which a traffic rule is active.</summary>
/// <param name="To">Exclusive.</param>
readonly record struct TrafficRuleRange(EventRule Rule, long From, long To)
{
    public bool Contains(long offset) => offset >= From && offset < To;

    public TrafficRuleRange Intersect(long from, long to) =>
        this with
        {
            From = Math.Max(From, from),
            To = Math.Min(To, to),
        };
}
