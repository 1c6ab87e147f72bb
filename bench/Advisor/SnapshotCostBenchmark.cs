using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Operations.Advisor.Snapshots;

namespace Pipeline.Benchmarks.Advisor;

/// <summary>
/// The two costs of snapshots: taking and storing one, and listening to the metrics of each event. Both are smaller
/// than the noise between two runs under load, so each is measured alone.
/// </summary>
static class SnapshotCostBenchmark
{
    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        await using var topic = await EventTopic.CreateAsync(servers);
        var seconds = quick ? 30 : 120;
        var (with, without) = (IdleCpuAsync(true), IdleCpuAsync(false));
        var perSnapshot = (await with - await without) / seconds;
        report.Figure("one snapshot, in the processor", perSnapshot * 1e3, "ms of CPU");
        report.Ratio("a snapshot a minute, in % of one core", 100 * perSnapshot, 60, "< 1");
        report.Figure("listening to the metrics", ListeningNs(), "ns per event");

        // Two idle processors run side by side. One takes a snapshot every second.
        async Task<double> IdleCpuAsync(bool takesSnapshots)
        {
            var database = await servers.NewDatabaseAsync();
            await using var host = HostProcess.Ours(
                servers,
                "Processors",
                new()
                {
                    ["Pipeline__Kafka__EventTopics__0__Name"] = topic.Name,
                    ["Pipeline__Kafka__GroupPrefix"] = $"{Guid.NewGuid():N}.",
                    ["Pipeline__Postgres__ConnectionString"] = database,
                    ["Pipeline__Processors__Roles"] = "events-postgres",
                    ["Pipeline__Advisor__Snapshots"] = $"{takesSnapshots}",
                    ["Pipeline__Advisor__SnapshotInterval"] = "1s",
                }
            );
            await Task.Delay(TimeSpan.FromSeconds(15));
            var before = host.Cpu;
            await Task.Delay(TimeSpan.FromSeconds(seconds));
            var used = (host.Cpu - before).TotalSeconds;
            await host.DisposeAsync();
            await servers.DropDatabaseAsync(database);
            return used;
        }
    }

    /// <summary>One histogram is recorded for each event. The other metrics are recorded once per batch.</summary>
    static double ListeningNs()
    {
        const int Events = 20_000_000;
        using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var meters = services.GetRequiredService<IMeterFactory>();
        using var sampler = new MetricSampler(meters, new Dictionary<string, string[]> { ["delay"] = [] });
        var delay = meters.Create("bench").CreateHistogram<double>("delay");
        var clock = Stopwatch.StartNew();
        for (var i = 0; i < Events; i++)
            delay.Record(0.1, new KeyValuePair<string, object?>("road", "events-postgres"));
        return clock.Elapsed.TotalNanoseconds / Events;
    }
}
