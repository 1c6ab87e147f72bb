using Pipeline.Benchmarks;
using Pipeline.Benchmarks.Advisor;
using Pipeline.Benchmarks.Postgres;

// ./dev bench [ingest] [overload] [events-postgres] [events-influx] [after-kills] [failure-cost] [instrumentation]
// [replay] [hand-over] [retry-load] [queries] [python] [python-in-host] [algorithms] [algorithm-page] [analysis]
// [analysis-requests] [analysis-transport] [event-cost] [bottlenecks] [auto-tuning] [snapshot-cost]
// [events-postgres-growth] [--quick] [--against FILE] [--save FILE] [--before FOLDER]
if (args is ["embedded-python", var mode])
    return EmbeddedPython.Run(mode);
var options = args.Where(a => a.StartsWith("--", StringComparison.Ordinal)).ToHashSet();
string? After(string option) =>
    Array.IndexOf(args, option) is >= 0 and var at && at + 1 < args.Length ? args[at + 1] : null;
var files = new[] { After("--against"), After("--save"), After("--before") };
var names = args.Where(a => !a.StartsWith("--", StringComparison.Ordinal) && !files.Contains(a)).ToList();
var known = new Dictionary<string, Func<Servers, Report, bool, Task>>
{
    ["ingest"] = IngestBenchmark.RunAsync,
    ["overload"] = OverloadBenchmark.RunAsync,
    ["events-postgres"] = PostgresBenchmark.RunAsync,
    ["events-postgres-growth"] = PostgresBenchmark.GrowthAsync,
    ["events-influx"] = InfluxBenchmark.RunAsync,
    ["event-cost"] = EventCostBenchmark.RunAsync,
    ["after-kills"] = AfterKillsBenchmark.RunAsync,
    ["failure-cost"] = FailureCostBenchmark.RunAsync,
    ["instrumentation"] = InstrumentationBenchmark.RunAsync,
    ["replay"] = ReplayBenchmark.RunAsync,
    ["hand-over"] = HandOverBenchmark.RunAsync,
    ["retry-load"] = RetryLoadBenchmark.RunAsync,
    ["queries"] = QueriesBenchmark.RunAsync,
    ["python"] = PythonBenchmark.RunAsync,
    ["python-in-host"] = PythonInHostBenchmark.RunAsync,
    ["algorithms"] = AlgorithmsBenchmark.RunAsync,
    ["algorithm-page"] = AlgorithmsBenchmark.WritePageAsync,
    ["analysis"] = AnalysisBenchmark.RunAsync,
    ["analysis-requests"] = AnalysisRequestsBenchmark.RunAsync,
    ["analysis-transport"] = AnalysisTransportBenchmark.RunAsync,
    ["bottlenecks"] = BottleneckBenchmark.RunAsync,
    ["auto-tuning"] = TuningBenchmark.RunAsync,
    ["snapshot-cost"] = SnapshotCostBenchmark.RunAsync,
};
if (names.Except(known.Keys).Any())
{
    Console.Error.WriteLine(
        $"unknown benchmark {string.Join(", ", names.Except(known.Keys))}; valid names: {string.Join(", ", known.Keys)}"
    );
    return 2;
}
var servers = new Servers { Before = After("--before") };
var report = new Report();
foreach (var name in names.Count > 0 ? names : [.. known.Keys])
{
    report.Line($"== {name} ({Environment.ProcessorCount} cores, {DateTimeOffset.UtcNow:yyyy-MM-dd})");
    await known[name](servers, report, options.Contains("--quick"));
}
if (After("--save") is { } save)
    report.Save(save);
if (After("--against") is { } against)
    report.Against(against);
return 0;
