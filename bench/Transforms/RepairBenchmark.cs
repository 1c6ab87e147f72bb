using System.Diagnostics;
using Pipeline.Benchmarks.Postgres;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Repairs;

namespace Pipeline.Benchmarks.Transforms;

/// <summary>Compares a repair that changes every event with a plain replay of the same store.</summary>
static class RepairBenchmark
{
    const int Events = 300_000;

    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var backlog = await Backlog.OfTeamAsync(servers, Events);
        report.Line($"  input: {backlog.Description}, {backlog.Count:N0} events");
        await using (
            var hosts = await TransformHosts.StartAsync(
                servers,
                backlog.Topic,
                "bench/Transforms/repairs",
                new() { ["Pipeline__Processors__Roles"] = "events-postgres,analysis" }
            )
        )
        {
            await Progress.WaitForAsync(backlog.Count, () => Progress.StoredAsync(hosts.Database.Source));
            await ReplayBenchmark.WaitForTasksAsync(hosts.Database, "rev_1");
            // A store in use has planner statistics, and autovacuum must not start in the middle of a round.
            await hosts.Database.CountAsync("VACUUM ANALYZE");
            var repair = new Repair("add_release", DateTime.UnixEpoch, DateTime.UtcNow, null, 0, 0, null);
            var ratios = new List<double>();
            for (var round = 0; round < (quick ? 3 : 5); round++)
            {
                ReplayRequest[] requests = [new($"repair-{round}") { Repair = repair }, new($"replay-{round}")];
                var rates = new double[2];
                foreach (var side in (int[])[1 - (round % 2), round % 2])
                    rates[side] = await MeasureAsync(report, hosts, requests[side], backlog.Count);
                ratios.Add(rates[0] / rates[1]);
            }
            report.Ratio("repair rate / replay", ratios);
        }
        await servers.DropTopicAsync(backlog.Topic);
    }

    /// <returns>The events per second, from the request until the replay has caught up.</returns>
    static async Task<double> MeasureAsync(Report report, TransformHosts hosts, ReplayRequest request, int events)
    {
        var (database, replays) = (hosts.Database, new ReplayStore(hosts.Database.Source));
        async Task<double> ReadCpuAsync() =>
            StoreCpu.OfProcessTree(hosts.Processor.Id) + await database.CpuSecondsAsync();
        var (cpuBefore, clock, firstSeconds) = (await ReadCpuAsync(), Stopwatch.StartNew(), 0.0);
        var replay = (await replays.RequestAsync(request, default))!;
        while (await replays.ProgressAsync(replay, default) is var progress && progress.Processed < events)
        {
            if (replay.Error is not null || clock.Elapsed > Deadline)
                throw new InvalidOperationException(
                    $"{replay.Name} failed: {replay.Error ?? hosts.Processor.LastLines}"
                );
            if (progress.Processed == 0)
                firstSeconds = clock.Elapsed.TotalSeconds;
            await Task.Delay(100);
            replay = (await replays.FindAsync(replay.Name, default))!;
        }
        var (seconds, cpuUs) = (clock.Elapsed.TotalSeconds, (await ReadCpuAsync() - cpuBefore) * 1e6 / events);
        var rows = await database.CountAsync($"SELECT count(*) FROM {replay.Revision}.events");
        if (rows != events || (replay.Repair?.Changed ?? events) != events)
            throw new InvalidOperationException($"{replay.Name} has stored or changed fewer than {events} events.");
        report.Figure(
            replay.Name,
            events / seconds,
            "events/s",
            $"first rows after {firstSeconds:N1} s, all after {seconds:N1} s, CPU {cpuUs:N0} µs per event"
        );
        await replays.DiscardAsync(replay, default);
        while (await database.CountAsync($"SELECT count(to_regnamespace('{replay.Revision}'))") > 0)
            await Task.Delay(100);
        return events / seconds;
    }
}
