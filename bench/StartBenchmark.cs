using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Text;

namespace Pipeline.Benchmarks;

/// <summary>
/// Restarts <c>pipeline all</c> with all four servers, and measures the time until both hosts are ready. It starts the
/// build's output, which has the same code as the .NET tool and a plain <c>dotnet publish</c>. It also starts the
/// release archive, if each clone has one in <c>artifacts</c>.
/// </summary>
static class StartBenchmark
{
    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1),
        PollInterval = TimeSpan.FromMilliseconds(25);

    /// <summary>The times of one start, in milliseconds.</summary>
    /// <param name="FirstRequests">Until a batch and a query have succeeded too, which shows any deferred work.</param>
    sealed record Times(double Ready, double Cpu, double FirstRequests);

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        if (!servers.InfluxV2)
        {
            report.Line("  not run: needs InfluxDB 2");
            return;
        }
        string[] clones = servers.Before is { } before ? [servers.Repository, before] : [servers.Repository];
        var rounds = quick ? 3 : 5;
        await CompareAsync(servers, report, "tool", [.. clones.Select(Installation.BuiltProgram)], rounds);
        var archives = clones.Select(FindArchive).OfType<string>().ToList();
        if (archives.Count < clones.Length)
        {
            report.Line("  To measure the archive too, run ./dev release --only archive in each clone.");
            return;
        }
        var folder = Directory.CreateTempSubdirectory("pipeline-start-");
        try
        {
            await CompareAsync(
                servers,
                report,
                "archive",
                [.. archives.Select((a, i) => Unpack(a, folder.CreateSubdirectory($"{i}")))],
                rounds
            );
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    static string? FindArchive(string clone) =>
        Directory.Exists($"{clone}/artifacts")
            ? Directory.GetFiles($"{clone}/artifacts", "pipeline-*.tar.gz").FirstOrDefault()
            : null;

    /// <returns>The path of the program.</returns>
    static string Unpack(string archive, DirectoryInfo folder)
    {
        using var tar = new GZipStream(File.OpenRead(archive), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(tar, folder.FullName, overwriteFiles: false);
        return $"{folder.GetDirectories().Single().FullName}/app/pipeline";
    }

    static async Task CompareAsync(Servers servers, Report report, string kind, string[] programs, int rounds)
    {
        var batch = new Trace(servers.Repository).Batches(100, seed: 1).First();
        await using var current = await Installation.CreateAsync(servers, "start");
        await using var earlier = programs.Length > 1 ? await Installation.CreateAsync(servers, "start") : null;
        List<Times>[] times =
        [
            [],
            [],
        ];
        // Round 0 creates the schema and the queues, and isn't counted.
        for (var round = 0; round <= rounds; round++)
        {
            for (var i = 0; i < programs.Length; i++)
            {
                var build = (round + i) % programs.Length;
                var start = await MeasureAsync(programs[build], build == 0 ? current : earlier!, batch);
                report.Line(
                    $"  {kind} {(build == 0 ? "now" : "before")}, round {round}: ready {start.Ready:N0} ms, CPU {start.Cpu:N0} ms"
                );
                if (round > 0)
                    times[build].Add(start);
            }
        }
        Summarize("ready", t => t.Ready);
        Summarize("CPU time", t => t.Cpu);
        Summarize("first requests", t => t.FirstRequests);

        void Summarize(string name, Func<Times, double> select)
        {
            report.Figure($"{kind}, {name}", Report.Median([.. times[0].Select(select)]), "ms");
            if (earlier is null)
                return;
            report.Figure($"{kind}, {name}, before", Report.Median([.. times[1].Select(select)]), "ms");
            report.Ratio(
                $"start of {kind}, {name} / before",
                [.. times[0].Zip(times[1], (now, old) => select(now) / select(old))]
            );
        }
    }

    static async Task<Times> MeasureAsync(string program, Installation installation, string batch)
    {
        var (ingest, processors) = (installation.IngestUrl, installation.ProcessorsUrl);
        using var http = new HttpClient { Timeout = Deadline };
        var clock = Stopwatch.StartNew();
        await using var host = installation.Start(program);
        await Task.WhenAll(WaitForAsync($"{ingest}/health/ready"), WaitForAsync($"{processors}/health/ready"));
        var (ready, cpu) = (clock.Elapsed, host.Cpu);
        using var response = await http.PostAsync(
            $"{ingest}/api/v1/events/batch",
            new StringContent(batch, Encoding.UTF8, "application/json")
        );
        response.EnsureSuccessStatusCode();
        await WaitForAsync($"{ingest}/api/v1/stats/projects");
        var times = new Times(ready.TotalMilliseconds, cpu.TotalMilliseconds, clock.Elapsed.TotalMilliseconds);
        // Stop gracefully, so that the next start doesn't recover from a crash.
        using var process = Process.GetProcessById(host.Id);
        using var signal = Process.Start("kill", [$"{host.Id}"]);
        await process.WaitForExitAsync().WaitAsync(Deadline);
        return times;

        async Task WaitForAsync(string url)
        {
            while (true)
            {
                try
                {
                    await http.GetStringAsync(url);
                    return;
                }
                catch (HttpRequestException e)
                {
                    if (clock.Elapsed > Deadline)
                        throw new TimeoutException($"{url} still fails:\n{host.LastLines}", e);
                    await Task.Delay(PollInterval);
                }
            }
        }
    }
}
