using Pipeline.Benchmarks.Jobs;

namespace Pipeline.Benchmarks;

/// <summary>Compares the rate and latency of small jobs with Celery's, and with an earlier build's.</summary>
static class AnalysisRequestsBenchmark
{
    /// <summary>The load under which latency is measured. It is well below Celery's capacity.</summary>
    const int JobsPerSecond = 100;

    sealed record Case(string Name, IJobSystem? System, string Algorithm);

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        await using var ours = await PipelineJobs.StartAsync(servers, servers.Repository);
        await using var before = servers.Before is null ? null : await PipelineJobs.StartAsync(servers, servers.Before);
        await using var celery = await CeleryJobs.IsInstalledAsync()
            ? new CeleryJobs(servers, await servers.NewDatabaseAsync())
            : null;
        if (celery is null)
            report.Line("  To compare with Celery, install python3-celery, python3-psycopg2 and python3-sqlalchemy.");
        List<Case> cases =
        [
            new("native before", before, "mean"),
            new("native", ours, "mean"),
            new("Celery", celery, "python_mean"),
            new("Python", ours, "python_mean"),
            new("Python before", before, "python_mean"),
        ];
        cases.RemoveAll(c => c.System is null);
        var (rounds, count) = quick ? (3, 3 * JobsPerSecond) : (7, 6 * JobsPerSecond);
        await CompareAsync(report, cases, rounds, ["jobs/s"], async c =>
            [await c.System!.MeasureRateAsync(c.Algorithm)]
        );
        await CompareAsync(report, cases, rounds, ["p50 ms", "p99 ms"], async c =>
        {
            var ms = await c.System!.MeasureLatenciesAsync(c.Algorithm, count, JobsPerSecond);
            Array.Sort(ms);
            return [ms[count / 2], ms[count * 99 / 100]];
        });
    }

    /// <summary>Measures the cases in alternating order, after one round of warm-up.</summary>
    static async Task CompareAsync(
        Report report,
        List<Case> cases,
        int rounds,
        string[] units,
        Func<Case, Task<double[]>> measure
    )
    {
        var samples = cases.ToDictionary(c => c.Name, _ => new List<double[]>());
        for (var round = 0; round <= rounds; round++, cases.Reverse())
            foreach (var next in cases)
                samples[next.Name].Add(await measure(next));
        foreach (var (i, unit) in units.Index())
        {
            var values = samples.ToDictionary(s => s.Key, s => s.Value[1..].ConvertAll(sample => sample[i]));
            foreach (var (name, all) in values)
                report.Figure(
                    name,
                    Report.Median(all),
                    unit,
                    $"rounds: {string.Join(' ', all.Select(v => $"{v:F1}"))}"
                );
            foreach (var name in (string[])["native", "Python"])
            foreach (var other in new[] { "Celery", $"{name} before" }.Where(values.ContainsKey))
                report.Ratio($"{name} {unit} / {other}", [.. values[name].Zip(values[other], (a, b) => a / b)]);
        }
    }
}
