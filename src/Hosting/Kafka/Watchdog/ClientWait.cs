using Confluent.Kafka;

namespace Pipeline.Hosting.Kafka.Watchdog;

/// <summary>Something that a client is waiting for from Kafka.</summary>
/// <param name="Action">Identifies the wait, and completes the sentence "The client could not …".</param>
/// <param name="Partition">The wait counts only while this partition's leader responds to another client.</param>
/// <param name="Progress">Any number that changes when the client makes progress.</param>
sealed record ClientWait(string Action, TopicPartition Partition, long Progress)
{
    /// <summary>Whether a working client would make progress on a partition in this state.</summary>
    public Func<PartitionStatus, bool> CanProgress { get; init; } = _ => true;

    /// <summary>If set, the wait counts only while this consumer group's coordinator responds, too.</summary>
    public string? Group { get; init; }

    /// <summary>How much longer than other waits this one may take.</summary>
    public TimeSpan Grace { get; init; }

    /// <summary>
    /// A consumer waits for records. Beyond the end of the partition, it should get an error instead. Between the last
    /// stable offset and the end, it waits for an open transaction.
    /// </summary>
    public static ClientWait ForRecords(TopicPartition partition, long position, long progress) =>
        new($"read {partition.Topic}[{partition.Partition.Value}]", partition, progress)
        {
            CanProgress = status => position < status.LastStableOffset || position > status.End,
        };
}

/// <summary>The state of a partition whose leader responds.</summary>
readonly record struct PartitionStatus(int Leader, long LastStableOffset, long End);
