using Confluent.Kafka;

namespace Pipeline.Processors.Consuming.Polling;

/// <summary>
/// Supplies records to partition workers, from Kafka or from the simulator. All methods except
/// <see cref="ReadCommittedOffsetAsync"/> return immediately.
/// </summary>
interface IRecordSource
{
    /// <summary>Starts filling the worker's queue from this offset, once the partition is acquired.</summary>
    void Start(PartitionWorker worker, long offset);

    /// <summary>
    /// Stops fetching until the next <see cref="Start"/>, so that records stay in Kafka while the worker waits for
    /// PostgreSQL or an operator.
    /// </summary>
    void Suspend(PartitionWorker worker);

    /// <summary>Resumes a partition that was paused because its queue was full.</summary>
    void Resume(PartitionWorker worker);

    /// <summary>Stores the offset for the consumer group's next commit.</summary>
    void StoreOffset(PartitionWorker worker, long nextOffset);

    /// <summary>Returns the consumer group's committed offset, or null if there is none.</summary>
    Task<long?> ReadCommittedOffsetAsync(TopicPartition partition, CancellationToken cancellationToken);
}
