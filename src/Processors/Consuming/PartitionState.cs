namespace Pipeline.Processors.Consuming;

/// <summary>The state of a partition's worker, as shown in <c>/health</c>.</summary>
enum PartitionState
{
    Acquiring,
    Running,
    Waiting,

    /// <summary>An operator has paused the partition with a traffic rule.</summary>
    Paused,
    Stopped,
}

/// <param name="Last">The message of the most recent failure.</param>
sealed record PartitionFailures(long Count, string? Last, DateTimeOffset? LastAt)
{
    /// <summary>The server that caused the most recent failure, if a retry can succeed.</summary>
    public string? Dependency { get; init; }
}
