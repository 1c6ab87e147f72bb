using Confluent.Kafka;
using Pipeline.Hosting;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// Takes one assigned partition through its life: acquire the log, consume from there, process batch after batch, and
/// after any failure acquire again. It ends only when the partition is revoked, or the process stops.
/// </summary>
sealed class PartitionWorker(
    TopicPartition partition,
    IPartitionProcessor processor,
    IRecordSource source,
    WorkerSettings settings
)
{
    static readonly TimeSpan PauseLook = TimeSpan.FromMilliseconds(200);

    readonly CancellationTokenSource _end = new();
    readonly BatchLimit _limit = new();
    Task _running = Task.CompletedTask;
    long? _processingMs;
    long? _failingSince;

    public TopicPartition Partition => partition;

    public PartitionQueue Queue { get; } =
        new(settings.Options.QueueRecordsMax, settings.Options.QueueBytesMax, settings.Clock);

    public FetchProgress Fetch { get; } = new();

    /// <summary>Whether records are wanted: set and read by the poll thread alone.</summary>
    public bool Started { get; set; }

    /// <summary>
    /// Whether the client has given up reading since the last start: set and read by the poll thread alone.
    /// </summary>
    public bool Unreadable { get; set; }

    /// <summary>Counts the acquisitions, so that a start asked for by an earlier one is known to be stale.</summary>
    public int Attempt { get; private set; }

    public PartitionState State
    {
        get => field == PartitionState.Running && settings.IsPaused(partition) ? PartitionState.Paused : field;
        private set;
    } = PartitionState.Acquiring;

    /// <summary>What the partition waits for now; null while it runs.</summary>
    public string? LastError { get; private set; }

    /// <summary>
    /// Failures since the partition was assigned; kept when it runs again, so that a short one is seen.
    /// </summary>
    public PartitionFailures Failures { get; private set; } = new(0, null, null);

    /// <summary>Whether every attempt has failed for two minutes. The host is then unhealthy.</summary>
    public bool KeepsFailing =>
        _failingSince is { } since && settings.Clock.GetElapsedTime(since) > TimeSpan.FromMinutes(2);

    public PartitionCounts Counts => processor.Counts;

    /// <summary>The time spent processing batches.</summary>
    public BusyTime Busy { get; } = new(settings.Clock);

    /// <summary>
    /// The broker's time of the oldest record that is queued or being processed, in unix ms; null when nothing waits.
    /// </summary>
    public long? OldestMs => _processingMs ?? Queue.OldestMs;

    public long NextOffset { get; private set; }

    /// <summary>Where the client starts to read after the last acquisition.</summary>
    public Anchor Anchor { get; private set; }

    /// <summary>Whether <see cref="NextOffset"/> is known: from the first acquisition on, also after failures.</summary>
    public bool HasPlace { get; private set; }

    /// <summary>The partition is being read from where its log was acquired.</summary>
    public void NoteRunning()
    {
        State = PartitionState.Running;
        LastError = null;
    }

    public void Begin() => _running = settings.StartAsync(RunAsync);

    /// <summary>Ends after the batch being written, or breaks it off when the budget is spent.</summary>
    public async Task EndAsync()
    {
        // Not by the caller: what waits for the store may have much to do when it is cancelled, and the caller is the
        // poll thread.
        await settings.StartAsync(() =>
        {
            _end.Cancel();
            return Task.CompletedTask;
        });
        await _running;
    }

    /// <summary>No worker ends unseen: what even surviving a failure did not expect stops the process.</summary>
    async Task RunAsync()
    {
        try
        {
            await LiveAsync();
        }
        catch (Exception e)
        {
            State = PartitionState.Stopped;
            LastError = e.Message;
            settings.Fail(e);
        }
    }

    async Task LiveAsync()
    {
        var failures = 0;
        while (!_end.IsCancellationRequested)
        {
            try
            {
                State = PartitionState.Acquiring;
                Queue.Suspend();
                source.Suspend(this);
                Attempt++;
                NextOffset = await processor.AcquireAsync(_end.Token);
                HasPlace = true;
                Anchor = processor.Verifier is { } verifier
                    ? await verifier.StartAsync(NextOffset, _end.Token)
                    : new Anchor(NextOffset, null);
                settings.Metrics.Acquired(settings.Consumer);
                source.Start(this, NextOffset);
                await ProcessAsync(() => failures = 0);
            }
            catch (OperationCanceledException) when (_end.IsCancellationRequested)
            {
                break;
            }
            catch (Exception e)
            {
                if (!await SurviveAsync(e, failures++))
                    break;
            }
        }
        await ReleaseAsync();
    }

    /// <summary>
    /// Batch after batch, until the partition has to be acquired again. Between them the consumer is tended, also while
    /// no record comes.
    /// </summary>
    async Task ProcessAsync(Action succeeded)
    {
        var tended = settings.Clock.GetTimestamp();
        while (true)
        {
            var from = NextOffset;
            // A check restarts the linger, so it must leave time for a whole one.
            var interval = settings.CheckEvery + settings.Linger ?? Timeout.InfiniteTimeSpan;
            using var due = new CancellationTokenSource(interval, settings.Clock);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(due.Token, _end.Token);
            if (!await ProcessUntilAsync(either.Token, succeeded))
                return;
            if (NextOffset == from)
                await processor.CheckAsync(NextOffset, settings.Abort);
            _failingSince = null;
            if (settings.Clock.GetElapsedTime(tended) < settings.TendEvery)
                continue;
            tended = settings.Clock.GetTimestamp();
            await processor.TendAsync(settings.Abort);
        }
    }

    /// <returns>False where the partition has to be acquired again.</returns>
    async Task<bool> ProcessUntilAsync(CancellationToken due, Action succeeded)
    {
        var options = settings.Options;
        var end = processor.Verifier?.End ?? long.MaxValue;
        while (true)
        {
            long before;
            try
            {
                due.ThrowIfCancellationRequested();
                await WaitWhilePausedAsync(due);
                // Records stay in the bounded queue until it is this partition's turn, so that waiting partitions hold
                // nothing besides it.
                await Queue.FilledAsync(
                    _limit.Apply(options.BatchEventsMax),
                    options.BatchBytesMax,
                    processor.IsAwaited ? TimeSpan.Zero : settings.Linger,
                    due
                );
                before = Math.Min(end, await processor.LimitAsync(NextOffset, due));
                if (settings.IsPaused(partition))
                    continue;
            }
            catch (OperationCanceledException) when (!_end.IsCancellationRequested)
            {
                return true;
            }
            if (before <= NextOffset)
                return false;
            RecordBatch batch;
            using (await settings.Turns.TakeAsync(alone: false, _end.Token))
            {
                batch = Queue.Take(_limit.Apply(options.BatchEventsMax), options.BatchBytesMax, before);
                _limit.Started(batch.Records.Count);
                if (Queue.BelowLowMark)
                    source.Resume(this);
                // Not cancelled by a revocation: the batch ends in milliseconds, and the fence decides whether it still
                // counts.
                _processingMs = batch.Records.Count > 0 ? batch.Records[0].Message.Timestamp.UnixTimestampMs : null;
                NextOffset = await ProcessTimedAsync(batch);
                _processingMs = null;
                Queue.ReleaseTaken();
            }
            settings.Metrics.Processed(settings.Consumer, batch.Records.Count);
            _limit.Succeeded();
            succeeded();
            _failingSince = null;
            source.Store(this, NextOffset);
            if (NextOffset == end)
                processor.Verifier!.FinishGeneration();
            if (NextOffset != batch.Next || NextOffset == end)
                return false;
        }
    }

    async Task<long> ProcessTimedAsync(RecordBatch batch)
    {
        using var busy = Busy.Start();
        settings.Waits?.Track();
        return await processor.ProcessAsync(batch, settings.Abort);
    }

    /// <summary>
    /// Waits for as long as an operator pauses the partition. Its records stay in the queue, and the client fetches no more
    /// when that is full.
    /// </summary>
    async Task WaitWhilePausedAsync(CancellationToken stop)
    {
        while (settings.IsPaused(partition))
            await Task.Delay(PauseLook, settings.Clock, stop);
    }

    /// <summary>
    /// What a failure means for the partition. Nothing of the failed batch counts, so that trying again is always
    /// right.
    /// </summary>
    /// <returns>False when the process has to stop.</returns>
    async Task<bool> SurviveAsync(Exception e, int failures)
    {
        // pipeline doctor chooses its advice by this code.
        var code = e is UnreadableBatchException ? UnreadableBatchException.Code : (e as LogMismatchException)?.Code;
        LastError = code is null ? e.Message : $"{e.Message} ({code})";
        _processingMs = null;
        _failingSince ??= settings.Clock.GetTimestamp();
        Failures = new PartitionFailures(Failures.Count + 1, e.Message, settings.Clock.GetUtcNow());
        if (e is RecordsChangedException)
            processor.Verifier?.DistrustAnchor();
        _limit.Failed(e);
        var failure = FailureClassifier.Classify(e);
        settings.Metrics.Failure(settings.Consumer, failure);
        switch (failure.Kind)
        {
            case FailureKind.Stopped:
                State = PartitionState.Stopped;
                settings.Log.PartitionStopped(settings.Consumer, partition.ToString(), code ?? "", e.Message);
                await PauseAsync(Backoff.Max);
                return true;
            case FailureKind.Fenced:
                settings.Log.Fenced(settings.Consumer, partition.ToString(), e.Message);
                await PauseAsync(Backoff.After(0, settings.Random));
                return true;
            case FailureKind.Transient:
                State = PartitionState.Waiting;
                settings.Log.Waiting(settings.Consumer, partition.ToString(), e.Message);
                await PauseAsync(
                    e is DependencyUnavailableException open
                        ? open.RetryAfter + Backoff.After(0, settings.Random)
                        : Backoff.After(failures, settings.Random)
                );
                return true;
            default:
                State = PartitionState.Stopped;
                settings.Fail(e);
                return false;
        }
    }

    async Task PauseAsync(TimeSpan time)
    {
        try
        {
            await Task.Delay(time, settings.Clock, _end.Token);
        }
        catch (OperationCanceledException)
        {
            // The loop sees it.
        }
    }

    async Task ReleaseAsync()
    {
        try
        {
            // Also where the process stops for a bug or a wrong set-up: counted as deaths, six such stops would make a
            // dead letter of a record that did nothing.
            await processor.ReleaseAsync(settings.Abort);
        }
        catch (Exception e)
        {
            // The next owner counts this one as vanished; its fence holds all the same.
            settings.Log.NotReleased(settings.Consumer, partition.ToString(), e.Message);
        }
        finally
        {
            await processor.DisposeAsync();
        }
    }
}
