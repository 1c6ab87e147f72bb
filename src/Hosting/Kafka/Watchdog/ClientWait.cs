using Confluent.Kafka;

namespace Pipeline.Hosting.Kafka.Watchdog;

/// <summary>A pending operation of a Kafka client, which the watchdog checks for progress.</summary>
/// <param name="Action">Identifies the operation, and completes the sentence "The client could not …".</param>
/// <param name="Partition">A stall is ignored unless this partition's leader responds to another client.</param>
/// <param name="Progress">Any number that changes when the client makes progress.</param>
sealed record ClientWait(string Action, TopicPartition Partition, long Progress)
{
    /// <summary>Whether a working client would make progress on a partition in this state.</summary>
    public Func<PartitionStatus, bool> CanProgress { get; init; } = _ => true;

    /// <summary>If set, a stall is also ignored unless this consumer group's coordinator responds.</summary>
    public string? Group { get; init; }

    /// <summary>The extra time that the operation may take before the client counts as stuck.</summary>
    public TimeSpan GracePeriod { get; init; }

    /// <summary>
    /// Describes a pending fetch. A consumer should get records if its position is below the last stable offset, and an
    /// error if its position is past the partition's end. In between, it may be waiting for an open transaction.
    /// </summary>
    public static ClientWait ForRecords(TopicPartition partition, long position, long progress) =>
        new($"read {partition.Topic}[{partition.Partition.Value}]", partition, progress)
        {
            CanProgress = status => position < status.LastStableOffset || position > status.End,
        };
}

/// <summary>The state of a partition whose leader responds.</summary>
readonly record struct PartitionStatus(int Leader, long LastStableOffset, long End);
