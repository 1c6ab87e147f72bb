using Pipeline.Hosting.Telemetry;

namespace Pipeline.Analysis;

/// <summary>Wraps an algorithm's execution in a tracing span that is named after the algorithm.</summary>
static class AlgorithmTracing
{
    public static Task<AnalysisOutcome> RunTracedAsync(
        this AlgorithmRunner runner,
        ChosenAlgorithm chosen,
        AnalysisRequest request,
        AnalysisMetadata metadata,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) =>
        Traces.AreRecorded
            ? RunInSpanAsync(runner, chosen, request, metadata, timeout, cancellationToken)
            : runner.RunAsync(chosen, request, metadata, timeout, cancellationToken);

    static async Task<AnalysisOutcome> RunInSpanAsync(
        AlgorithmRunner runner,
        ChosenAlgorithm chosen,
        AnalysisRequest request,
        AnalysisMetadata metadata,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        using var span = Traces.Within(chosen.Description.Name);
        var outcome = await runner.RunAsync(chosen, request, metadata, timeout, cancellationToken);
        span?.SetTag("pipeline.analysis.engine", chosen.Engine)
            .SetTag("pipeline.analysis.version", outcome.Metadata?.AlgorithmVersion)
            .SetTag("pipeline.analysis.values", metadata.N);
        if (outcome.Fault is { } fault)
            span?.Fail(fault.Code, fault.Message);
        return outcome;
    }
}
