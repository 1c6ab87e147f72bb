using Confluent.Kafka;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.Consuming;

/// <summary>What happens with the records of a topic's partitions. Each processor is one consumer group.</summary>
interface IProcessor
{
    /// <summary>The role, the name of the consumer group without its prefix, and the label of its metrics.</summary>
    string Name { get; }

    /// <summary>The consumer group without its prefix, where several have the same name.</summary>
    string Group => Name;

    IReadOnlyList<string> TopicNames { get; }

    /// <summary>
    /// Told of a failure that going on would repeat, instead of the process, which ends; null for that end.
    /// </summary>
    Action<Exception>? OnFailure => null;

    /// <summary>How long a batch that is not full waits for more records; null for the configured time.</summary>
    TimeSpan? Linger => null;

    /// <summary>How often a partition is tended; null for once an hour.</summary>
    TimeSpan? TendEvery => null;

    /// <summary>Batches that are under way at a time; null for the configured number.</summary>
    int? ConcurrentBatchesMax => null;

    /// <summary>Completes when records may come. The topics and the schema are there by then.</summary>
    Task ReadyAsync(CancellationToken stop) => Task.CompletedTask;

    /// <param name="source">Where the partition's records will come from.</param>
    IPartitionProcessor Open(TopicPartition partition, IRecordSource source);

    /// <summary>
    /// Notes now and then how far a partition is processed, where the offsets live in Kafka; others do it themselves.
    /// </summary>
    Task KeepPlaceAsync(TopicPartition partition, long nextOffset, CancellationToken stop) => Task.CompletedTask;
}

/// <summary>
/// One partition while it is assigned to this process. Calls come one at a time, never from the poll thread. Every
/// method may wait for its database; the partition is paused meanwhile if its queue fills.
/// </summary>
interface IPartitionProcessor : IAsyncDisposable
{
    /// <summary>Becomes the owner and says from which offset to consume. Called again after every failure.</summary>
    /// <exception cref="LogMismatchException">The partition stops until an operator decides.</exception>
    Task<long> AcquireAsync(CancellationToken stop);

    /// <summary>The processor opens it and passes each batch to it. The worker starts it.</summary>
    PartitionVerifier? Verifier => null;

    /// <summary>
    /// Called every few seconds without a batch. It throws if PostgreSQL has lost what was stored before this offset.
    /// </summary>
    Task CheckAsync(long nextOffset, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Whether somebody waits for this partition: then no batch waits to fill.</summary>
    bool IsAwaited => false;

    /// <summary>
    /// Waits until records from this offset on may be processed. The partition has no turn yet, and may be revoked or tended
    /// meanwhile.
    /// </summary>
    /// <returns>
    /// The offset from which on they may not; if that is no greater than <paramref name="from"/>, the partition is acquired
    /// again.
    /// </returns>
    Task<long> LimitAsync(long from, CancellationToken stop) => Task.FromResult(long.MaxValue);

    /// <summary>
    /// Returns the offset up to which every offset of the batch has its outcome recorded for good: only then may the
    /// next batch come. If that is less than the batch's end, the rest is consumed again. After an exception the
    /// partition is acquired again, and consumed from the offset that then holds.
    /// </summary>
    /// <param name="batch">Its list of records can be read only until the returned task completes.</param>
    Task<long> ProcessAsync(RecordBatch batch, CancellationToken stop);

    /// <summary>
    /// What has to be done at times, whether records come or not. Called between batches, as often as the processor says.
    /// </summary>
    Task TendAsync(CancellationToken stop) => Task.CompletedTask;

    /// <summary>What happened since this partition was assigned that an operator should see.</summary>
    PartitionCounts Counts { get; }

    /// <summary>Tells the next owner that this one ends in order.</summary>
    Task ReleaseAsync(CancellationToken stop) => Task.CompletedTask;

    ValueTask IAsyncDisposable.DisposeAsync() => ValueTask.CompletedTask;
}
