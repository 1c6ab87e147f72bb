using Confluent.Kafka;

namespace Pipeline.Hosting.Kafka.Watchdog;

/// <summary>A pending Kafka operation that a client is waiting for.</summary>
/// <param name="Action">Identifies the wait, and completes the sentence "The client could not …".</param>
/// <param name="Partition">The wait counts only while this partition's leader responds to another client.</param>
/// <param name="Progress">Any number that changes when the client makes progress.</param>
sealed record ClientWait(string Action, TopicPartition Partition, long Progress)
{
    /// <summary>Whether a working client would make progress on a partition in this state.</summary>
    public Func<PartitionStatus, bool> CanProgress { get; init; } = _ => true;

    /// <summary>If set, the wait counts only while this consumer group's coordinator responds, too.</summary>
    public string? Group { get; init; }

    /// <summary>The extra time that this wait may take before the client counts as stuck.</summary>
    public TimeSpan Grace { get; init; }

    /// <summary>
    /// Creates the wait of a consumer that is fetching records. Before the last stable offset, the consumer should get
    /// records, and beyond the end of the partition, an error. In between, it may be waiting for an open transaction.
    /// </summary>
    public static ClientWait ForRecords(TopicPartition partition, long position, long progress) =>
        new($"read {partition.Topic}[{partition.Partition.Value}]", partition, progress)
        {
            CanProgress = status => position < status.LastStableOffset || position > status.End,
        };
}

/// <summary>The state of a partition whose leader responds.</summary>
readonly record struct PartitionStatus(int Leader, long LastStableOffset, long End);
