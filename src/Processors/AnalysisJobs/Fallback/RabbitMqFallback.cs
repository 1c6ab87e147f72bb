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
    public Task WaitUntilReadyAsync(PythonEngine python, CancellationToken cancellationToken) =>
        jobs.WaitUntilReadyAsync(cancellationToken);

    public async Task<JobRecord?> TakeOverAsync(
        JobTriage requests,
        CancellationToken stopping,
        CancellationToken cancellationToken
    )
    {
        var resumeAt = await oversized.TakeOverAsync(requests, stopping, cancellationToken);
        await FailAsync(requests.Failed, cancellationToken);
        await claims.ReleaseAsync(requests.LongJobs, cancellationToken);
        await jobs.PublishAsync([.. requests.LongJobs.Select(j => (j.Record, j.Job.Priority))], cancellationToken);
        // A job that already ran in isolation still has its message in RabbitMQ.
        foreach (var (request, _) in requests.Suspected.Where(s => !s.WasIsolated))
            await IsolateAsync(request.Record, cancellationToken);
        return resumeAt;
    }

    public string ToMetricLabel(string outcome) => outcome;

    public Task IsolateAsync(FailedRecord record, CancellationToken cancellationToken) =>
        retries.IsolateAsync(record, cancellationToken);

    /// <summary>Publishes a long job to its priority queue.</summary>
    public Task EnqueueAsync(JobRecord request, CancellationToken cancellationToken) =>
        jobs.PublishAsync([(request.Record, request.Job.Priority)], cancellationToken);

    /// <summary>
    /// Handles failed first attempts. <see cref="DeadJobReporter"/> produces the error only after the dead letter is
    /// stored. Otherwise, a crash in between would lose the dead letter, because the partition's next owner would skip
    /// the job as finished.
    /// </summary>
    async Task FailAsync(
        IReadOnlyCollection<(JobRecord Request, FailureCause Cause)> failed,
        CancellationToken cancellationToken
    )
    {
        await MarkRetryingAsync(
            [.. failed.Select(f => (f.Request, f.Cause, f.Request.Record.Attempt + 1))],
            cancellationToken
        );
        await retries.RetryOrDeadLetterAsync(
            [.. failed.Select(f => f.Request.Record.WithFailedAttempt(f.Cause, clock.GetUtcNow()))],
            cancellationToken
        );
    }

    public Task MarkRetryingAsync(
        IEnumerable<(JobRecord Request, FailureCause Cause, int Attempt)> failed,
        CancellationToken cancellationToken
    ) =>
        claims.MarkRetryingAsync(
            failed.Where(f => schedule.GetNextStep(f.Attempt, f.Cause).Delay is not null).Select(f => f.Request),
            cancellationToken
        );
}
