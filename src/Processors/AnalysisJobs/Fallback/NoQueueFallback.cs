using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.Python;

namespace Pipeline.Processors.AnalysisJobs.Fallback;

/// <summary>
/// The fallback without RabbitMQ, which has no retries. A failed or long job is abandoned at once, with an error that
/// mentions RabbitMQ. Only a job that may have crashed a process runs once more, in isolation.
/// </summary>
sealed class NoQueueFallback(
    JobClaims claims,
    JobExecutor executor,
    ResultProducer results,
    JobAbandoner abandoner,
    Failpoints failpoints
) : IJobFallback
{
    static readonly TimeSpan LeasePollInterval = TimeSpan.FromSeconds(1);

    public Task WaitUntilReadyAsync(PythonEngine python, CancellationToken cancellationToken) =>
        python.Ready.WaitAsync(cancellationToken);

    public async Task<JobRecord?> TakeOverAsync(JobTriage requests, CancellationToken cancellationToken)
    {
        // Abandon jobs first, because the suspected jobs may have to wait for a lease.
        await AbandonAsync(requests, cancellationToken);
        foreach (var (request, wasIsolated) in requests.Suspected)
            if (!await TryRunSuspectedAsync(request, wasIsolated, cancellationToken))
                return request;
        return null;
    }

    public string ToMetricLabel(string outcome) =>
        outcome switch
        {
            "job" => "no_queue",
            "set_aside" or "set_aside_before" => "tried_alone",
            _ => outcome,
        };

    Task AbandonAsync(JobTriage requests, CancellationToken cancellationToken) =>
        abandoner.AbandonAsync(
            [
                .. requests.Failed.Select(f => (f.Request, JobOutcomes.WithoutRetry(f.Cause))),
                .. requests.LongJobs.Select(r => (r, JobOutcomes.WithoutQueue(executor.LongJobThreshold))),
            ],
            cancellationToken
        );

    /// <summary>
    /// Runs a job that may have crashed a process, after that process's lease has ended. Only this partition waits.
    /// </summary>
    /// <returns>False if the host is stopping or the job's row is gone. The record is then read again.</returns>
    async Task<bool> TryRunSuspectedAsync(JobRecord request, bool wasIsolated, CancellationToken cancellationToken)
    {
        while (true)
        {
            switch (await claims.ClaimAsync(request, takeOver: false, cancellationToken))
            {
                case Claim.Finished:
                    return true;
                case Claim.Missing or Claim.Failed:
                    return false;
                case Claim.Acquired:
                    // The job was released normally, so it crashed nothing.
                    using (await executor.AcquireAsync(exclusive: false, cancellationToken))
                        await ExecuteAsync(request, cancellationToken);
                    return true;
                case Claim.LeaseExpired:
                    using (await executor.AcquireAsync(exclusive: true, cancellationToken))
                    {
                        // 1. Record that the job runs in isolation, so that it isn't tried again after a second crash.
                        if (await claims.ClaimAsync(request, takeOver: true, cancellationToken) != Claim.Acquired)
                            continue;
                        failpoints.Of<JobFailpoint>()?.Invoke(JobFailpoint.SuspectClaimed);
                        // 2. Run it, or abandon it if it is known to crash processes.
                        await (
                            wasIsolated
                                ? abandoner.AbandonAsync([(request, JobOutcomes.CrashedProcess)], cancellationToken)
                                : ExecuteIsolatedAsync(request, cancellationToken)
                        );
                    }
                    return true;
            }
            if (executor.IsStopping)
                return false;
            await executor.DelayAsync(LeasePollInterval, cancellationToken);
        }
    }

    async Task ExecuteIsolatedAsync(JobRecord request, CancellationToken cancellationToken)
    {
        await ExecuteAsync(request, cancellationToken);
        // Release the job now, to record that it didn't crash this process. The next job might cause a crash before
        // results-postgres has stored this job's result.
        await claims.ReleaseAsync([request], cancellationToken);
    }

    async Task ExecuteAsync(JobRecord request, CancellationToken cancellationToken)
    {
        var triage = new JobTriage();
        if (request.Fault is { } fault)
            triage.Failed.Add((request, JobOutcomes.ToCause(fault, request.Request)));
        else if (request.IsLong)
            triage.LongJobs.Add(request);
        else
            triage.Add(
                request,
                await executor.RunAsync(request, executor.InlineTimeout, waitForCapacity: true, cancellationToken),
                executor.InlineTimeout
            );
        await results.ProduceAsync(triage.Results, cancellationToken);
        await AbandonAsync(triage, cancellationToken);
    }
}
