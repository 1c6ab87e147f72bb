using Pipeline.Analysis;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming.Failures;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>Runs jobs on the engine, and stops them when they are cancelled.</summary>
sealed class JobExecutor(AnalysisEngine engine, RunningJobs running, AnalysisSettings settings, TimeProvider clock)
{
    public static readonly TimeSpan EngineFullDelay = TimeSpan.FromMilliseconds(20);

    readonly ConcurrencyLimiter _isolationLimiter = new(int.MaxValue);

    /// <summary>How long a job that was estimated to be short may block its partition.</summary>
    public TimeSpan InlineTimeout =>
        settings.LongFrom * 10 > TimeSpan.FromSeconds(1) ? settings.LongFrom * 10 : TimeSpan.FromSeconds(1);

    public bool HasCapacity => engine.HasCapacity;

    public bool IsLong(AnalysisRequest? request) =>
        request is not null && engine.EstimateCost(request) > settings.LongFrom;

    /// <summary>
    /// Acquires a permit to run jobs that were read from Kafka. An exclusive permit blocks all other such jobs in this
    /// process, so that a crash can be attributed to one job.
    /// </summary>
    public Task<ConcurrencyLimiter.Permit> AcquireAsync(bool exclusive, CancellationToken cancellationToken) =>
        _isolationLimiter.AcquireAsync(exclusive, cancellationToken);

    /// <param name="maxTimeout">Caps the request's own timeout.</param>
    /// <param name="waitForCapacity">
    /// Whether to wait while the engine is full, which slows the partition to the engine's pace.
    /// </param>
    public async Task<AnalysisOutcome> RunAsync(
        JobRecord request,
        TimeSpan maxTimeout,
        bool waitForCapacity,
        CancellationToken cancellationToken
    )
    {
        var options = request.Request!.Options;
        var bounded = request.Request with
        {
            Tenant = request.Job.Key.Tenant,
            Options = options with { TimeoutMs = Math.Min(options.TimeoutMs, (int)maxTimeout.TotalMilliseconds) },
        };
        return await running.RunAsync(
            request.Job.Key,
            async jobToken =>
            {
                while (true)
                {
                    var outcome = await RunOnceAsync(bounded, request.Record.Value, jobToken);
                    cancellationToken.ThrowIfCancellationRequested();
                    if (!waitForCapacity || outcome.Fault?.Reason != AnalysisFaultCode.Overloaded)
                        return outcome;
                    await Task.Delay(EngineFullDelay, clock, cancellationToken);
                }
            },
            cancellationToken
        );
    }

    async Task<AnalysisOutcome> RunOnceAsync(
        AnalysisRequest request,
        byte[]? record,
        CancellationToken cancellationToken
    )
    {
        try
        {
            ReadFailpoint.Hit(record);
            return JobLimits.EnforceSizeLimit(await engine.ExecuteAsync(request, cancellationToken));
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested && e is not OutOfMemoryException)
        {
            // The engine should never throw. This is a bug, which must fail only this job. It may be transient, so the
            // job is retried.
            return AnalysisOutcome.Failed(
                AnalysisFaultCode.Unavailable,
                $"{request.Algorithm}: {e.GetType().Name}: {e.Message}"
            );
        }
    }
}
