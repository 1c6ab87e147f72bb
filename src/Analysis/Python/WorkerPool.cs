using System.Collections.Concurrent;
using System.Threading.Channels;
using Pipeline.Hosting;

namespace Pipeline.Analysis.Python;

/// <summary>A worker that is rented for one call, or the reason why none is available.</summary>
readonly record struct Rented(PythonWorker? Worker, PythonError? Error);

/// <summary>
/// A fixed-size pool of Python workers with a bounded wait queue. A background loop replaces retired workers, so that
/// the next call finds a warm one.
/// </summary>
sealed class WorkerPool(PythonOptions options, TimeProvider clock, ILogger log)
{
    static readonly TimeSpan StartAgainAfter = TimeSpan.FromMilliseconds(100),
        StartAgainAfterMax = TimeSpan.FromSeconds(30);

    readonly Channel<PythonWorker> _idle = Channel.CreateBounded<PythonWorker>(options.PythonWorkersMax);
    readonly Channel<bool> _wanted = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );
    readonly ConcurrentDictionary<string, long> _retired = new();
    volatile TaskCompletionSource<IWorkerSource> _source = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile string? _failure;
    int _waiting,
        _living,
        _generation;

    /// <summary>The number of workers, both idle and busy.</summary>
    public int Living => Volatile.Read(ref _living);

    /// <summary>Incremented whenever a shared file changes and all workers must be replaced.</summary>
    public int Generation => Volatile.Read(ref _generation);

    public int Idle => _idle.Reader.Count;

    /// <summary>The last error in starting a worker. Null while any worker is running.</summary>
    public string? Failure => Living == 0 ? _failure : null;

    /// <summary>The number of calls that are waiting for a worker.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>The time that workers spent on calls.</summary>
    public BusyTime Busy { get; } = new(clock);

    /// <summary>The time that calls waited for a worker.</summary>
    public BusyTime Waited { get; } = new(clock);

    /// <summary>The number of replaced workers, by reason.</summary>
    public IReadOnlyDictionary<string, long> Retired => _retired;

    /// <summary>Starts filling the pool from this source.</summary>
    public void Begin(IWorkerSource source)
    {
        _source.TrySetResult(source);
        _wanted.Writer.TryWrite(true);
    }

    /// <summary>Discards the idle workers after their source has exited. Calls then wait for the next source.</summary>
    public void End()
    {
        if (_source.Task.IsCompleted)
            _source = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Clear();
    }

    /// <summary>Replaces idle workers now and busy ones after their call, because their imports are outdated.</summary>
    public void Renew()
    {
        Interlocked.Increment(ref _generation);
        Clear();
    }

    void Clear()
    {
        while (_idle.Reader.TryRead(out var worker))
            Drop(worker, "renewed");
    }

    public async ValueTask<Rented> RentAsync(TimeSpan within, CancellationToken stop)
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
        using var waiting = Waited.Start();
        using var deadline = new CancellationTokenSource(within, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        try
        {
            while (true)
                if (await _idle.Reader.ReadAsync(either.Token) is var worker && IsWell(worker))
                    return new(worker, null);
        }
        catch (OperationCanceledException)
        {
            return new(
                null,
                stop.IsCancellationRequested ? new(PythonErrorCode.Cancelled, "the call was cancelled")
                    : _source.Task.IsCompleted
                        ? new(
                            PythonErrorCode.Busy,
                            $"no Python worker became available within {within.TotalMilliseconds:N0} ms"
                        )
                    : new(PythonErrorCode.Unavailable, $"Python was not ready within {within.TotalMilliseconds:N0} ms")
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
            if (IsWell(worker))
                return worker;
        return null;
    }

    /// <summary>
    /// Returns true if an idle worker is usable, and otherwise discards it. It may have crashed while idle, from lack
    /// of memory or in a leftover thread. It is outdated if it was returned during <see cref="Renew"/>.
    /// </summary>
    bool IsWell(PythonWorker worker)
    {
        if (worker.IsWell && worker.Generation == Volatile.Read(ref _generation))
            return true;
        Drop(worker, worker.IsWell ? "renewed" : "unwell");
        return false;
    }

    /// <summary>Returns a worker to the pool after its call, or retires it.</summary>
    public void Return(PythonWorker worker)
    {
        var why = worker.Retire
            ?? (
                worker.Generation != Volatile.Read(ref _generation) ? "renewed"
                : worker.Calls >= options.PythonWorkerCallsMax ? "calls"
                : worker.Age >= options.PythonWorkerAgeMax ? "age"
                : worker.Resident >= options.PythonWorkerResidentBytesMax ? "memory"
                : null
            );
        if (why is not null || !_idle.Writer.TryWrite(worker))
            Drop(worker, why ?? "surplus");
    }

    void Drop(PythonWorker worker, string why)
    {
        worker.Dispose();
        Interlocked.Decrement(ref _living);
        _retired.AddOrUpdate(why, 1, (_, n) => n + 1);
        _wanted.Writer.TryWrite(true);
    }

    /// <summary>Keeps the pool at its full size until cancellation.</summary>
    public async Task KeepAsync(CancellationToken stop)
    {
        var pause = StartAgainAfter;
        while (await _wanted.Reader.WaitToReadAsync(stop))
        {
            _wanted.Reader.TryRead(out _);
            try
            {
                while (Living < options.PythonWorkersMax)
                {
                    await StartAsync(stop);
                    (_failure, pause) = (null, StartAgainAfter);
                }
            }
            catch (InvalidOperationException e)
            {
                _failure = e.Message;
                log.NoWorkerStarted(e.Message);
                await Task.Delay(pause, clock, stop);
                pause = TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, StartAgainAfterMax.Ticks));
                _wanted.Writer.TryWrite(true);
            }
        }
    }

    async Task StartAsync(CancellationToken stop)
    {
        var source = await _source.Task.WaitAsync(stop);
        var generation = Volatile.Read(ref _generation);
        var worker = await source.StartWorkerAsync(stop);
        worker.Generation = generation;
        Interlocked.Increment(ref _living);
        if (generation != Volatile.Read(ref _generation) || !_idle.Writer.TryWrite(worker))
            Drop(worker, "renewed");
    }
}
