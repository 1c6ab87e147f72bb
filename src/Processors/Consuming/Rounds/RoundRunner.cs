using Pipeline.Hosting.Telemetry;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Failures;

namespace Pipeline.Processors.Consuming.Rounds;

/// <summary>
/// Collects the small batches of a consumer's partitions, and processes them in <i>rounds</i>: one at a time, and one
/// per linger period on average. See "Rounds" in src/Processors/README.md.
/// </summary>
sealed class RoundRunner(IRoundProcessor processor, WorkerSettings settings)
{
    readonly Lock _sync = new();
    readonly LinkedList<Waiter> _waiters = [];
    readonly BatchPacer _pacer = new(settings.Clock);
    bool _isRunning;
    volatile TaskCompletionSource? _lingerEnd;

    sealed record Waiter(IRoundMember Member, TaskCompletionSource<RoundBatch?> Result);

    /// <summary>The largest batch that joins a round, as a share of a full batch.</summary>
    public double MaxFill { get; init; } = 0.1;

    /// <summary>Waits for the next round. Once that has taken the member's records, it can't be canceled.</summary>
    /// <returns>The batch that the round took, or null if the member was paused or had too many records by then.</returns>
    public async Task<RoundBatch?> JoinAsync(IRoundMember member, CancellationToken cancellationToken)
    {
        // The continuation runs inline. That saves a thread switch, and lets the member join again before the next round.
        var node = new LinkedListNode<Waiter>(new(member, new()));
        bool wasRunning;
        lock (_sync)
        {
            _waiters.AddLast(node);
            (wasRunning, _isRunning) = (_isRunning, true);
        }
        using var registration = cancellationToken.UnsafeRegister((_, token) => Cancel(node, token), null);
        if (!wasRunning)
            _ = settings.StartAsync(RunAsync);
        return await node.Value.Result.Task;
    }

    void Cancel(LinkedListNode<Waiter> node, CancellationToken cancellationToken)
    {
        lock (_sync)
        {
            if (node.List is null)
                return;
            _waiters.Remove(node);
        }
        node.Value.Result.SetCanceled(cancellationToken);
    }

    async Task RunAsync()
    {
        for (var wasFull = false; KeepRunning(); )
        {
            if (!wasFull)
                await LingerAsync(_pacer.GetDelay(settings.Linger));
            List<(Waiter Waiter, RoundBatch? Batch)> round;
            using (await settings.BatchLimiter.AcquireAsync(exclusive: false, CancellationToken.None))
            {
                _pacer.OnStarted(settings.Linger);
                (round, wasFull) = TakeBatches();
                if (round.FindAll(part => part.Batch is not null) is [var first, ..] taken)
                    // The round's time counts once, for its first partition.
                    using (first.Waiter.Member.Busy.Start())
                        await TryProcessAsync(taken.ConvertAll(part => part.Batch!));
            }
            foreach (var (waiter, batch) in round)
                waiter.Result.SetResult(batch);
        }
    }

    /// <summary>Starts the next round at once, so that a burst of records doesn't have to wait for it.</summary>
    public void EndLinger() => _lingerEnd?.TrySetResult();

    async Task LingerAsync(TimeSpan delay)
    {
        var end = _lingerEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_sync)
            if (delay == TimeSpan.Zero || _waiters.Any(waiter => waiter.Member.Fill > MaxFill))
                return;
        using (settings.Clock.CreateTimer(_ => end.TrySetResult(), null, delay, Timeout.InfiniteTimeSpan))
            await end.Task;
    }

    bool KeepRunning()
    {
        lock (_sync)
            return _isRunning = _waiters.Count > 0;
    }

    /// <summary>Takes batches in the order of arrival, until they are as large as a full batch together.</summary>
    (List<(Waiter, RoundBatch?)> Round, bool IsFull) TakeBatches()
    {
        List<(Waiter, RoundBatch?)> round = [];
        var total = 0.0;
        lock (_sync)
            while (total < 1 && _waiters.First?.Value is { } waiter)
            {
                _waiters.RemoveFirst();
                var fill = waiter.Member.Fill;
                round.Add((waiter, fill <= MaxFill ? waiter.Member.TryTake() : null));
                total += fill <= MaxFill ? fill : 0;
            }
        return (round, total >= 1);
    }

    /// <summary>A failure is only reported, because each partition then retries its batch and handles the errors.</summary>
    async Task TryProcessAsync(List<RoundBatch> batches)
    {
        settings.Waits?.Track();
        try
        {
            await processor.ProcessAsync(batches, settings.AbortToken);
        }
        catch (OutOfMemoryException e)
        {
            settings.OnFatalError(e);
        }
        catch (Exception e)
        {
            var failure = FailureClassifier.Classify(e);
            if (failure.Kind is FailureKind.Fenced or FailureKind.Transient)
                settings.Metrics.CountFailure(settings.Consumer, failure);
            var level = failure.Kind == FailureKind.Fatal ? LogLevel.Warning : LogLevel.Information;
            settings.Log.RoundFailed(level, settings.Consumer, batches.Count, e.Message);
        }
        batches.ForEach(batch => batch.Trace?.Dispose());
    }
}

/// <summary>A partition that waits for a round.</summary>
interface IRoundMember
{
    /// <summary>The queued records, as a share of a full batch.</summary>
    double Fill { get; }

    BusyTime Busy { get; }

    /// <summary>Takes the queued records, or returns null if they can't be processed now. It must not throw.</summary>
    RoundBatch? TryTake();
}
