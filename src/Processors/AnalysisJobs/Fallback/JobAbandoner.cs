using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Processors.AnalysisJobs.Fallback;

/// <summary>Stores a dead letter and produces an error result for jobs that won't be retried.</summary>
sealed class JobAbandoner(
    DeadLetterStore deadLetters,
    JobClaims claims,
    ResultProducer results,
    Failpoints failpoints,
    TimeProvider clock
)
{
    readonly Action<JobFailpoint>? _failpoint = failpoints.Of<JobFailpoint>();

    public async Task AbandonAsync(
        IReadOnlyList<(JobRecord Request, FailureCause Cause)> failed,
        CancellationToken cancellationToken
    )
    {
        if (failed.Count == 0)
            return;
        // 1. In one transaction, store the dead letters and write the errors to the jobs' rows. After a crash here, the
        // partition's next owner reports the stored errors instead of running the jobs.
        var stored = await deadLetters.WriteAsync(
            failed[0].Request.Record.Source,
            [.. failed.Select(f => ToFailedJob(f.Request, f.Cause))],
            claims.Owner,
            cancellationToken
        );
        _failpoint?.Invoke(JobFailpoint.FailuresStored);
        // 2. Produce the errors. After a crash here, they are produced again, and a job's first result wins.
        await results.ProduceAsync(
            [
                .. stored
                    .Where(f => f.Job is not null)
                    .Select(f => new TracedResult(
                        f.Job!.Key,
                        JobOutcomes.SerializeAbandoned(f.Job.Key, f.Error),
                        failed.First(r => r.Request.Job.Key == f.Job.Key).Request.Record.TraceParent
                    )),
            ],
            cancellationToken
        );
        _failpoint?.Invoke(JobFailpoint.FailuresAnswered);
        // 3. The caller advances its offset.
    }

    FailedJob ToFailedJob(JobRecord request, FailureCause cause)
    {
        var ownsJob = cause != JobOutcomes.Conflict && cause != JobOutcomes.TooLate;
        return new FailedJob(
            request.Record.WithFailedAttempt(cause, clock.GetUtcNow()).ToDeadLetter(),
            ownsJob ? request.Job : null,
            JobOutcomes.ToError(cause)
        );
    }
}
