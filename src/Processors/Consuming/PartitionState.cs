namespace Pipeline.Processors.Consuming;

/// <summary>What a partition is doing, for people: shown in /health.</summary>
public enum PartitionState
{
    Acquiring,
    Running,
    Waiting,

    /// <summary>An operator's switch holds it.</summary>
    Paused,
    Stopped,
}

/// <param name="Last">The latest one's message.</param>
public sealed record PartitionFailures(long Count, string? Last, DateTimeOffset? LastAt);
