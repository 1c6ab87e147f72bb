using Pipeline.Analysis.Python;
using Pipeline.Processors.Retries;

namespace Pipeline.Processors.AnalysisJobs.Fallback;

/// <summary>Hands jobs over to RabbitMQ's retry queues, priority queues and isolation queue.</summary>
sealed class RabbitMqFallback(
    RetryQueues retries,
    RetrySchedule schedule,
    JobPublisher jobs,
    JobClaims claims,
    OversizedJobs oversized,
    TimeProvider clock
) : IJobFallback
{
    public Task ReadyAsync(PythonEngine python, CancellationToken stop) => jobs.ReadyAsync(stop);

    public async Task<JobRecord?> TakeOverAsync(JobTriage requests, CancellationToken stop)
    {
        var resumeAt = await oversized.TakeOverAsync(requests, stop);
        await FailAsync(requests.Failed, stop);
        await claims.ReleaseAsync(requests.Long, stop);
        await jobs.PublishAsync([.. requests.Long.Select(j => (j.Record, j.Job.Priority))], stop);
        // A job that already ran in isolation still has its message in RabbitMQ.
        foreach (var (request, _) in requests.Suspected.Where(s => !s.WasIsolated))
            await IsolateAsync(request.Record, stop);
        return resumeAt;
    }

    public string Outcome(string outcome) => outcome;

    public Task IsolateAsync(FailedRecord record, CancellationToken stop) => retries.IsolateAsync(record, stop);

    /// <summary>Puts a long job into the queue of its priority.</summary>
    public Task EnqueueAsync(JobRecord request, CancellationToken stop) =>
        jobs.PublishAsync([(request.Record, request.Job.Priority)], stop);

    /// <summary>
    /// Handles failed first attempts. <see cref="DeadJobReporter"/> produces the error only after the dead letter is
    /// stored. In the other order, a crash in between would leave an abandoned job without a dead letter, because the
    /// next reader would find it finished.
    /// </summary>
    async Task FailAsync(IReadOnlyCollection<(JobRecord Request, FailureCause Cause)> failed, CancellationToken stop)
    {
        await MarkRetryingAsync([.. failed.Select(f => (f.Request, f.Cause, f.Request.Record.Attempt + 1))], stop);
        await retries.FailAsync([.. failed.Select(f => f.Request.Record.Again(f.Cause, clock.GetUtcNow()))], stop);
    }

    /// <summary>Updates the rows of the jobs that will be retried.</summary>
    public Task MarkRetryingAsync(
        IEnumerable<(JobRecord Request, FailureCause Cause, int Attempt)> failed,
        CancellationToken stop
    ) =>
        claims.MarkRetryingAsync(
            failed.Where(f => schedule.Next(f.Attempt, f.Cause).Delay is not null).Select(f => f.Request),
            stop
        );
}
