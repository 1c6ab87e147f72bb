namespace Pipeline.Cli.Demo.Simulation;

/// <summary>A simulated event and its delivery details. Times are in Unix milliseconds.</summary>
/// <param name="OccurredAtMs">The true time. The event's timestamp is <paramref name="SkewMs"/> later.</param>
/// <param name="SkewMs">How far the user's clock is ahead. It is 0 for most users.</param>
/// <param name="Bytes">The event's JSON. It is valid only until the enumeration reaches the next day.</param>
readonly record struct SimulatedEvent(
    EventType Type,
    int User,
    long OccurredAtMs,
    long ArrivedAtMs,
    long SkewMs,
    bool IsDuplicate,
    ReadOnlyMemory<byte> Bytes
)
{
    /// <summary>The network delay between sending and arrival.</summary>
    public const long TransitMs = 120;

    /// <summary>The send time according to the sender's clock.</summary>
    public long SentAtMs => ArrivedAtMs - TransitMs + SkewMs;
}
