using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>
/// Remembers the jobs whose results this process produced recently, so that a redelivered request doesn't run twice. A
/// job's row stays in the running state until results-postgres has stored the result.
/// </summary>
sealed class RecentlyCompletedJobs(int capacity = 20_000)
{
    readonly Lock _sync = new();
    readonly HashSet<JobKey> _jobs = [];
    readonly Queue<JobKey> _order = new();

    /// <summary>Adds jobs whose results the broker has acknowledged.</summary>
    public void Add(IEnumerable<JobKey> jobs)
    {
        lock (_sync)
            foreach (var job in jobs.Where(_jobs.Add))
            {
                _order.Enqueue(job);
                if (_order.Count > capacity)
                    _jobs.Remove(_order.Dequeue());
            }
    }

    /// <summary>
    /// Removes jobs that are about to run. An earlier result with the same id belongs to a job that was deleted, for
    /// example by an erasure.
    /// </summary>
    public void Remove(IEnumerable<JobKey> jobs)
    {
        lock (_sync)
            _jobs.ExceptWith(jobs);
    }

    public bool Contains(JobKey job)
    {
        lock (_sync)
            return _jobs.Contains(job);
    }
}
