using System.Text.Json;
using Pipeline.Analysis;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Helpers.Algorithms;

/// <summary>
/// A fake engine with a few algorithms. It returns a mean, waits for the test, or fails with the requested fault.
/// </summary>
sealed class MeanEngine : IAnalysisEngine
{
    static readonly JsonElement Schema = JsonDocument
        .Parse(
            """
            { "type": "object", "properties": {
                "k": { "type": "integer" }, "ratio": { "type": "number" }, "fast": { "type": "boolean" }, "label": { "type": "string" }, "depth": { "type": ["integer", "null"] },
                "start": { "type": "array" }, "more": { "type": "object" }, "either": { "anyOf": [{ "type": "number" }, { "type": "string" }] }, "any": {} } }
            """
        )
        .RootElement;

    int _running;

    public AnalysisRequest? Last { get; private set; }

    public int PeakConcurrency { get; private set; }

    /// <summary>Completing this releases the requests for the algorithm <c>wait</c>.</summary>
    public TaskCompletionSource Gate { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Waiting { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Cancelled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public IReadOnlyList<AlgorithmDescription> Algorithms { get; } =
    [
        .. new[] { "mean", "kmeans", "wait" }.Select(n => new AlgorithmDescription(
            n,
            "1",
            Schema,
            new AlgorithmCost(1, 0),
            ["values"],
            ""
        )),
    ];

    public AlgorithmDescription? FindAlgorithm(string name) => Algorithms.FirstOrDefault(a => a.Name == name);

    public async Task<AnalysisOutcome> ExecuteAsync(AnalysisRequest request, CancellationToken cancellationToken)
    {
        Last = request;
        if (request.Algorithm == "throws")
            throw new InvalidOperationException("the password is secret");
        if (request.Algorithm == "stubborn")
        {
            // This algorithm ignores the cancellation token.
            await Gate.Task;
            return AnalysisOutcome.Failed(AnalysisFaultCode.AlgorithmFailed, "It is late.");
        }
        if (Enum.TryParse<AnalysisFaultCode>(request.Algorithm, out var code))
            return AnalysisOutcome.Failed(code, "As it was asked for.");
        if (Algorithms.All(a => a.Name != request.Algorithm))
            return AnalysisOutcome.Failed(AnalysisFaultCode.UnknownAlgorithm, $"There is no {request.Algorithm}.");
        lock (Gate)
            PeakConcurrency = Math.Max(PeakConcurrency, ++_running);
        try
        {
            if (request.Algorithm == "wait")
            {
                Waiting.TrySetResult();
                await Gate.Task.WaitAsync(cancellationToken);
            }
            else
                await Task.Yield();
        }
        catch (OperationCanceledException)
        {
            Cancelled.TrySetResult();
            return AnalysisOutcome.Failed(AnalysisFaultCode.Cancelled, "The request was cancelled.");
        }
        finally
        {
            lock (Gate)
                _running--;
        }
        var values = (request.Input as ValuesInput)?.Values.ToArray() ?? [];
        var result = JsonSerializer.SerializeToUtf8Bytes(
            new { mean = values.Length > 0 ? values.Average() : 0, padding = new string('x', values.Length) }
        );
        return new AnalysisOutcome(
            result,
            null,
            new AnalysisMetadata(
                "native",
                "1",
                TimeSpan.FromMilliseconds(1.5),
                values.Length,
                Worker: 7,
                IsCached: true
            )
        );
    }
}
