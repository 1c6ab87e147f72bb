using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Jobs;

/// <param name="State">The job's current state.</param>
/// <param name="Error">Why the submission failed, or null. The request may have reached Kafka anyway.</param>
/// <param name="IsTooLarge">Whether the request exceeds a size limit, which <paramref name="Error"/> states.</param>
readonly record struct JobSubmissionResult(
    Submission Submission,
    TaskState State,
    string? Error,
    bool IsTooLarge = false
);

/// <summary>
/// Writes a job to PostgreSQL and its request to Kafka. A duplicate request is produced again if no processor has read
/// the job yet, because the first submission may have crashed before it reached Kafka.
/// </summary>
sealed class JobSubmitter(JobSubmissionStore jobs, IJobProducer producer, TimeProvider clock, ILogger<JobSubmitter> log)
{
    const int MaxAttempts = 3;

    /// <summary>The smallest allowed <c>UnreadAfter</c>. No job is abandoned sooner than this.</summary>
    static readonly TimeSpan MinUnreadAfter = TimeSpan.FromSeconds(1);

    static readonly TimeSpan PositionTimeout = TimeSpan.FromSeconds(5);

    /// <param name="cancellationToken">Observed only until the row exists.</param>
    public async Task<JobSubmissionResult> SubmitAsync(
        NewJob job,
        ReadOnlyMemory<byte> request,
        CancellationToken cancellationToken
    )
    {
        for (var attempt = 1; ; attempt++)
        {
            var started = clock.GetTimestamp();
            // 1. Insert the row, so that a read right after the response finds the job. After a crash here there is no
            // record, and the job is abandoned as not_read until the client sends the same request again.
            var (submission, state, submittedAt) = await jobs.SubmitAsync(
                job,
                attempt == 1 ? cancellationToken : CancellationToken.None
            );
            if (submission == Submission.Conflict || state != TaskState.Submitted)
                return new(submission, state, null);
            // 2. Produce the record. After a crash here the job runs, and the client's retry gets the same job.
            var (position, error, isTooLarge) = await producer.ProduceAsync(job.Key.Tenant, job.Key.RequestId, request);
            if (position is null)
            {
                if (submission == Submission.New)
                    await jobs.RemoveAsync(job, submittedAt, CancellationToken.None);
                return new(submission, state, error, isTooLarge);
            }
            // 3. If the broker was slow, the job may have been abandoned meanwhile. Processors then skip its record, so
            // submit it again.
            if (
                clock.GetElapsedTime(started) < MinUnreadAfter
                || !await jobs.IsAbandonedUnreadAsync(job, CancellationToken.None)
            )
            {
                // 4. Record the Kafka position, so that the request can be fetched even if the job never runs. A
                // failure here doesn't reject the job, and the processor records the position too.
                await TrySetPositionAsync(job, position);
                return new(submission, state, null);
            }
            if (attempt == MaxAttempts)
                return new(submission, state, "it took longer than Pipeline:Analysis:UnreadAfter");
        }
    }

    async Task TrySetPositionAsync(NewJob job, JobPosition position)
    {
        try
        {
            await jobs.SetPositionAsync(job, position).WaitAsync(PositionTimeout, clock, CancellationToken.None);
        }
        catch (Exception e)
        {
            log.PositionNotRecorded(e.Message);
        }
    }
}
