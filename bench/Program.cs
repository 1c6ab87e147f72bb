using Pipeline.Benchmarks;
using Pipeline.Benchmarks.Advisor;
using Pipeline.Benchmarks.EventQueries;
using Pipeline.Benchmarks.Labels;
using Pipeline.Benchmarks.Latency;
using Pipeline.Benchmarks.Postgres;
using Pipeline.Benchmarks.Transforms;

string? After(string option) =>
    Array.IndexOf(args, option) is >= 0 and var at && at + 1 < args.Length ? args[at + 1] : null;
string[] options = ["--quick", "--against", "--save", "--before"];
var files = new[] { After("--against"), After("--save"), After("--before") };
var names = args.Where(a => !options.Contains(a) && !files.Contains(a)).ToList();
var report = new Report();
var servers = new Lazy<Servers>(() => new Servers { Before = After("--before") });
Func<Task> WithServers(Func<Servers, Report, bool, Task> run) =>
    () => run(servers.Value, report, args.Contains("--quick"));
var known = new Dictionary<string, Func<Task>>
{
    ["ingest"] = WithServers(IngestBenchmark.RunAsync),
    ["flush"] = WithServers(FlushBenchmark.RunAsync),
    ["latency"] = WithServers(LatencyBenchmark.RunAsync),
    ["live-cost"] = WithServers(LiveCostBenchmark.RunAsync),
    ["distant-postgres"] = WithServers(LiveCostBenchmark.RunDistantAsync),
    ["idle"] = WithServers(IdleBenchmark.RunAsync),
    ["start"] = WithServers(StartBenchmark.RunAsync),
    ["overload"] = WithServers(OverloadBenchmark.RunAsync),
    ["events-postgres"] = WithServers(PostgresBenchmark.RunAsync),
    ["events-postgres-growth"] = WithServers(PostgresBenchmark.GrowthAsync),
    ["time-to-answers"] = WithServers(AnswersBenchmark.RunAsync),
    ["event-queries"] = WithServers(EventQueriesBenchmark.RunAsync),
    ["event-backlogs"] = WithServers(EventQueriesBenchmark.RunBacklogsAsync),
    ["mirror"] = WithServers(MirrorBenchmark.RunAsync),
    ["events-influx"] = WithServers(InfluxBenchmark.RunAsync),
    ["event-cost"] = WithServers(EventCostBenchmark.RunAsync),
    ["instrumentation"] = WithServers(InstrumentationBenchmark.RunAsync),
    ["replay"] = WithServers(ReplayBenchmark.RunAsync),
    ["mapping"] = WithServers(MappingBenchmark.RunAsync),
    ["repair"] = WithServers(RepairBenchmark.RunAsync),
    ["undo"] = WithServers(UndoBenchmark.RunAsync),
    ["close-month"] = WithServers(ClosingBenchmark.RunAsync),
    ["hand-over"] = WithServers(HandOverBenchmark.RunAsync),
    ["retry-load"] = WithServers(RetryLoadBenchmark.RunAsync),
    ["queries"] = WithServers(QueriesBenchmark.RunAsync),
    ["python"] = WithServers(PythonBenchmark.RunAsync),
    ["algorithms"] = WithServers(AlgorithmsBenchmark.RunAsync),
    ["algorithm-page"] = WithServers(AlgorithmsBenchmark.WritePageAsync),
    ["analysis"] = WithServers(AnalysisBenchmark.RunAsync),
    ["analysis-requests"] = WithServers(AnalysisRequestsBenchmark.RunAsync),
    ["analysis-transport"] = WithServers(AnalysisTransportBenchmark.RunAsync),
    ["labels"] = WithServers(LabelsBenchmark.RunAsync),
    ["label-import"] = WithServers(LabelImportBenchmark.RunAsync),
    ["efficiency"] = WithServers(EfficiencyBenchmark.RunAsync),
    ["bottlenecks"] = WithServers(BottleneckBenchmark.RunAsync),
    ["auto-tuning"] = WithServers(TuningBenchmark.RunAsync),
    ["forecast-accuracy"] = () => ForecastBenchmark.RunAsync(report),
};
var removed = new Dictionary<string, string>
{
    ["after-kills"] = "src/Processors/README.md",
    ["failure-cost"] = "src/Processors/README.md",
    ["python-in-host"] = "python/README.md",
    ["snapshot-cost"] = "docs/internals/architecture.md",
};
var usage = Usage.Read(known.Keys);
if (args.Any(a => a is "--help" or "-h"))
{
    Console.Write(usage);
    return 0;
}
if (names.Find(n => !known.ContainsKey(n) && !removed.ContainsKey(n)) is { } unknown)
{
    Console.Error.Write($"Unknown benchmark or option: {unknown}\n\n{usage}");
    return 2;
}
foreach (var name in names.Count > 0 ? names : [.. known.Keys])
{
    if (removed.TryGetValue(name, out var page))
    {
        report.Line($"The benchmark {name} was removed because its experiment is settled. See {page}.");
        continue;
    }
    report.Line($"== {name} ({Environment.ProcessorCount} cores, {DateTimeOffset.UtcNow:yyyy-MM-dd})");
    await known[name]();
}
if (After("--save") is { } save)
    report.Save(save);
if (After("--against") is { } against)
    report.Against(against);
return 0;
