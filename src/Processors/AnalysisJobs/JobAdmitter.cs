using Pipeline.Analysis.Jobs;
using Pipeline.Processors.AnalysisJobs.Invalid;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>
/// Inserts a row for each job. If its request can't be parsed or PostgreSQL rejects the row, the job gets a dead
/// letter and an error at once.
/// </summary>
sealed class JobAdmitter(
    JobClaims claims,
    InvalidRequestReporter invalidRequests,
    DeadLetterStore deadLetters,
    ResultProducer results,
    TimeProvider clock
)
{
    /// <returns>Each job's admission, or null for a job that was rejected.</returns>
    public async Task<Admission?[]> AdmitAsync(List<JobRecord> jobs, CancellationToken cancellationToken)
    {
        var admissions = await InsertAsync(jobs, cancellationToken);
        await invalidRequests.ReportAsync(jobs, admissions, cancellationToken);
        return admissions;
    }

    async Task<Admission?[]> InsertAsync(List<JobRecord> jobs, CancellationToken cancellationToken)
    {
        try
        {
            var admissions = await claims.AdmitAsync(
                jobs.ConvertAll(j => (j.Job, j.Request is not null && !j.IsLong)),
                cancellationToken
            );
            return [.. admissions.Select(a => (Admission?)a)];
        }
        catch (PostgresException e) when (PostgresFaults.IsRejection(e))
        {
            if (jobs is not [var only])
                return
                [
                    .. await InsertAsync(jobs[..(jobs.Count / 2)], cancellationToken),
                    .. await InsertAsync(jobs[(jobs.Count / 2)..], cancellationToken),
                ];
            // PostgreSQL may have rejected only the algorithm's name, so retry with that name escaped.
            var algorithm = StorableText.EscapeName(only.Job.Algorithm);
            if (algorithm != only.Job.Algorithm)
                return await InsertAsync(
                    [only with { Job = only.Job with { Algorithm = algorithm } }],
                    cancellationToken
                );
            await RejectAsync(only, e.MessageText, cancellationToken);
            return [null];
        }
    }

    async Task RejectAsync(JobRecord job, string reason, CancellationToken cancellationToken)
    {
        var cause = new FailureCause(
            "receiving",
            FailureCause.Invalid,
            FaultReason.StoreRefused,
            $"PostgreSQL rejected the job's id or tenant: {reason}"
        );
        var (record, key) = (job.Record.WithFailedAttempt(cause, clock.GetUtcNow()), job.Job.Key);
        await deadLetters.WriteAsync(record.Source, [record.ToDeadLetter()], cancellationToken);
        await results.ProduceAsync(
            [new(key, JobOutcomes.SerializeAbandoned(key, cause), record.TraceParent)],
            cancellationToken
        );
    }
}
