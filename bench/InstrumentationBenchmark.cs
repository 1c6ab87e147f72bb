using System.Globalization;

namespace Pipeline.Benchmarks;

/// <summary>
/// What metrics and traces cost Ingest and events-postgres: CPU seconds a million events of hosts that do the same at the
/// same time, so that what else the machine does meets all of them.
/// </summary>
static class InstrumentationBenchmark
{
    /// <summary>As long as the runtime still compiles the hosts' code.</summary>
    const int TurnsBefore = 8;

    const int Turns = 12;

    /// <summary>A host that is observed in one way.</summary>
    sealed record Kind(string Name, IEnumerable<(string, string)> Settings, bool IsTraced);

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var trace = new Trace(servers.Repository);
        await using var otlp = await OtlpEnd.StartAsync();
        Kind[] kinds =
        [
            new("nothing listens", [("OTEL_SDK_DISABLED", "true")], IsTraced: false),
            new("/metrics", [], IsTraced: false),
            new("/metrics and OTLP", otlp.Settings, IsTraced: true),
        ];
        // Two processes of one build differ by themselves.
        var processes = quick ? 1 : 2;
        report.Line($"  input: {trace.Description}; {processes} processes of each kind, {Turns} turns of each");
        await MeasureAsync("ingest", report, processes, kinds, kind =>
            ObservedIngest.StartAsync(servers, trace, kind.Settings)
        );
        await MeasureAsync("events-postgres", report, processes, kinds, kind =>
            ObservedConsumer.StartAsync(servers, trace, kind.Settings, kind.IsTraced)
        );
        report.Line($"  {otlp.Requests} requests came by OTLP");
    }

    static async Task MeasureAsync(
        string name,
        Report report,
        int processes,
        Kind[] kinds,
        Func<Kind, Task<IObservedHost>> start
    )
    {
        var turns = new List<double[]>();
        for (var process = 0; process < processes; process++)
        {
            var hosts = new List<IObservedHost>();
            try
            {
                foreach (var kind in kinds)
                    hosts.Add(await start(kind));
                for (var turn = -TurnsBefore; turn < Turns; turn++)
                {
                    var seconds = await Task.WhenAll(hosts.Select(CpuAsync));
                    if (turn >= 0)
                        turns.Add(seconds);
                }
            }
            finally
            {
                foreach (var host in hosts)
                    await host.DisposeAsync();
            }
        }
        for (var i = 0; i < kinds.Length; i++)
        {
            report.Figure($"{name}, {kinds[i].Name}", turns.Average(t => t[i]), "s of CPU a million events");
            if (i > 0)
                Compare($"{name}: CPU with {kinds[i].Name}", report, [.. turns.Select(t => t[i] / t[0])]);
        }
    }

    static void Compare(string name, Report report, List<double> ratios)
    {
        var (mean, half) = Report.Interval(ratios);
        report.Ratio(name, mean, 1, "≤ 1.03");
        report.Line(
            string.Create(
                CultureInfo.InvariantCulture,
                $"    95 % interval {mean - half:N3} to {mean + half:N3}, {ratios.Count} pairs"
            )
        );
    }

    /// <summary>CPU seconds a million events.</summary>
    static async Task<double> CpuAsync(IObservedHost host)
    {
        var before = host.Process.Cpu;
        var events = await host.WorkAsync();
        return (host.Process.Cpu - before).TotalSeconds * 1e6 / events;
    }
}
