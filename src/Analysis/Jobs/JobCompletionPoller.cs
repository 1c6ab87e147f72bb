using System.Collections.Concurrent;
using Pipeline.Hosting.Workers;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Jobs;

/// <summary>
/// Lets clients wait for jobs to finish. It polls ten times a second with one query for all waiting clients, and pauses
/// while no client is waiting.
/// </summary>
sealed class JobCompletionPoller(JobReader jobs, TimeProvider clock, ILogger<JobCompletionPoller> log)
    : PeriodicWorker(clock, log)
{
    readonly ConcurrentDictionary<TaskCompletionSource, JobKey> _waiters = new();
    readonly SemaphoreSlim _waiterAdded = new(0);

    protected override TimeSpan Interval => TimeSpan.FromMilliseconds(100);

    protected override string FailureMessage =>
        "Ingest could not check whether analysis jobs have finished. Waiting clients get a response when their wait ends.";

    /// <summary>Returns when the job has finished or doesn't exist, or after the timeout.</summary>
    public async Task WaitAsync(JobKey job, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiters[waiter] = job;
        _waiterAdded.Release();
        try
        {
            await waiter.Task.WaitAsync(timeout, Clock, cancellationToken);
        }
        catch (TimeoutException)
        {
            // The response shows the job's current state.
        }
        finally
        {
            _waiters.TryRemove(waiter, out _);
        }
    }

    protected override TimeSpan NextDelay(TimeSpan elapsed, int failures) => Interval;

    protected override async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        while (_waiters.IsEmpty)
            await _waiterAdded.WaitAsync(cancellationToken);
        var finished = (await jobs.FindFinishedAsync(_waiters.Values.ToHashSet(), cancellationToken)).ToHashSet();
        foreach (var (waiter, job) in _waiters)
            if (finished.Contains(job))
                waiter.TrySetResult();
    }

    public override void Dispose()
    {
        _waiterAdded.Dispose();
        base.Dispose();
    }
}
