using Pipeline.Analysis;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Retries;

namespace Pipeline.Processors.AnalysisJobs.Fallback;

/// <summary>Runs jobs that arrive from RabbitMQ's retry queues, priority queues or isolation queue.</summary>
sealed class JobMessageHandler(
    JobClaims claims,
    JobExecutor executor,
    ResultProducer results,
    RabbitMqFallback fallback,
    AnalysisSettings settings
)
{
    static readonly TimeSpan LeasePollInterval = TimeSpan.FromSeconds(1);

    /// <param name="isIsolated">
    /// Whether the job runs in isolation. If not, a job whose lease has expired is moved to the isolation queue.
    /// </param>
    /// <exception cref="RecordFailedException">This attempt failed, and the retry queues take over.</exception>
    /// <exception cref="NotTriedException">Another process is running the job, or the engine is full.</exception>
    public async Task ExecuteAsync(FailedRecord record, bool isIsolated, CancellationToken cancellationToken)
    {
        var request = JobRecord.Read(record);
        if (!executor.HasCapacity)
            throw new NotTriedException("The analysis engine is at capacity.", JobExecutor.EngineFullDelay);
        try
        {
            await ExecuteAsync(request, record, isIsolated, cancellationToken);
        }
        catch (Exception e)
            when (e is not NotTriedException
                && !cancellationToken.IsCancellationRequested
                && FailureClassifier.Classify(e) is { Kind: FailureKind.Transient, Dependency: not null }
            )
        {
            // The engine never throws, so a store or the broker is unavailable, and its circuit breaker hasn't opened
            // yet. This doesn't count as an attempt.
            throw new NotTriedException(e.Message, Backoff.After(0), e);
        }
    }

    async Task ExecuteAsync(
        JobRecord request,
        FailedRecord record,
        bool isIsolated,
        CancellationToken cancellationToken
    )
    {
        switch (await ClaimAsync(request, isIsolated, cancellationToken))
        {
            // The process that stored the dead letter still has the record and produces the error.
            case Claim.Finished or Claim.Failed:
                return;
            case Claim.Leased:
                throw new NotTriedException("Another processor is running this job.", LeasePollInterval);
            case Claim.LeaseExpired:
                await fallback.IsolateAsync(record, cancellationToken);
                return;
        }
        try
        {
            var outcome = request.Fault is { } fault
                ? new AnalysisOutcome(default, fault, null)
                : await executor.RunAsync(request, settings.JobTimeoutMax, waitForCapacity: false, cancellationToken);
            if (outcome.Fault?.Reason == AnalysisFaultCode.Overloaded)
                throw new NotTriedException(outcome.Fault.Message, JobExecutor.EngineFullDelay);
            if (outcome.Fault is null || JobTriage.IsReportedBySchedule(request, outcome.Fault))
                await results.ProduceAsync([JobTriage.ToResult(request, outcome)], cancellationToken);
            else if (outcome.Fault.Reason != AnalysisFaultCode.Cancelled)
            {
                var cause = JobOutcomes.ToCause(outcome.Fault, request.Request);
                await fallback.MarkRetryingAsync([(request, cause, record.Attempt + 1)], cancellationToken);
                throw new RecordFailedException(cause);
            }
        }
        catch (Exception e) when (e is not RecordFailedException)
        {
            await claims.TryReleaseAsync([request]);
            throw;
        }
    }

    /// <summary>The consumer of the retry queues. It sends long jobs back to their priority queue.</summary>
    public ConsumerRetryHandlers RetryConsumer =>
        new(Roles.Analysis, (record, cancellationToken) =>
            JobRecord.Read(record) is var request && executor.IsLong(request.Request)
                ? fallback.EnqueueAsync(request, cancellationToken)
                : ExecuteAsync(record, isIsolated: false, cancellationToken)
        )
        {
            HandleIsolatedAsync = (record, cancellationToken) =>
                ExecuteAsync(record, isIsolated: true, cancellationToken),
        };

    async Task<Claim> ClaimAsync(JobRecord request, bool takeOver, CancellationToken cancellationToken)
    {
        var claim = await claims.ClaimAsync(request, takeOver, cancellationToken);
        if (claim != Claim.Missing)
            return claim;
        // Retention deleted the row while the message was waiting.
        await claims.AdmitAsync([(request.Job, false)], cancellationToken);
        return await claims.ClaimAsync(request, takeOver, cancellationToken);
    }
}
