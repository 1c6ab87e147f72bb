using System.Diagnostics;
using System.Text.Json;
using Pipeline.Analysis.Labels;
using Pipeline.Analysis.Labels.Scores;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Benchmarks.Labels;

/// <summary>Dawid-Skene on a million labels, compared with NumPy and SciPy: the fit alone, and a whole request.</summary>
static class LabelsBenchmark
{
    static readonly HttpClient Http = new();

    sealed record Run(double FitSeconds, double RequestSeconds, JsonElement Result);

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var (database, file) = (await servers.NewDatabaseAsync(), Path.GetTempFileName());
        try
        {
            foreach (var classes in (int[])[2, 5, 20, 100])
            {
                await using var engine = StartEngine(servers, database);
                var url = new Uri(await engine.ListeningAsync(), "api/v1/analyze");
                var request = GeneratedLabels
                    .Of(new Random(1), 1_000_000, 1000, classes, (3, 7))
                    .Request("dawid_skene");
                await File.WriteAllBytesAsync(file, request);
                var first = await RunEngineAsync(url, request);
                report.Line(
                    $"{classes} classes, {first.Result.GetProperty("model")}, {first.Result.GetProperty("rounds")} rounds"
                );
                report.Figure("first request", first.RequestSeconds * 1000, "ms", $"{request.Length >> 20} MiB");
                report.Figure("peak memory of the engine", engine.PeakResidentMiB, "MiB");
                if (first.Result.GetProperty("model").ValueEquals("one_coin"))
                    continue;
                await CompareAsync(report, $"{classes} classes", quick ? 3 : 7, name =>
                    name == "engine" ? RunEngineAsync(url, request) : RunPythonAsync(servers, file, name)
                );
                report.Figure("peak memory after all requests", engine.PeakResidentMiB, "MiB");
            }
        }
        finally
        {
            File.Delete(file);
            await servers.DropDatabaseAsync(database);
        }
    }

    static HostProcess StartEngine(Servers servers, string database) =>
        HostProcess.Ours(
            servers,
            "Processors",
            new()
            {
                ["Pipeline__Postgres__ConnectionString"] = database,
                ["Pipeline__Processors__Roles"] = "engine",
                ["Pipeline__Analysis__Python"] = "off",
                ["Pipeline__Analysis__CacheBytesMax"] = "0",
            }
        );

    static async Task CompareAsync(Report report, string title, int pairs, Func<string, Task<Run>> run)
    {
        string[] order = ["numpy", "engine", "scipy"];
        var runs = order.ToDictionary(name => name, _ => new List<Run>());
        for (var i = 0; i < pairs; i++, Array.Reverse(order))
            foreach (var name in order)
                runs[name].Add(await run(name));
        var ours = runs["engine"];
        report.Figure("fit", Report.Median(ours.ConvertAll(r => r.FitSeconds)) * 1000, "ms");
        report.Figure("request", Report.Median(ours.ConvertAll(r => r.RequestSeconds)) * 1000, "ms");
        foreach (var (name, theirs) in runs.Where(entry => entry.Value != ours))
        {
            report.Ratio($"{title}, fit, {name} / ours", [.. theirs.Zip(ours, (a, b) => a.FitSeconds / b.FitSeconds)]);
            report.Ratio(
                $"{title}, request, {name} / ours",
                [.. theirs.Zip(ours, (a, b) => a.RequestSeconds / b.RequestSeconds)]
            );
            var different = Consensus(theirs[0]).Except(Consensus(ours[0])).Count();
            report.Line(
                $"  {name}: {theirs[0].Result.GetProperty("rounds")} rounds, {different} tasks with another label"
            );
        }
    }

    static IEnumerable<(string, string?)> Consensus(Run run) =>
        run.Result.GetProperty("consensus").EnumerateObject().Select(task => (task.Name, task.Value.GetString()));

    static async Task<Run> RunEngineAsync(Uri url, byte[] request)
    {
        var clock = Stopwatch.StartNew();
        using var response = await Http.PostAsync(url, new ByteArrayContent(request));
        var requestSeconds = clock.Elapsed.TotalSeconds;
        var body = JsonElement.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync());
        AnalysisRequestReader.Read(request, out var parsed);
        GC.Collect();
        clock.Restart();
        var labels = LabelSet.FromInput((LabelsInput)parsed!.Input!, asRegions: false);
        DawidSkene.Fit(labels.Votes, DawidSkene.RoundsDefault, CancellationToken.None);
        return new(clock.Elapsed.TotalSeconds, requestSeconds, body.GetProperty("result"));
    }

    static async Task<Run> RunPythonAsync(Servers servers, string file, string library)
    {
        var script = Path.Combine(servers.Repository, "bench", "Labels", "dawid_skene.py");
        using var python = Process.Start(
            new ProcessStartInfo("/usr/bin/python3", [script, file, library]) { RedirectStandardOutput = true }
        )!;
        var output = JsonElement.Parse(await python.StandardOutput.ReadToEndAsync());
        await python.WaitForExitAsync();
        return new(
            output.GetProperty("fit_s").GetDouble(),
            output.GetProperty("request_s").GetDouble(),
            output.GetProperty("result")
        );
    }
}
