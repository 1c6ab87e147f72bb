using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Workers;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Processors.DeadLetters;

/// <summary>
/// Publishes stored dead letters from PostgreSQL to RabbitMQ, at least once and in offset order. Only one process does
/// this at a time. It runs separately from the consumers, so a slow or unavailable RabbitMQ doesn't block them.
/// </summary>
sealed class DeadLetterOutbox(
    UnpublishedDeadLetters unpublished,
    RabbitMqPublisher publisher,
    RabbitMqOptions options,
    FailureWorkerSupervisor supervisor,
    WorkPoller poller,
    TimeProvider clock,
    ILogger<DeadLetterOutbox> log
) : PeriodicWorker(clock, log), IUpkeep
{
    /// <summary>
    /// The header that marks a message as a copy of a stored dead letter. The receiver acknowledges such a message
    /// without processing it, because any follow-up work was done when the dead letter was stored.
    /// </summary>
    public const string AlreadyStoredHeader = "pipeline-announced";

    /// <summary>The size limit of a chunk. A larger dead letter is published alone.</summary>
    public const long MaxChunkBytes = 4 * 1024 * 1024;

    const int MaxChunkSize = 500;
    static readonly TimeSpan LockRetryInterval = TimeSpan.FromSeconds(1),
        MaxSessionIdleTime = TimeSpan.FromSeconds(20),
        CountInterval = TimeSpan.FromSeconds(5);

    long _countedAt = long.MinValue;

    /// <summary>
    /// The number of dead letters per chunk. It halves after a failure, so that a slow connection can confirm a chunk
    /// within the timeout, and doubles after a success.
    /// </summary>
    int _chunkSize = MaxChunkSize;

    bool _hasLock,
        _isIdle;

    protected override TimeSpan Interval => _hasLock ? options.OutboxInterval : LockRetryInterval;

    protected override string FailureMessage =>
        "Dead letters could not be published to RabbitMQ. They are safe in PostgreSQL, and publishing will be retried.";

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) =>
        failures > 0 ? Backoff.After(failures - 1)
        : _isIdle ? Interval
        : TimeSpan.Zero;

    /// <summary>Releases the lock for the next process.</summary>
    protected override Task FinishAsync() => unpublished.CloseAsync().AsTask();

    protected override Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        !_isIdle
            ? Task.CompletedTask
            : poller.WaitAsync(
                UnpublishedDeadLetters.Any,
                _hasLock ? MaxSessionIdleTime : Timeout.InfiniteTimeSpan,
                cancellationToken
            );

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        try
        {
            var hadLock = _hasLock;
            _hasLock = await unpublished.TryLockAsync(cancellationToken);
            if (_hasLock && !hadLock)
                Logger.OutboxAcquired();
            _isIdle = !_hasLock || await PublishNextAsync(cancellationToken) == 0;
            _chunkSize = Math.Min(MaxChunkSize, _chunkSize * 2);
            supervisor.MarkRunning(FailureWorkerSupervisor.Outbox);
            // Close the session before a long pause, or PostgreSQL would terminate it as idle.
            if (_isIdle && _hasLock && options.OutboxInterval > MaxSessionIdleTime)
                await unpublished.CloseAsync();
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            _chunkSize = Math.Max(1, _chunkSize / 2);
            supervisor.MarkFailed(FailureWorkerSupervisor.Outbox, e.Message);
            throw;
        }
    }

    async Task<int> PublishNextAsync(CancellationToken cancellationToken)
    {
        // 1. Read the oldest unpublished dead letters. After a crash before step 3, they are published again, and
        // receivers can deduplicate them by their Kafka position.
        var chunk = await unpublished.ReadNextAsync(
            _chunkSize,
            MaxChunkBytes * _chunkSize / MaxChunkSize,
            cancellationToken
        );
        await UpdateBacklogMetricAsync(chunk.Count, cancellationToken);
        if (chunk.Count == 0)
            return 0;
        // 2. Publish them. This throws unless RabbitMQ confirms all of them.
        await publisher.PublishAsync([.. chunk.Select(CreateMessage)], cancellationToken);
        // 3. Mark them as published in PostgreSQL.
        await unpublished.MarkPublishedAsync(chunk, cancellationToken);
        return chunk.Count;
    }

    /// <summary>
    /// Updates the backlog metric. A large backlog is counted only periodically, because counting scans all of it.
    /// </summary>
    async Task UpdateBacklogMetricAsync(int fetchedCount, CancellationToken cancellationToken)
    {
        if (fetchedCount < _chunkSize)
            supervisor.SetOutboxBacklog(fetchedCount);
        else if (_countedAt == long.MinValue || Clock.GetElapsedTime(_countedAt) > CountInterval)
        {
            supervisor.SetOutboxBacklog(await unpublished.CountAsync(cancellationToken));
            _countedAt = Clock.GetTimestamp();
        }
    }

    OutgoingMessage CreateMessage(UnpublishedDeadLetter entry)
    {
        var record = FailedRecord.FromDeadLetter(entry.Source, entry.DeadLetter);
        var fits = publisher.Fits(record);
        var message = Retries.RabbitMq.FailureMessage.Write(
            fits ? record : record with { Key = null, Value = null, Headers = [] },
            publisher.Names.DeadLetters,
            isDeadLetter: true,
            publisher.FrameBytes
        );
        message.Properties.Headers![AlreadyStoredHeader] = 1;
        if (!fits)
            message.Properties.Headers["pipeline-body"] = "omitted";
        return message;
    }
}
