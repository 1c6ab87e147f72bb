using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Native;
using Pipeline.Analysis.Python;

namespace Pipeline.Analysis;

sealed class AnalysisMetrics
{
    public const string MeterName = "Pipeline.Analysis";

    static readonly string[] FaultCodes =
    [
        .. Enum.GetValues<AnalysisFaultCode>()
            .Where(code => code != AnalysisFaultCode.None)
            .Select(code => new AnalysisFault(code, "").Code),
    ];

    /// <summary>
    /// These faults occur before an algorithm is chosen, so only <c>algorithm="unknown"</c> has them.
    /// </summary>
    static readonly string[] RequestFaultCodes =
    [
        "malformed_request",
        "invalid_request",
        "unknown_algorithm",
        "not_allowed",
    ];

    readonly ConcurrentDictionary<(string Algorithm, string Engine, string Outcome), long> _executions = new();
    readonly Histogram<double> _seconds;

    public AnalysisMetrics(IMeterFactory meters, ResultCache cache, SharedCache shared, PythonEngine python)
    {
        var meter = meters.Create(MeterName);
        meter.CreateObservableCounter(
            "pipeline_analysis_executions",
            () => ObserveExecutions(python.Catalogue.Entries.Keys),
            description: "Analyses handled by the engine over HTTP, gRPC or Kafka, by algorithm, engine (native or python) and outcome: completed, cached or an error code."
        );
        _seconds = meter.CreateHistogram<double>(
            "pipeline_analysis_seconds",
            "s",
            "Duration of completed analyses, by algorithm and engine.",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries = [0.0001, 0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 30, 300],
            }
        );
        meter.CreateObservableCounter(
            "pipeline_analysis_cache_looks",
            () =>
                ObserveLookups(cache.Statistics.Hits, cache.Statistics.Misses, "memory")
                    .Concat(ObserveLookups(shared.Statistics.Hits, shared.Statistics.Misses, "shared")),
            description: "Result cache lookups, by cache level and outcome."
        );
        meter.CreateObservableGauge(
            "pipeline_analysis_cache_bytes",
            () => cache.Statistics.Bytes,
            "By",
            "Size of the in-memory result cache."
        );
        meter.CreateObservableGauge(
            "pipeline_analysis_workers",
            () =>
                (Measurement<int>[])
                    [
                        new(python.Pool.Idle, Label("state", "idle")),
                        new(Math.Max(0, python.Pool.WorkerCount - python.Pool.Idle), Label("state", "busy")),
                    ],
            description: "Running Python workers, by state."
        );
        meter.CreateObservableCounter(
            "pipeline_analysis_worker_busy_seconds",
            () => python.Pool.Busy.Seconds,
            description: "Time that Python workers spent on calls."
        );
        meter.CreateObservableCounter(
            "pipeline_analysis_worker_wait_seconds",
            () => python.Pool.WaitTime.Seconds,
            description: "Time that calls waited for a Python worker."
        );
        meter.CreateObservableCounter(
            "pipeline_analysis_worker_deaths",
            () => python.Pool.Retired.GetValueOrDefault("crash"),
            description: "Python workers that crashed during a call."
        );
    }

    public void RecordExecution(string algorithm, AnalysisOutcome outcome)
    {
        var engine = outcome.Metadata?.Engine ?? "none";
        var code = outcome.Fault?.Code ?? (outcome.Metadata!.IsCached ? "cached" : "completed");
        _executions.AddOrUpdate((algorithm, engine, code), 1, (_, count) => count + 1);
        if (outcome is { Fault: null, Metadata: { IsCached: false } metadata })
            _seconds.Record(metadata.Duration.TotalSeconds, Label("algorithm", algorithm), Label("engine", engine));
    }

    /// <summary>
    /// Returns the execution counts, with 0 for faults that haven't occurred, so that PromQL's <c>increase()</c> sees
    /// the first fault. Each collection adds the zeros, because Python algorithms can appear at any time.
    /// </summary>
    IEnumerable<Measurement<long>> ObserveExecutions(IEnumerable<string> pythonAlgorithms)
    {
        foreach (var code in FaultCodes)
            _executions.TryAdd(("unknown", "none", code), 0);
        foreach (var code in FaultCodes.Except(RequestFaultCodes))
        {
            foreach (var algorithm in NativeAlgorithms.ByName.Keys)
                _executions.TryAdd((algorithm, "native", code), 0);
            foreach (var algorithm in pythonAlgorithms)
                _executions.TryAdd((algorithm, "python", code), 0);
        }
        return _executions.Select(e => new Measurement<long>(
            e.Value,
            Label("algorithm", e.Key.Algorithm),
            Label("engine", e.Key.Engine),
            Label("outcome", e.Key.Outcome)
        ));
    }

    static IEnumerable<Measurement<long>> ObserveLookups(long hits, long misses, string level) =>
        [
            new(hits, Label("level", level), Label("outcome", "hit")),
            new(misses, Label("level", level), Label("outcome", "miss")),
        ];

    static KeyValuePair<string, object?> Label(string name, string value) => new(name, value);
}
