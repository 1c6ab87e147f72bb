using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.Labels;
using Pipeline.Analysis.Python;

namespace Pipeline.Analysis.Replays;

/// <summary>
/// Runs replayed jobs with a lower priority than live ones. It bypasses the cache, which may hold results of an earlier
/// version, and doesn't count in the metrics of live analyses.
/// </summary>
sealed class JobReplayEngine(
    AlgorithmRegistry registry,
    AlgorithmRunner runner,
    PythonEngine python,
    StoredInputs stored,
    TimeProvider clock,
    IStoredLabels? labels = null
)
{
    /// <summary>After this long, a replayed job starts even though live ones are running.</summary>
    static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(1);

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10),
        RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>How often live jobs may preempt a replayed job before it is allowed to finish.</summary>
    const int MaxPreemptions = 5;

    /// <summary>The number of attempts, one second apart, while a dependency such as PostgreSQL is down.</summary>
    const int MaxAttempts = 30;

    readonly AnalysisEngine _engine = new(registry, runner, TieredResultCache.Disabled, stored, labels: labels);

    /// <summary>Completes when the Python algorithms have been loaded.</summary>
    public Task WaitUntilReadyAsync(CancellationToken cancellationToken) => python.Ready.WaitAsync(cancellationToken);

    /// <returns>Why the algorithm can't be used, or null if it can.</returns>
    public AnalysisFault? ValidateAlgorithm(string algorithm)
    {
        try
        {
            registry.Choose(
                new AnalysisRequest(null, algorithm, null, AnalysisPriority.Normal, null, AnalysisOptions.Default)
            );
            return null;
        }
        catch (AnalysisException e)
        {
            return e.Fault;
        }
    }

    public async Task<AnalysisOutcome> ExecuteAsync(AnalysisRequest request, CancellationToken cancellationToken)
    {
        for (var (attempts, preemptions) = (1, 0); ; )
        {
            await WaitForIdleAsync(cancellationToken);
            var (outcome, wasPreempted) = await ExecuteOnceAsync(
                request,
                preemptions < MaxPreemptions,
                cancellationToken
            );
            cancellationToken.ThrowIfCancellationRequested();
            if (IsBusy(outcome, wasPreempted))
                await Task.Delay(RetryDelay, clock, cancellationToken);
            else if (wasPreempted)
                preemptions++;
            else if (outcome.Fault?.Reason == AnalysisFaultCode.Unavailable && attempts++ < MaxAttempts)
                await Task.Delay(RetryDelay, clock, cancellationToken);
            else
                return JobLimits.EnforceSizeLimit(outcome);
        }
    }

    /// <summary>
    /// Checks whether live analyses kept the job from starting: the engine was overloaded, or the job was cancelled
    /// while waiting for a Python worker. Neither counts as a failure or a preemption.
    /// </summary>
    static bool IsBusy(AnalysisOutcome outcome, bool wasPreempted) =>
        outcome.Fault?.Reason == AnalysisFaultCode.Overloaded
        || wasPreempted && outcome.Metadata is { Engine: "python", Worker: null };

    async Task WaitForIdleAsync(CancellationToken cancellationToken)
    {
        var started = clock.GetTimestamp();
        while (runner.Running > 0 && clock.GetElapsedTime(started) < IdleTimeout)
            await Task.Delay(PollInterval, clock, cancellationToken);
    }

    async Task<(AnalysisOutcome Outcome, bool WasPreempted)> ExecuteOnceAsync(
        AnalysisRequest request,
        bool canPreempt,
        CancellationToken cancellationToken
    )
    {
        using var preemption = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var run = _engine.ExecuteAsync(request, preemption.Token);
        while (
            canPreempt
            && !preemption.IsCancellationRequested
            && await Task.WhenAny(run, Task.Delay(PollInterval, clock, cancellationToken)) != run
        )
            if (python.Pool.Waiting > 0 || runner.Running > Environment.ProcessorCount)
                await preemption.CancelAsync();
        try
        {
            var outcome = await run;
            return (
                outcome,
                preemption.IsCancellationRequested && outcome.Fault?.Reason == AnalysisFaultCode.Cancelled
            );
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested && e is not OutOfMemoryException)
        {
            // An exception from the engine is a bug, but it must fail only this job.
            return (
                AnalysisOutcome.Failed(AnalysisFaultCode.AlgorithmFailed, $"{e.GetType().Name}: {e.Message}"),
                false
            );
        }
    }
}
