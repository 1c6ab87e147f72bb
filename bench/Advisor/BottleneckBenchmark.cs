using System.Text.Json;
using Npgsql;
using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Operations.TrafficRules;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Benchmarks.Advisor;

/// <summary>
/// Plants one bottleneck at a time, asks the advisor, follows its advice and measures again.
/// <c>PIPELINE_SCENARIOS=cpu,kafka</c> selects some. <c>PIPELINE_WRITE_PAGES=1</c> records the snapshots for the tests.
/// </summary>
sealed class BottleneckBenchmark(Servers servers, Report report, SlowNetwork network, EventTopic backlog)
{
    const int BacklogEvents = 1_500_000;

    AdvisedRun Default => new(servers, backlog.Name);

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        if (servers.Toolbox is null)
        {
            report.Line("  Not measured: Toxiproxy comes from the folder that PIPELINE_TOOLBOX names.");
            return;
        }
        await using var network = new SlowNetwork(servers.Toolbox);
        await using var backlog = await EventTopic.CreateAsync(servers);
        await backlog.PublishAsync(BacklogEvents);
        var selected = Environment.GetEnvironmentVariable("PIPELINE_SCENARIOS")?.Split(',');
        foreach (var (name, run) in new BottleneckBenchmark(servers, report, network, backlog).Scenarios())
            if (selected?.Contains(name) ?? true)
                await run(name);
    }

    Dictionary<string, Func<string, Task>> Scenarios() =>
        new()
        {
            ["healthy_200"] = name => HealthyAsync(name, 200),
            ["healthy_3000"] = name => HealthyAsync(name, 3000),
            ["postgres"] = async kind =>
            {
                var proxy = await network.DelayAsync(new Uri(servers.Postgres), 100);
                await CompareAsync(kind, Default with { PostgresPort = proxy.Port }, Default);
            },
            ["influxdb"] = async kind =>
            {
                var run = Default with { Role = "events-influx" };
                var proxy = await network.DelayAsync(servers.Influx, 1000);
                await CompareAsync(kind, run.With("Pipeline:Influx:Url", $"{proxy}"), run);
            },
            ["cpu"] = kind => CompareAsync(kind, Default with { Meanwhile = UseOneCoreAsync }, Default),
            ["hot_partition"] = HotKeyAsync,
            ["batch_size"] = kind => CompareAsync(kind, Default.With("Pipeline:Processors:BatchEventsMax", "10")),
            ["concurrency"] = kind => CompareAsync(kind, Default.With("Pipeline:Processors:ConcurrentBatchesMax", "1")),
            ["python_workers"] = OnePythonWorkerAsync,
            ["tenant"] = FloodAsync,
            ["kafka"] = SlowKafkaAsync,
        };

    /// <param name="repaired">What following the advice means, unless the advice is a new value for a setting.</param>
    async Task CompareAsync(string kind, AdvisedRun planted, AdvisedRun? repaired = null)
    {
        var before = await DiagnoseAsync(kind, planted);
        var found = before.Advice.Bottleneck;
        var changed = found?.Setting is { } setting ? planted.With(setting, found.Value!) : repaired;
        if (found?.Kind != kind || changed is null)
        {
            report.Line($"    WRONG: expected {kind}{(repaired is null ? " and a setting to change" : "")}");
            return;
        }
        var after = await changed.RunAsync();
        report.Line($"    {before.Rate():N0} per second before the change, {after.Rate():N0} after it");
        report.Ratio($"{kind}, advice followed / planted", after.Rate(), before.Rate(), "> 1");
    }

    async Task<RunResult> DiagnoseAsync(string name, AdvisedRun run)
    {
        var result = await run.RunAsync();
        report.Line($"  {name}: {result.Advice.Summary}");
        if (result.Advice.Bottleneck is { } found)
            foreach (var line in found.Evidence.Append(found.Change))
                report.Line($"    {line}");
        // The name and the reserves would put this machine's host name and folders into the repository.
        if (Environment.GetEnvironmentVariable("PIPELINE_WRITE_PAGES") == "1")
            await File.WriteAllLinesAsync(
                Path.Combine(servers.Repository, "tests", "Fixtures", "snapshots", $"{name}.ndjson"),
                result
                    .Snapshots.TakeLast(run.Snapshots)
                    .Select(s =>
                        JsonSerializer.Serialize(s with { Name = "node-1:4242", Reserves = [] }, Snapshot.Json)
                    )
            );
        return result;
    }

    async Task HealthyAsync(string name, int perSecond)
    {
        await using var topic = await EventTopic.CreateAsync(servers);
        var result = await DiagnoseAsync(
            name,
            new AdvisedRun(servers, topic.Name)
            {
                Meanwhile = (_, _, end) => topic.PublishAsync(int.MaxValue, perSecond, end),
            }
        );
        if (result.Advice.State != "ok")
            report.Line("    WRONG: expected no advice");
    }

    async Task HotKeyAsync(string kind)
    {
        await using var topic = await EventTopic.CreateAsync(servers);
        topic.HasOneKey = true;
        await topic.PublishAsync(BacklogEvents);
        await CompareAsync(kind, Default with { Topic = topic.Name }, Default);
    }

    /// <summary>The tenants' events are interleaved, so the other tenant's rate rises as much as the total.</summary>
    async Task FloodAsync(string kind)
    {
        await using EventTopic first = await EventTopic.CreateAsync(servers),
            second = await EventTopic.CreateAsync(servers);
        await CompareAsync(kind, Flood(first, isDropped: false), Flood(second, isDropped: true));

        AdvisedRun Flood(EventTopic topic, bool isDropped) =>
            new(servers, topic.Name)
            {
                Snapshots = 9,
                Meanwhile = async (_, store, end) =>
                {
                    var drop = new NewTrafficRule(TrafficRuleKind.Drop, "bench", TimeSpan.FromHours(1))
                    {
                        Filter = new(EventTopic.FloodingTenant, null, null, null, null),
                    };
                    if (isDropped)
                        await new TrafficRuleStore(store).AddAsync(drop, end);
                    await topic.PublishAsync(2000, 200, end);
                    topic.IsFlooded = true;
                    await topic.PublishAsync(int.MaxValue, 60_000, end);
                },
            };
    }

    async Task SlowKafkaAsync(string kind)
    {
        var (direct, delayed) = await network.StartKafkaAsync(1000);
        var near = new Servers { Kafka = direct };
        await using var topic = await EventTopic.CreateAsync(near);
        await topic.PublishAsync(BacklogEvents);
        await CompareAsync(
            kind,
            new AdvisedRun(new Servers { Kafka = delayed }, topic.Name) { Snapshots = 8 },
            new AdvisedRun(near, topic.Name)
        );
    }

    /// <summary>Confines the processor and its PostgreSQL backends, as on a machine with one core.</summary>
    static async Task UseOneCoreAsync(HostProcess host, NpgsqlDataSource store, CancellationToken end)
    {
        HostProcess.KeepOn(host.Id, 0);
        await using var backends = store.CreateCommand(
            "SELECT array_agg(pid) FROM pg_stat_activity WHERE datname = current_database() AND backend_type = 'client backend'"
        );
        for (; !end.IsCancellationRequested; await Task.Delay(1000, CancellationToken.None))
            foreach (var pid in (int[])(await backends.ExecuteScalarAsync(CancellationToken.None))!)
                HostProcess.KeepOn(pid, 0);
    }

    async Task OnePythonWorkerAsync(string kind)
    {
        var folder = Directory.CreateTempSubdirectory("pipeline-bench-python-").FullName;
        await File.WriteAllTextAsync(
            Path.Combine(folder, "bench.py"),
            "def spin(data, params):\n    return {'n': sum(i * i for i in range(500_000))}\n"
        );
        await CompareAsync(
            kind,
            (Default with { Role = "engine", Meanwhile = (host, _, end) => AnalyzeAsync(host, end) })
                .With("Pipeline:Analysis:PythonFolder", Path.Combine(servers.Repository, "python"))
                .With("Pipeline:Analysis:PythonAlgorithms", folder)
                .With("Pipeline:Analysis:PythonWorkersMax", "1")
        );
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>Four clients send requests that differ, so that the cache can't serve them.</summary>
    static async Task AnalyzeAsync(HostProcess host, CancellationToken end)
    {
        using var http = new HttpClient { BaseAddress = await host.ListeningAsync() };
        var sent = 0;
        await Task.WhenAll(SendAsync(), SendAsync(), SendAsync(), SendAsync());

        async Task SendAsync()
        {
            while (!end.IsCancellationRequested)
            {
                var request = new
                {
                    algorithm = "spin",
                    input = new { values = (int[])[Interlocked.Increment(ref sent)] },
                };
                using var response = await http.PostAsJsonAsync("api/v1/analyze", request, CancellationToken.None);
                if (!response.IsSuccessStatusCode)
                    await Task.Delay(500, CancellationToken.None);
            }
        }
    }
}
