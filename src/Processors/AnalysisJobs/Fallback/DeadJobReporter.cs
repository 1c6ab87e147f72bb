using Pipeline.Processors.AnalysisJobs.Invalid;
using Pipeline.Processors.Retries;

namespace Pipeline.Processors.AnalysisJobs.Fallback;

/// <summary>
/// Produces an error result for every job that becomes a dead letter. That happens if the job is invalid, fails its
/// last attempt, or crashes every process that runs it. The error is ignored if the job already has a result or was
/// cancelled.
/// </summary>
sealed class DeadJobReporter(ResultProducer results)
{
    public Task ReportAsync(FailedRecord record, CancellationToken cancellationToken)
    {
        // Produce no error if the id belongs to another request, or if the job was read too late and may have been
        // resubmitted.
        if (
            record.Cause.Reason == FaultReason.ConflictingDuplicate
            || record.Cause.Fingerprint == JobOutcomes.TooLate.Fingerprint
        )
            return Task.CompletedTask;
        var error = InvalidRequestReporter.CreateError(JobRecord.Read(record), record.Cause);
        return results.ProduceAsync([error], cancellationToken);
    }
}
