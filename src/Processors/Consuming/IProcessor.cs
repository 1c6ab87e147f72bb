using Confluent.Kafka;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Consuming.Rounds;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.Consuming;

/// <summary>Processes the records of one or more topics. Each processor has its own consumer group.</summary>
interface IProcessor
{
    /// <summary>The processor's role. It is also the label of its metrics and its default group name.</summary>
    string Name { get; }

    /// <summary>The consumer group's name without the prefix. Override it if processors share a name.</summary>
    string Group => Name;

    IReadOnlyList<string> TopicNames { get; }

    /// <summary>The handler for fatal errors. If it is null, a fatal error stops the process.</summary>
    Action<Exception>? OnFatalError => null;

    /// <summary>How long a partial batch waits for more records, or null to use the configured time.</summary>
    TimeSpan? Linger => null;

    /// <summary>How often <see cref="IPartitionProcessor.MaintainAsync"/> is called, or null for once an hour.</summary>
    TimeSpan? MaintenanceInterval => null;

    /// <summary>The maximum number of concurrent batches, or null to use the configured number.</summary>
    int? MaxConcurrentBatches => null;

    /// <summary>Processes small batches together, or null if each partition processes its own.</summary>
    IRoundProcessor? RoundProcessor => null;

    /// <summary>Waits until the processor can accept records. The host calls it after the schema is ready.</summary>
    Task WaitUntilReadyAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Creates the processor for a newly assigned partition.</summary>
    IPartitionProcessor Open(TopicPartition partition, IRecordSource source);

    /// <summary>
    /// Saves a backup of the committed offset. The host calls it periodically. Only processors that keep their offsets
    /// in Kafka implement it.
    /// </summary>
    Task SaveOffsetAsync(TopicPartition partition, long nextOffset, CancellationToken cancellationToken) =>
        Task.CompletedTask;
}

/// <summary>
/// Processes one partition while it is assigned to this process. Calls are sequential and never run on the poll thread.
/// Any method may wait for a database, because fetching pauses when the partition's queue is full.
/// </summary>
interface IPartitionProcessor : IAsyncDisposable
{
    /// <summary>Takes ownership of the partition and returns its start offset. Repeated after a failure.</summary>
    /// <exception cref="PartitionMismatchException">The partition must stop until an operator resumes it.</exception>
    Task<long> AcquireAsync(CancellationToken cancellationToken);

    /// <summary>
    /// The verifier that detects records lost by Kafka. The processor opens it and passes each batch to it, and the
    /// worker starts it.
    /// </summary>
    PartitionVerifier? Verifier => null;

    /// <summary>
    /// Throws if PostgreSQL has lost data that was stored before this offset. The worker calls it every few seconds
    /// while the partition is idle or only takes part in rounds.
    /// </summary>
    Task CheckAsync(long nextOffset, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Whether other work is waiting for this partition. If so, batches don't linger.</summary>
    bool IsUrgent => false;

    /// <summary>
    /// Waits until the records from this offset on may be processed. The worker holds no batch permit yet, and cancels
    /// the wait if the partition is revoked or a periodic check is due.
    /// </summary>
    /// <returns>
    /// The first offset that may not be processed. If it isn't greater than <paramref name="from"/>, the worker
    /// reacquires the partition.
    /// </returns>
    Task<long> WaitForOffsetLimitAsync(long from, CancellationToken cancellationToken) =>
        Task.FromResult(long.MaxValue);

    /// <summary>
    /// Processes a batch and durably records the outcome of its offsets. After an exception, the worker reacquires the
    /// partition and continues from the stored offset.
    /// </summary>
    /// <param name="batch">The batch. Its records are valid only until the returned task completes.</param>
    /// <returns>
    /// The first offset without a recorded outcome. If that is before the batch's end, the rest is consumed again.
    /// </returns>
    Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken);

    /// <summary>
    /// Called when the partition is revoked or the host stops, even during a batch. A processor whose batches can take
    /// minutes then ends the current one early.
    /// </summary>
    void OnStopping() { }

    /// <summary>Runs periodic maintenance between batches, even if no records arrive.</summary>
    Task MaintainAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The counts of unusual outcomes since the partition was assigned.</summary>
    PartitionCounts Counts { get; }

    /// <summary>Releases the partition, so that the next owner doesn't assume a crash.</summary>
    Task ReleaseAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    ValueTask IAsyncDisposable.DisposeAsync() => ValueTask.CompletedTask;
}
