using System.Collections.Concurrent;
using System.Threading.Channels;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Analysis.Python;

/// <summary>A worker that is rented for one call, or the reason why none is available.</summary>
readonly record struct RentResult(PythonWorker? Worker, PythonError? Error);

/// <summary>
/// A fixed-size pool of Python workers with a bounded wait queue. A background loop replaces retired workers, so that
/// the next call finds a warm one.
/// </summary>
sealed class WorkerPool(PythonOptions options, TimeProvider clock, ILogger log)
{
    static readonly TimeSpan MinRetryDelay = TimeSpan.FromMilliseconds(100),
        MaxRetryDelay = TimeSpan.FromSeconds(30);

    readonly Channel<PythonWorker> _idle = Channel.CreateBounded<PythonWorker>(options.PythonWorkersMax);
    readonly Channel<bool> _refillSignal = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );
    readonly ConcurrentDictionary<string, long> _retired = new();
    volatile TaskCompletionSource<IWorkerSource> _source = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile string? _startError;
    int _waiting,
        _workerCount,
        _generation;

    /// <summary>The number of workers, both idle and busy.</summary>
    public int WorkerCount => Volatile.Read(ref _workerCount);

    /// <summary>Incremented whenever a shared file changes and all workers must be replaced.</summary>
    public int Generation => Volatile.Read(ref _generation);

    public int Idle => _idle.Reader.Count;

    /// <summary>The last error in starting a worker. Null while any worker is running.</summary>
    public string? StartError => WorkerCount == 0 ? _startError : null;

    /// <summary>The number of calls that are waiting for a worker.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>The time that workers spent on calls.</summary>
    public BusyTime Busy { get; } = new(clock);

    /// <summary>The time that calls waited for a worker.</summary>
    public BusyTime WaitTime { get; } = new(clock);

    /// <summary>The number of replaced workers, by reason.</summary>
    public IReadOnlyDictionary<string, long> Retired => _retired;

    /// <summary>Starts filling the pool from this source.</summary>
    public void AttachSource(IWorkerSource source)
    {
        _source.TrySetResult(source);
        _refillSignal.Writer.TryWrite(true);
    }

    /// <summary>Discards the idle workers after their source has exited. Calls then wait for the next source.</summary>
    public void DetachSource()
    {
        if (_source.Task.IsCompleted)
            _source = new(TaskCreationOptions.RunContinuationsAsynchronously);
        DiscardIdle();
    }

    /// <summary>Replaces idle workers now and busy ones after their call, because their imports are outdated.</summary>
    public void RecycleAll()
    {
        Interlocked.Increment(ref _generation);
        DiscardIdle();
    }

    void DiscardIdle()
    {
        while (_idle.Reader.TryRead(out var worker))
            Discard(worker, "renewed");
    }

    public async ValueTask<RentResult> RentAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (TryTake() is { } idle)
            return new(idle, null);
        if (Interlocked.Increment(ref _waiting) > options.PythonWaitersMax)
        {
            Interlocked.Decrement(ref _waiting);
            return new(
                null,
                new(
                    PythonErrorCode.Busy,
                    $"{options.PythonWaitersMax} calls are already waiting for one of {options.PythonWorkersMax} Python workers; retry later"
                )
            );
        }
        using var waiting = WaitTime.Start();
        using var deadline = new CancellationTokenSource(timeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            while (true)
                if (await _idle.Reader.ReadAsync(linked.Token) is var worker && ValidateOrDiscard(worker))
                    return new(worker, null);
        }
        catch (OperationCanceledException)
        {
            return new(
                null,
                cancellationToken.IsCancellationRequested ? new(PythonErrorCode.Cancelled, "the call was cancelled")
                    : _source.Task.IsCompleted
                        ? new(
                            PythonErrorCode.Busy,
                            $"no Python worker became available within {timeout.TotalMilliseconds:N0} ms"
                        )
                    : new(PythonErrorCode.Unavailable, $"Python was not ready within {timeout.TotalMilliseconds:N0} ms")
            );
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    PythonWorker? TryTake()
    {
        while (_idle.Reader.TryRead(out var worker))
            if (ValidateOrDiscard(worker))
                return worker;
        return null;
    }

    /// <summary>
    /// Returns true if an idle worker is usable, and otherwise discards it. An idle worker can run out of memory, or
    /// crash in a thread that an algorithm left running. A worker that was returned during <see cref="RecycleAll"/> is
    /// outdated.
    /// </summary>
    bool ValidateOrDiscard(PythonWorker worker)
    {
        if (worker.IsHealthy && worker.Generation == Volatile.Read(ref _generation))
            return true;
        Discard(worker, worker.IsHealthy ? "renewed" : "unwell");
        return false;
    }

    /// <summary>Returns a worker to the pool after its call, or retires it.</summary>
    public void Return(PythonWorker worker)
    {
        var reason = worker.RetireReason
            ?? (
                worker.Generation != Volatile.Read(ref _generation) ? "renewed"
                : worker.CallCount >= options.PythonWorkerCallsMax ? "calls"
                : worker.Age >= options.PythonWorkerAgeMax ? "age"
                : worker.ResidentBytes >= options.PythonWorkerResidentBytesMax ? "memory"
                : null
            );
        if (reason is not null || !_idle.Writer.TryWrite(worker))
            Discard(worker, reason ?? "surplus");
    }

    void Discard(PythonWorker worker, string reason)
    {
        worker.Dispose();
        Interlocked.Decrement(ref _workerCount);
        _retired.AddOrUpdate(reason, 1, (_, n) => n + 1);
        _refillSignal.Writer.TryWrite(true);
    }

    /// <summary>Keeps the pool at its full size until cancellation.</summary>
    public async Task MaintainAsync(CancellationToken cancellationToken)
    {
        var retryDelay = MinRetryDelay;
        while (await _refillSignal.Reader.WaitToReadAsync(cancellationToken))
        {
            _refillSignal.Reader.TryRead(out _);
            try
            {
                while (WorkerCount < options.PythonWorkersMax)
                {
                    await AddWorkerAsync(cancellationToken);
                    (_startError, retryDelay) = (null, MinRetryDelay);
                }
            }
            catch (InvalidOperationException e)
            {
                _startError = e.Message;
                log.WorkerStartFailed(e.Message);
                await Task.Delay(retryDelay, clock, cancellationToken);
                retryDelay = TimeSpan.FromTicks(Math.Min(2 * retryDelay.Ticks, MaxRetryDelay.Ticks));
                _refillSignal.Writer.TryWrite(true);
            }
        }
    }

    async Task AddWorkerAsync(CancellationToken cancellationToken)
    {
        var source = await _source.Task.WaitAsync(cancellationToken);
        var generation = Volatile.Read(ref _generation);
        var worker = await source.StartWorkerAsync(cancellationToken);
        worker.Generation = generation;
        Interlocked.Increment(ref _workerCount);
        if (generation != Volatile.Read(ref _generation) || !_idle.Writer.TryWrite(worker))
            Discard(worker, "renewed");
    }
}
