using Confluent.Kafka;
using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Telemetry;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Consuming.Rounds;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// Runs one assigned partition. The worker acquires the partition, processes batches from its queue, and reacquires it
/// after a failure. It runs until the partition is revoked or the process stops.
/// </summary>
sealed class PartitionWorker(
    TopicPartition partition,
    IPartitionProcessor processor,
    IRecordSource source,
    WorkerSettings settings
) : IRoundMember
{
    static readonly TimeSpan PausePollInterval = TimeSpan.FromMilliseconds(200);

    readonly CancellationTokenSource _stopping = new();
    readonly BatchLimit _batchLimit = new();
    readonly BatchPacer _pacer = new(settings.Clock);
    Task _running = Task.CompletedTask;
    long? _batchTimestampMs;
    long? _failingSince;
    long _offsetLimit;

    /// <summary>Whether the processor has handled a batch on its own since the last periodic check was due.</summary>
    bool _hasProcessedAlone;

    /// <summary>On a busy machine, the shutdown can abort a batch before the poll thread has stopped its worker.</summary>
    bool IsStopping => _stopping.IsCancellationRequested || settings.AbortToken.IsCancellationRequested;

    public TopicPartition Partition => partition;

    public PartitionQueue Queue { get; } =
        new(settings.Options.QueueRecordsMax, settings.Options.QueueBytesMax, settings.Clock, () =>
            settings.Rounds?.EndLinger()
        );

    public FetchProgress Fetch { get; } = new();

    /// <summary>Whether fetched records are added to the queue. For the poll thread only.</summary>
    public bool IsStarted { get; set; }

    /// <summary>Whether the client has stopped fetching because of an error. For the poll thread only.</summary>
    public bool IsUnreadable { get; set; }

    /// <summary>The number of acquisition attempts. The poller uses it to ignore stale start requests.</summary>
    public int Attempt { get; private set; }

    public PartitionState State
    {
        get => field == PartitionState.Running && settings.IsPaused(partition) ? PartitionState.Paused : field;
        private set;
    } = PartitionState.Acquiring;

    /// <summary>The error that is blocking the partition, or null while it is running.</summary>
    public string? LastError { get; private set; }

    /// <summary>All failures since the partition was assigned, so that brief ones stay visible.</summary>
    public PartitionFailures Failures { get; private set; } = new(0, null, null);

    /// <summary>Whether every attempt has failed for two minutes. The host is then unhealthy.</summary>
    public bool KeepsFailing =>
        _failingSince is { } since && settings.Clock.GetElapsedTime(since) > TimeSpan.FromMinutes(2);

    public PartitionCounts Counts => processor.Counts;

    /// <summary>The time spent processing batches.</summary>
    public BusyTime Busy { get; } = new(settings.Clock);

    /// <summary>The Unix timestamp of the oldest record that is queued or being processed, if any.</summary>
    public long? OldestTimestampMs => _batchTimestampMs ?? Queue.OldestTimestampMs;

    public long NextOffset { get; private set; }

    /// <summary>The record before the start offset, which the client reads again to verify it.</summary>
    public Anchor Anchor { get; private set; }

    /// <summary>Whether <see cref="NextOffset"/> is known. It stays true after the first acquisition.</summary>
    public bool HasOffset { get; private set; }

    /// <summary>Called when the client has started fetching from the acquired offset.</summary>
    public void MarkRunning()
    {
        State = PartitionState.Running;
        LastError = null;
    }

    public void Start() => _running = settings.StartAsync(RunAsync);

    /// <summary>Stops the worker after its current batch, which the shutdown timeout may abort.</summary>
    public async Task StopAsync()
    {
        // Cancel on the workers' scheduler, so that slow cancellation callbacks don't block the poll thread.
        await settings.StartAsync(() =>
        {
            _stopping.Cancel();
            processor.OnStopping();
            return Task.CompletedTask;
        });
        await _running;
    }

    /// <summary>
    /// Runs the retry loop. An exception from the loop itself is fatal, so that a partition never stalls unnoticed.
    /// </summary>
    async Task RunAsync()
    {
        try
        {
            await RunWithRetriesAsync();
        }
        catch (Exception e)
        {
            State = PartitionState.Stopped;
            LastError = e.Message;
            settings.OnFatalError(e);
        }
    }

    async Task RunWithRetriesAsync()
    {
        var failures = 0;
        while (!IsStopping)
        {
            try
            {
                State = PartitionState.Acquiring;
                Queue.Suspend();
                source.Suspend(this);
                Attempt++;
                NextOffset = await processor.AcquireAsync(_stopping.Token);
                HasOffset = true;
                Anchor = processor.Verifier is { } verifier
                    ? await verifier.StartAsync(NextOffset, _stopping.Token)
                    : new Anchor(NextOffset, null);
                settings.Metrics.CountAcquisition(settings.Consumer);
                source.Start(this, NextOffset);
                await ProcessBatchesAsync(() => failures = 0);
            }
            catch (OperationCanceledException) when (IsStopping)
            {
                break;
            }
            catch (Exception e)
            {
                if (!await HandleFailureAsync(e, failures++))
                    break;
            }
        }
        await ReleaseAsync();
    }

    /// <summary>
    /// Processes batches until the partition must be reacquired. Checks and maintenance run between batches, even if no
    /// records arrive.
    /// </summary>
    async Task ProcessBatchesAsync(Action onBatchSucceeded)
    {
        var lastMaintenance = settings.Clock.GetTimestamp();
        while (true)
        {
            _hasProcessedAlone = false;
            // A check restarts the linger timer, so the interval includes one full linger period.
            var interval = settings.CheckInterval + settings.Linger ?? Timeout.InfiniteTimeSpan;
            using var checkDue = new CancellationTokenSource(interval, settings.Clock);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(checkDue.Token, _stopping.Token);
            if (!await ProcessUntilCheckAsync(linked.Token, onBatchSucceeded))
                return;
            if (!_hasProcessedAlone)
            {
                // All idle partitions are due at once, and each would otherwise take its own pooled connection.
                using var permit = await settings.BatchLimiter.AcquireAsync(exclusive: false, _stopping.Token);
                await processor.CheckAsync(NextOffset, settings.AbortToken);
            }
            _failingSince = null;
            if (settings.Clock.GetElapsedTime(lastMaintenance) < settings.MaintenanceInterval)
                continue;
            lastMaintenance = settings.Clock.GetTimestamp();
            await processor.MaintainAsync(settings.AbortToken);
        }
    }

    /// <returns>True if a periodic check is due, or false if the partition must be reacquired.</returns>
    async Task<bool> ProcessUntilCheckAsync(CancellationToken checkDue, Action onBatchSucceeded)
    {
        var generationEnd = processor.Verifier?.GenerationEnd ?? long.MaxValue;
        while (true)
        {
            try
            {
                checkDue.ThrowIfCancellationRequested();
                await WaitWhilePausedAsync(checkDue);
                // Records stay in the bounded queue until this partition gets a permit, so that waiting partitions use
                // no extra memory.
                await WaitForBatchAsync(checkDue);
                _offsetLimit = Math.Min(generationEnd, await processor.WaitForOffsetLimitAsync(NextOffset, checkDue));
                if (settings.IsPaused(partition))
                    continue;
            }
            catch (OperationCanceledException) when (!IsStopping)
            {
                return true;
            }
            if (_offsetLimit <= NextOffset)
                return false;
            if (await ProcessNextBatchAsync() is not { } batch)
                continue;
            _batchTimestampMs = null;
            Queue.ReleaseTaken();
            settings.Metrics.RecordBatchSize(settings.Consumer, batch.Records.Count);
            _batchLimit.OnSucceeded();
            onBatchSucceeded();
            _failingSince = null;
            source.StoreOffset(this, NextOffset);
            if (NextOffset == generationEnd)
                processor.Verifier!.FinishGeneration();
            if (NextOffset != batch.Next || NextOffset == generationEnd)
                return false;
        }
    }

    async Task WaitForBatchAsync(CancellationToken cancellationToken)
    {
        var (records, bytes) = (MaxBatchRecords, settings.Options.BatchBytesMax);
        await Queue.WaitForBatchAsync(records, bytes, TimeSpan.Zero, cancellationToken);
        // A round lingers for all its partitions.
        if (settings.Rounds is null && !processor.IsUrgent)
            await Queue.WaitForBatchAsync(records, bytes, _pacer.GetDelay(settings.Linger), cancellationToken);
    }

    /// <summary>
    /// Processes a small batch in a round, and any other batch on its own. A revocation doesn't cancel the batch, which
    /// usually takes milliseconds. Fencing rejects the write if the partition has a new owner.
    /// </summary>
    /// <returns>The batch, or null if none was taken.</returns>
    async Task<RecordBatch?> ProcessNextBatchAsync()
    {
        RoundBatch? offered = null;
        if (settings.Rounds is { } rounds && Fill <= rounds.MaxFill)
        {
            offered = await rounds.JoinAsync(this, _stopping.Token);
            if (offered is null)
                return null;
            if (offered.IsProcessed)
            {
                NextOffset = offered.Records.Next;
                return offered.Records;
            }
        }
        using var permit = await settings.BatchLimiter.AcquireAsync(exclusive: false, _stopping.Token);
        var batch = offered?.Records ?? TakeBatch();
        using var busy = Busy.Start();
        settings.Waits?.Track();
        NextOffset = await processor.ProcessAsync(batch, settings.AbortToken);
        _hasProcessedAlone = true;
        return batch;
    }

    int MaxBatchRecords => _batchLimit.Apply(settings.Options.BatchEventsMax);

    public double Fill => Queue.GetFill(MaxBatchRecords, settings.Options.BatchBytesMax);

    RoundBatch? IRoundMember.TryTake()
    {
        try
        {
            return settings.IsPaused(partition) ? null : new RoundBatch(processor, TakeBatch());
        }
        catch (Exception)
        {
            // The queue has failed, and throws again when the worker waits for it.
            return null;
        }
    }

    RecordBatch TakeBatch()
    {
        var batch = Queue.Take(MaxBatchRecords, settings.Options.BatchBytesMax, _offsetLimit);
        _batchLimit.OnStarted(batch.Records.Count);
        _pacer.OnStarted(settings.Linger);
        if (Queue.IsAtMostHalfFull)
            source.Resume(this);
        _batchTimestampMs = batch.Records.Count > 0 ? batch.GetInPlace(0).Timestamp.UnixTimestampMs : null;
        return batch;
    }

    /// <summary>Waits while an operator has paused the partition. Fetching stops once the queue is full.</summary>
    async Task WaitWhilePausedAsync(CancellationToken cancellationToken)
    {
        while (settings.IsPaused(partition))
            await Task.Delay(PausePollInterval, settings.Clock, cancellationToken);
    }

    /// <summary>Records a failure and backs off. Retries are safe, since they start at the stored offset.</summary>
    /// <returns>False if the failure is fatal.</returns>
    async Task<bool> HandleFailureAsync(Exception e, int failures)
    {
        // The doctor command uses this code to choose its advice.
        var code =
            e is UnreadableBatchException ? UnreadableBatchException.Code : (e as PartitionMismatchException)?.Code;
        LastError = code is null ? e.Message : $"{e.Message} ({code})";
        _batchTimestampMs = null;
        _failingSince ??= settings.Clock.GetTimestamp();
        var failure = FailureClassifier.Classify(e);
        Failures = new PartitionFailures(Failures.Count + 1, e.Message, settings.Clock.GetUtcNow())
        {
            Dependency = failure.Kind == FailureKind.Transient ? failure.Dependency : null,
        };
        if (e is RecordsChangedException)
            processor.Verifier?.InvalidateAnchor();
        _batchLimit.OnFailed(e);
        settings.Metrics.CountFailure(settings.Consumer, failure);
        switch (failure.Kind)
        {
            case FailureKind.Stopped:
                State = PartitionState.Stopped;
                settings.Log.PartitionStopped(settings.Consumer, partition.ToString(), code ?? "", e.Message);
                await DelayAsync(Backoff.Max);
                return true;
            case FailureKind.Fenced:
                settings.Log.Fenced(settings.Consumer, partition.ToString(), e.Message);
                await DelayAsync(Backoff.After(0, settings.Random));
                return true;
            case FailureKind.Transient:
                State = PartitionState.Waiting;
                settings.Log.WaitingToRetry(settings.Consumer, partition.ToString(), e.Message);
                await DelayAsync(
                    e is DependencyUnavailableException unavailable
                        ? unavailable.RetryAfter + Backoff.After(0, settings.Random)
                        : Backoff.After(failures, settings.Random)
                );
                return true;
            default:
                State = PartitionState.Stopped;
                settings.OnFatalError(e);
                return false;
        }
    }

    async Task DelayAsync(TimeSpan delay)
    {
        try
        {
            await Task.Delay(delay, settings.Clock, _stopping.Token);
        }
        catch (OperationCanceledException)
        {
            // The retry loop checks for cancellation.
        }
    }

    async Task ReleaseAsync()
    {
        try
        {
            // Release the partition after a fatal error too. Otherwise the exit would count as a crash, and six crashes
            // would turn a valid record into a dead letter.
            await processor.ReleaseAsync(settings.AbortToken);
        }
        catch (Exception e)
        {
            // The next owner counts this as a crash. Fencing still works.
            settings.Log.ReleaseFailed(settings.Consumer, partition.ToString(), e.Message);
        }
        finally
        {
            await processor.DisposeAsync();
        }
    }
}
