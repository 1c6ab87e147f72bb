using Pipeline.Contracts.Analysis;
using Pipeline.Hosting;

namespace Pipeline.Analysis;

/// <summary>Wraps an algorithm's execution in a tracing span that is named after the algorithm.</summary>
static class TracedRuns
{
    /// <inheritdoc cref="AlgorithmRuns.RunAsync"/>
    public static Task<AnalysisOutcome> RunTracedAsync(
        this AlgorithmRuns runs,
        ChosenAlgorithm chosen,
        AnalysisRequest request,
        AnalysisMetadata metadata,
        TimeSpan left,
        CancellationToken stop
    ) =>
        Traces.AreRecorded
            ? WithinSpanAsync(runs, chosen, request, metadata, left, stop)
            : runs.RunAsync(chosen, request, metadata, left, stop);

    static async Task<AnalysisOutcome> WithinSpanAsync(
        AlgorithmRuns runs,
        ChosenAlgorithm chosen,
        AnalysisRequest request,
        AnalysisMetadata metadata,
        TimeSpan left,
        CancellationToken stop
    )
    {
        using var span = Traces.Within(chosen.Description.Name);
        var outcome = await runs.RunAsync(chosen, request, metadata, left, stop);
        span?.SetTag("pipeline.analysis.engine", chosen.Engine)
            .SetTag("pipeline.analysis.version", outcome.Metadata?.AlgorithmVersion)
            .SetTag("pipeline.analysis.values", metadata.N);
        if (outcome.Fault is { } fault)
            span?.Fail(fault.Code, fault.Message);
        return outcome;
    }
}
