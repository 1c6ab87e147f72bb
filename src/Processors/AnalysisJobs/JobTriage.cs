using Pipeline.Analysis;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Processors.Retries;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>Groups the jobs of a batch by their next step.</summary>
sealed class JobTriage
{
    public List<JobRecord> Runnable { get; } = [];

    /// <summary>Jobs that take too long to run with the rest of their batch.</summary>
    public List<JobRecord> LongJobs { get; } = [];

    /// <summary>
    /// Jobs that were running when a process crashed, and may be the cause. <c>WasIsolated</c> means that the process
    /// was running only this job.
    /// </summary>
    public List<(JobRecord Request, bool WasIsolated)> Suspected { get; } = [];

    public List<TracedResult> Results { get; } = [];

    /// <summary>Jobs whose dead letters are stored, but whose errors may not have been produced.</summary>
    public List<JobRecord> Unreported { get; } = [];

    public List<(JobRecord Request, FailureCause Cause)> Failed { get; } = [];

    /// <returns>The outcome, for the metrics.</returns>
    public string Add(JobRecord request, Admission admission)
    {
        switch (admission)
        {
            case Admission.Finished:
                return "ended_before";
            case Admission.Failed:
                Unreported.Add(request);
                return "failed_before";
            case Admission.Conflict:
                Failed.Add((request, JobOutcomes.Conflict));
                return "conflict";
            case Admission.TooLate:
                Failed.Add((request, JobOutcomes.TooLate));
                return "too_late";
            case Admission.InterruptedInIsolation:
                // The process that isolated the job crashed before this record's offset was committed.
                Suspected.Add((request, true));
                return "set_aside_before";
            case Admission.Interrupted:
                // Run the job in isolation. If it causes another crash, it becomes a dead letter.
                Suspected.Add((request, false));
                return "set_aside";
            case var _ when request.Fault is { } fault:
                Failed.Add((request, JobOutcomes.ToCause(fault, request.Request)));
                return "invalid";
            case var _ when request.IsLong:
                LongJobs.Add(request);
                return "job";
            default:
                Runnable.Add(request);
                return "executed";
        }
    }

    /// <param name="timeout">The time that a short job was given. Null if the job had its full timeout.</param>
    public void Add(JobRecord request, AnalysisOutcome outcome, TimeSpan? timeout = null)
    {
        if (outcome.Fault is not { } fault)
            Results.Add(ToResult(request, outcome));
        else if (RanOutOfTime(outcome, timeout) && request.Request!.Options.TimeoutMs > timeout?.TotalMilliseconds)
            // The job was wrongly estimated to be short and didn't get its full timeout, so no attempt is counted.
            LongJobs.Add(request);
        else if (IsReportedBySchedule(request, fault))
            Results.Add(ToResult(request, outcome));
        else if (fault.Reason != AnalysisFaultCode.Cancelled)
            Failed.Add((request, JobOutcomes.ToCause(fault, request.Request)));
    }

    /// <summary>
    /// A schedule reports and retries the failures of its jobs, so they need no retry queue or dead letter.
    /// </summary>
    public static bool IsReportedBySchedule(JobRecord request, AnalysisFault fault) =>
        request.Fault is null
        && fault.Reason != AnalysisFaultCode.Cancelled
        && request.Job.Key.RequestId.StartsWith(Topics.ScheduledRequests, StringComparison.Ordinal);

    /// <summary>The engine reports a job as unavailable if it spent its time waiting for Python to restart.</summary>
    static bool RanOutOfTime(AnalysisOutcome outcome, TimeSpan? timeout) =>
        outcome.Fault?.Reason == AnalysisFaultCode.Timeout
        || (outcome.Fault?.Reason == AnalysisFaultCode.Unavailable && outcome.Metadata?.Duration > timeout / 2);

    public static TracedResult ToResult(JobRecord request, AnalysisOutcome outcome) =>
        new(
            request.Job.Key,
            JobOutcomes.SerializeResult(request.Job.Key, outcome, request.Record.Attempt + 1),
            request.Record.TraceParent
        );
}
