using System.Diagnostics;

namespace Pipeline.Benchmarks.Transforms;

/// <summary>Maps a topic from Kafka to Kafka, with Pipeline and with Redpanda Connect.</summary>
static class MappingBenchmark
{
    const int BacklogRecords = 1_000_000,
        WarmUpRecords = 100_000,
        LiveRate = 100;

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        if (servers.Toolbox is null)
        {
            report.Line("  skipped: PIPELINE_TOOLBOX must name a folder with Redpanda Connect");
            return;
        }
        await CompareBacklogsAsync(servers, report, rounds: quick ? 3 : 5);
        await CompareLiveCpuAsync(servers, report, TimeSpan.FromSeconds(quick ? 10 : 20));
    }

    static async Task CompareBacklogsAsync(Servers servers, Report report, int rounds)
    {
        await using var records = await BackendRecords.CreateAsync(servers);
        records.Publish(BacklogRecords);
        report.Line($"  input: {records.Count:N0} records of {records.MeanBytes:N0} B");
        Func<Servers, string, Task<Mapper>>[] starts = [Mapper.StartAsync, Mapper.StartPeerAsync];
        var (rateRatios, cpuRatios) = (new List<double>(), new List<double>());
        for (var round = 0; round < rounds; round++)
        {
            var runs = new (double Rate, double CpuUs)[2];
            foreach (var side in (int[])[round % 2, 1 - (round % 2)])
            {
                await using var mapper = await starts[side](servers, records.Topic);
                runs[side] = await mapper.MeasureAsync(records.Count);
                records.Verify(mapper.EventsTopic);
                report.Figure(mapper.Name, runs[side].Rate, "records/s", $"CPU {runs[side].CpuUs:N1} µs per record");
            }
            rateRatios.Add(runs[0].Rate / runs[1].Rate);
            cpuRatios.Add(runs[0].CpuUs / runs[1].CpuUs);
        }
        report.Ratio("mapping rate / Redpanda Connect", rateRatios);
        report.Ratio("mapping CPU / Redpanda Connect", cpuRatios);
    }

    /// <summary>Both map the same records at the same time, because the machine is far from busy.</summary>
    static async Task CompareLiveCpuAsync(Servers servers, Report report, TimeSpan window)
    {
        await using var records = await BackendRecords.CreateAsync(servers);
        records.Publish(WarmUpRecords);
        await using Mapper ours = await Mapper.StartAsync(servers, records.Topic),
            peer = await Mapper.StartPeerAsync(servers, records.Topic);
        Mapper[] mappers = [ours, peer];
        Task CatchUpAsync() => Task.WhenAll(mappers.Select(mapper => mapper.WaitForAsync(records.Count)));
        Task<double[]> ReadCpuAsync() => Task.WhenAll(mappers.Select(mapper => mapper.CpuSecondsAsync()));
        async Task MeasureAsync(string load, Func<Task> run)
        {
            var (clock, before) = (Stopwatch.StartNew(), await ReadCpuAsync());
            await run();
            foreach (var (mapper, from, to) in mappers.Zip(before, await ReadCpuAsync()))
                report.Figure($"{mapper.Name}, {load}", 100 * (to - from) / clock.Elapsed.TotalSeconds, "% of a core");
        }

        await CatchUpAsync();
        await records.PublishAsync(LiveRate, window);
        await MeasureAsync($"{LiveRate} records/s", () => records.PublishAsync(LiveRate, window));
        await CatchUpAsync();
        // Pipeline's consumers poll less often after five quiet seconds.
        await Task.Delay(TimeSpan.FromSeconds(6));
        await MeasureAsync("idle", () => Task.Delay(window));
    }
}
