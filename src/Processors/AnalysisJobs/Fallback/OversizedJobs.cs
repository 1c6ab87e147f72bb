using Pipeline.Contracts.Analysis;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;

namespace Pipeline.Processors.AnalysisJobs.Fallback;

/// <summary>Handles jobs that are too large for RabbitMQ as if there were no RabbitMQ.</summary>
sealed class OversizedJobs(RabbitMqPublisher publisher, NoQueueFallback withoutQueues)
{
    /// <summary>Removes the oversized jobs from the triage, and runs or abandons them.</summary>
    /// <returns>The first job whose record must be consumed again, or null.</returns>
    public async Task<JobRecord?> TakeOverAsync(
        JobTriage jobs,
        CancellationToken stopping,
        CancellationToken cancellationToken
    )
    {
        if (publisher.SizeLimit.Bytes is not { } limit)
            return null;
        var reason = $"The job needs a retry, but it exceeds RabbitMQ's max_message_size of {limit} bytes.";
        FailureCause TooLarge(JobRecord job, string message) =>
            JobOutcomes.ToCause(new AnalysisFault(AnalysisFaultCode.TooLarge, message), job.Request);

        var oversized = new JobTriage();
        oversized.LongJobs.AddRange(Extract(jobs.LongJobs, j => j));
        foreach (var (job, cause) in Extract(jobs.Failed, f => f.Request))
            oversized.Failed.Add(
                (
                    job,
                    cause.Kind == FailureCause.Transient
                        ? TooLarge(job, $"{reason} Last error: {cause.Message}")
                        : cause
                )
            );
        oversized.Suspected.AddRange(Extract(jobs.Suspected, s => s.Request));
        return await withoutQueues.TakeOverAsync(oversized, stopping, cancellationToken);
    }

    List<T> Extract<T>(List<T> items, Func<T, JobRecord> getJob)
    {
        var extracted = items.FindAll(item => !publisher.Fits(getJob(item).Record));
        items.RemoveAll(extracted.Contains);
        return extracted;
    }
}
