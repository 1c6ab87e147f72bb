using System.Diagnostics;

namespace Pipeline.Benchmarks.Postgres;

/// <summary>From Kafka to PostgreSQL: this build, the one given by <c>--before</c>, and the peers, in turns.</summary>
static class PostgresBenchmark
{
    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        foreach (var isTrace in (bool[])[true, false])
        {
            var backlog = isTrace
                ? await Backlog.OfTraceAsync(servers, quick ? 200_000 : 1_000_000)
                : await Backlog.OfTeamAsync(servers, quick ? 200_000 : 500_000);
            report.Line($"  input: {backlog.Description}, {backlog.Count:N0} events");
            await CompareAsync(servers, report, backlog, rounds: quick ? 3 : 5);
            await servers.DropTopicAsync(backlog.Topic);
        }
    }

    /// <summary>Whether the rate holds while the tables and their indexes outgrow PostgreSQL's buffers.</summary>
    public static async Task GrowthAsync(Servers servers, Report report, bool quick)
    {
        var step = quick ? 200_000 : 2_000_000;
        var backlog = await Backlog.OfLargeTeamAsync(servers, days: 210, (10 * step) + (step / 2));
        report.Line($"  input: {backlog.Description}");
        var (clock, rates) = (Stopwatch.StartNew(), new List<double>());
        (long Stored, TimeSpan At)? last = null;
        // Each rate is that of the step around a multiple of the step.
        var run = await ProcessorRun.MeasureAsync(servers, backlog, stored =>
        {
            if (stored < (step / 2) + (last is null ? 0 : step * (rates.Count + 1)))
                return;
            if (last is var (before, at))
            {
                rates.Add((stored - before) / (clock.Elapsed - at).TotalSeconds);
                report.Figure($"at {step * rates.Count:N0} stored events", rates[^1], "events/s");
            }
            last = (stored, clock.Elapsed);
        });
        report.Line($"  in all: {run}");
        report.Ratio("last rate / first rate", rates[^1], rates[0], "≥ 0.85");
        await servers.DropTopicAsync(backlog.Topic);
    }

    static async Task CompareAsync(Servers servers, Report report, Backlog backlog, int rounds)
    {
        Servers[] builds = servers.Before is { } before ? [servers, new Servers { Repository = before }] : [servers];
        var ratios = new List<(string Name, double Value)>();
        for (var round = 0; round < rounds; round++)
        {
            var runs = new ProcessorRun[builds.Length];
            for (var turn = 0; turn < builds.Length; turn++)
            {
                var build = (round + turn) % builds.Length;
                runs[build] = await ProcessorRun.MeasureAsync(builds[build], backlog);
                report.Line($"  {(build == 0 ? "now" : "before"), -17} {runs[build]}");
            }
            if (runs is [var now, var earlier])
                ratios.AddRange(
                    ("rate / before", now.Rate / earlier.Rate),
                    ("CPU / before", now.CpuUs / earlier.CpuUs)
                );
            foreach (var peer in servers.Toolbox is null ? [] : PostgresPeer.All)
            {
                var rate = await peer.MeasureAsync(servers, backlog);
                report.Line($"  {peer.Name, -17} {rate:N0} events/s");
                ratios.Add(($"rate / {peer.Name}", runs[0].Rate / rate));
            }
        }
        foreach (var ratio in ratios.GroupBy(r => r.Name, r => r.Value))
            report.Ratio($"{backlog.Name}: {ratio.Key}", [.. ratio]);
    }
}
