using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>
/// The jobs whose results this process produced most recently. Until results-postgres stores a result, the job's row
/// still says running, so a request that is read again would run a second time.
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
