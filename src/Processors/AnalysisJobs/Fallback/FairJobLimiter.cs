using System.Collections.Concurrent;
using Pipeline.Analysis;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Processors.AnalysisJobs.Fallback;

/// <summary>
/// Limits how many long jobs run in this process. While jobs of all priorities wait, 8 high-priority jobs run for every
/// 3 normal and 1 low (start-time fair queueing; Goyal, Vin and Cheng 1996). A high-priority job runs next even if many
/// others wait, and no job starves.
/// </summary>
sealed class FairJobLimiter(AnalysisSettings settings)
{
    public static readonly IReadOnlyDictionary<AnalysisPriority, int> Shares = new Dictionary<AnalysisPriority, int>
    {
        [AnalysisPriority.High] = 8,
        [AnalysisPriority.Normal] = 3,
        [AnalysisPriority.Low] = 1,
    };

    readonly Lock _sync = new();
    readonly PriorityQueue<TaskCompletionSource, double> _queue = new();
    readonly Dictionary<AnalysisPriority, double> _lastVirtualTime = Shares.Keys.ToDictionary(p => p, _ => 0.0);
    readonly ConcurrentDictionary<AnalysisPriority, int> _waiting = new(
        Shares.Keys.Select(p => KeyValuePair.Create(p, 0))
    );
    double _virtualTime;
    int _freePermits = settings.JobsMax;

    /// <summary>The prefetch count of each priority queue. A single priority must be able to use all permits.</summary>
    public int Prefetch => settings.JobsMax;

    public int CountWaiting(AnalysisPriority priority) => _waiting[priority];

    /// <summary>Waits for a permit. Dispose the result to release the permit.</summary>
    public async Task<IDisposable> AcquireAsync(AnalysisPriority priority, CancellationToken cancellationToken)
    {
        var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting.AddOrUpdate(priority, 1, (_, n) => n + 1);
        lock (_sync)
        {
            _lastVirtualTime[priority] = Math.Max(_virtualTime, _lastVirtualTime[priority]) + (1.0 / Shares[priority]);
            _queue.Enqueue(waiter, _lastVirtualTime[priority]);
            Grant();
        }
        try
        {
            using var registration = cancellationToken.UnsafeRegister((_, token) => waiter.TrySetCanceled(token), null);
            await waiter.Task;
        }
        finally
        {
            _waiting.AddOrUpdate(priority, 0, (_, n) => n - 1);
        }
        return new Permit(this);
    }

    /// <summary>Hands free permits to the next waiters. The caller holds the lock.</summary>
    void Grant()
    {
        while (_freePermits > 0 && _queue.TryDequeue(out var next, out var time))
        {
            _virtualTime = time;
            // A canceled waiter takes no permit.
            if (next.TrySetResult())
                _freePermits--;
        }
    }

    sealed class Permit(FairJobLimiter limiter) : IDisposable
    {
        int _isHeld = 1;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isHeld, 0) == 0)
                return;
            lock (limiter._sync)
            {
                limiter._freePermits++;
                limiter.Grant();
            }
        }
    }
}
