using Pipeline.Analysis.Jobs;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.AnalysisJobs.Invalid;

/// <summary>
/// Stores the dead letters and produces the errors of requests that can't be parsed. They bypass RabbitMQ, so that an
/// error is produced before the result of a corrected request from the same partition.
/// </summary>
sealed class InvalidRequestReporter(DeadLetterStore deadLetters, ResultProducer results, TimeProvider clock)
{
    /// <param name="admissions">Each job's admission. It is set to null for the jobs that this call handles.</param>
    public async Task ReportAsync(List<JobRecord> jobs, Admission?[] admissions, CancellationToken cancellationToken)
    {
        var (rejected, errors) = (new List<DeadLetter>(), new List<TracedResult>());
        foreach (var (i, job) in jobs.Index())
        {
            if (!job.IsUnparsed || admissions[i] is not (Admission.Execute or Admission.Failed or Admission.Conflict))
                continue;
            var cause = JobOutcomes.ToCause(job.Fault!, request: null);
            if (admissions[i] == Admission.Conflict)
                cause = cause with
                {
                    Message = $"{cause.Message} No result was produced, because another job has this id.",
                };
            else
                errors.Add(CreateError(job, cause));
            rejected.Add(job.Record.WithFailedAttempt(cause, clock.GetUtcNow()).ToDeadLetter());
            admissions[i] = null;
        }
        if (rejected.Count == 0)
            return;
        // 1. Store the dead letters. After a crash here, the jobs are unfinished, so both steps are repeated.
        await deadLetters.WriteAsync(jobs[0].Record.Source, rejected, cancellationToken);
        // 2. Produce the errors.
        await results.ProduceAsync(errors, cancellationToken);
    }

    /// <summary>A replaceable request's error has its digest, so that it can't finish a corrected job.</summary>
    public static TracedResult CreateError(JobRecord request, FailureCause cause)
    {
        var key = request.Job.Key;
        return new TracedResult(key, JobOutcomes.SerializeAbandoned(key, cause), request.Record.TraceParent)
        {
            InvalidRequestDigest = request.Job.IsReplaceable ? Convert.ToHexStringLower(request.Job.Digest) : null,
        };
    }
}
