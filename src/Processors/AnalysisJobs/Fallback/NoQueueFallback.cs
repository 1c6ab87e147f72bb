using Pipeline.Analysis;
using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.Python;
using Pipeline.Hosting.Resilience;

namespace Pipeline.Processors.AnalysisJobs.Fallback;

/// <summary>
/// The fallback without RabbitMQ. A long job runs while its partition waits, and a failed job is abandoned without a
/// retry. Only a job that may have crashed a process runs once more, in isolation.
/// </summary>
sealed class NoQueueFallback(
    JobClaims claims,
    JobExecutor executor,
    ResultProducer results,
    JobAbandoner abandoner,
    AnalysisSettings settings,
    Failpoints failpoints,
    TimeProvider clock
) : IJobFallback
{
    static readonly TimeSpan LeasePollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Jobs wait here instead of in the engine, where waiting would use up their timeouts.</summary>
    readonly ConcurrencyLimiter _slots = new(settings.JobsMax);

    public Task WaitUntilReadyAsync(PythonEngine python, CancellationToken cancellationToken) =>
        python.Ready.WaitAsync(cancellationToken);

    public async Task<JobRecord?> TakeOverAsync(
        JobTriage requests,
        CancellationToken stopping,
        CancellationToken cancellationToken
    )
    {
        // 1. Abandon the failed jobs, so that their errors don't wait for the long jobs.
        await AbandonAsync(requests, cancellationToken);
        // 2. Release the jobs that turned out to be long, so that a crash isn't blamed on those that are only waiting.
        await claims.ReleaseAsync(requests.LongJobs, cancellationToken);
        // 3. Run one job at a time. The order of offsets lets the partition's next owner resume at any of them.
        var jobs = requests.Suspected.Concat(requests.LongJobs.Select(job => (Request: job, WasIsolated: false)));
        foreach (var (request, wasIsolated) in jobs.OrderBy(job => job.Request.Record.Offset))
        {
            try
            {
                if (!await TryFinishAsync(request, wasIsolated, stopping, cancellationToken))
                    return request;
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                // The next owner starts a released job again, and doesn't suspect it of a crash.
                await claims.TryReleaseAsync([request]);
                return request;
            }
        }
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
            [.. requests.Failed.Select(f => (f.Request, JobOutcomes.WithoutRetry(f.Cause)))],
            cancellationToken
        );

    /// <summary>
    /// Runs a job as soon as no other process holds its lease. A lease that expires instead of being released means
    /// that its process crashed, so the job then runs in isolation.
    /// </summary>
    /// <returns>False if the job's row is gone or has an unreported error. The record is then read again.</returns>
    async Task<bool> TryFinishAsync(
        JobRecord request,
        bool wasIsolated,
        CancellationToken stopping,
        CancellationToken cancellationToken
    )
    {
        for (Claim? claim = null; ; )
        {
            var isolate = claim == Claim.LeaseExpired;
            using (await _slots.AcquireAsync(exclusive: false, stopping))
            using (await executor.AcquireAsync(exclusive: isolate, stopping))
            {
                stopping.ThrowIfCancellationRequested();
                // A takeover records the isolation, so that the job isn't tried again after a second crash.
                claim = await claims.ClaimAsync(request, takeOver: isolate, cancellationToken);
                if (claim == Claim.Acquired && isolate)
                    await ExecuteIsolatedAsync(request, wasIsolated, stopping, cancellationToken);
                else if (claim == Claim.Acquired)
                    await ExecuteAsync(request, stopping, cancellationToken);
            }
            if (claim == Claim.Leased)
                await Task.Delay(LeasePollInterval, clock, stopping);
            else if (claim != Claim.LeaseExpired)
                return claim is Claim.Acquired or Claim.Finished;
        }
    }

    async Task ExecuteIsolatedAsync(
        JobRecord request,
        bool wasIsolated,
        CancellationToken stopping,
        CancellationToken cancellationToken
    )
    {
        failpoints.Of<JobFailpoint>()?.Invoke(JobFailpoint.SuspectClaimed);
        if (wasIsolated)
        {
            await abandoner.AbandonAsync([(request, JobOutcomes.CrashedProcess)], cancellationToken);
            return;
        }
        await ExecuteAsync(request, stopping, cancellationToken);
        // Release the job now, to record that it didn't crash this process. The next job might cause a crash before
        // results-postgres has stored this job's result.
        await claims.ReleaseAsync([request], cancellationToken);
    }

    async Task ExecuteAsync(JobRecord request, CancellationToken stopping, CancellationToken cancellationToken)
    {
        using var trace = request.Record.StartProcessSpan();
        var triage = new JobTriage();
        triage.Add(
            request,
            request.Fault is { } fault
                ? new AnalysisOutcome(default, fault, null)
                : await executor.RunAsync(request, settings.JobTimeoutMax, waitForCapacity: true, stopping)
        );
        await results.ProduceAsync(triage.Results, cancellationToken);
        await AbandonAsync(triage, cancellationToken);
    }
}
