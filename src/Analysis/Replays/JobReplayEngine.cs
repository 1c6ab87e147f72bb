using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.Labels;
using Pipeline.Analysis.Python;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Analysis.Replays;

/// <summary>
/// Runs replayed jobs with a lower priority than live ones. It bypasses the cache, which may hold results of an earlier
/// version, and doesn't count in the metrics of live analyses.
/// </summary>
sealed class JobReplayEngine(
    AlgorithmRegistry registry,
    AlgorithmRuns runs,
    PythonEngine python,
    StoredInputs stored,
    TimeProvider clock,
    StoredLabelInputs? labels = null
)
{
    /// <summary>After this long, a replayed job starts even though live ones are running.</summary>
    static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(1);

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10),
        RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How often a job gives up its worker or core to a live one and starts over. Then it runs to the end.
    /// </summary>
    const int YieldsMax = 5;

    /// <summary>Attempts, one second apart, while a dependency such as PostgreSQL is unavailable.</summary>
    const int AttemptsMax = 30;

    readonly AnalysisEngine _engine = new(
        registry,
        runs,
        new RememberedResults(new ResultCache(new AnalysisSettings { CacheBytesMax = 0 }, clock)),
        stored,
        labels: labels
    );

    /// <summary>Completes when the Python algorithms have been loaded.</summary>
    public Task ReadyAsync(CancellationToken cancellationToken) => python.Ready.WaitAsync(cancellationToken);

    /// <returns>Why the algorithm can't be used, or null if it can.</returns>
    public AnalysisFault? FaultOf(string algorithm)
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
        for (var (attempts, yields) = (1, 0); ; )
        {
            await WaitForIdleAsync(cancellationToken);
            var (outcome, hasYielded) = await TryAsync(request, yields < YieldsMax, cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            if (IsBusy(outcome, hasYielded))
                await Task.Delay(RetryDelay, clock, cancellationToken);
            else if (hasYielded)
                yields++;
            else if (outcome.Fault?.Reason == AnalysisFaultCode.Unavailable && attempts++ < AttemptsMax)
                await Task.Delay(RetryDelay, clock, cancellationToken);
            else
                return JobLimits.Bounded(outcome);
        }
    }

    /// <summary>
    /// Whether live analyses used all capacity, which says nothing about the job. A job that was still waiting for a
    /// Python worker had nothing to give up.
    /// </summary>
    static bool IsBusy(AnalysisOutcome outcome, bool hasYielded) =>
        outcome.Fault?.Reason == AnalysisFaultCode.Overloaded
        || hasYielded && outcome.Metadata is { Engine: "python", Worker: null };

    async Task WaitForIdleAsync(CancellationToken cancellationToken)
    {
        var started = clock.GetTimestamp();
        while (runs.Running > 0 && clock.GetElapsedTime(started) < IdleTimeout)
            await Task.Delay(PollInterval, clock, cancellationToken);
    }

    async Task<(AnalysisOutcome Outcome, bool HasYielded)> TryAsync(
        AnalysisRequest request,
        bool yields,
        CancellationToken cancellationToken
    )
    {
        using var yielding = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var run = _engine.ExecuteAsync(request, yielding.Token);
        while (
            yields
            && !yielding.IsCancellationRequested
            && await Task.WhenAny(run, Task.Delay(PollInterval, clock, cancellationToken)) != run
        )
            if (python.Pool.Waiting > 0 || runs.Running > Environment.ProcessorCount)
                await yielding.CancelAsync();
        try
        {
            var outcome = await run;
            return (outcome, yielding.IsCancellationRequested && outcome.Fault?.Reason == AnalysisFaultCode.Cancelled);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested && e is not OutOfMemoryException)
        {
            // The engine should never throw. This is a bug, which must fail only this job.
            return (
                AnalysisOutcome.Failed(AnalysisFaultCode.AlgorithmFailed, $"{e.GetType().Name}: {e.Message}"),
                false
            );
        }
    }
}
