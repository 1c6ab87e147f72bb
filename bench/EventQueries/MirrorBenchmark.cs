using System.Diagnostics;
using System.Text.Json;
using Pipeline.Benchmarks.Postgres;

namespace Pipeline.Benchmarks.EventQueries;

/// <summary>Times <c>pipeline mirror</c> as a whole process, against the pages of <c>stats/events/rows</c> of <c>--before</c>.</summary>
static class MirrorBenchmark
{
    static readonly HttpClient Http = new() { Timeout = TimeSpan.FromMinutes(10) };

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var earlier = new Servers { Repository = servers.Before ?? servers.Repository };
        var backlog = await EventSet.Wide.PublishAsync(servers, EventSet.Wide.Generate(quick ? 400_000 : 4_000_000));
        await using BenchDatabase database = await StoreAsync(servers, backlog, report),
            earlierDatabase = await StoreAsync(earlier, backlog, report);
        // The runtime limits its heap as in a container with 512 MiB.
        Dictionary<string, string> memory = new() { ["DOTNET_GCTotalPhysicalMemory"] = $"{512 << 20:x}" };
        await using HostProcess ingest = AnswersBenchmark.StartIngest(servers, backlog, database, memory),
            before = AnswersBenchmark.StartIngest(earlier, backlog, earlierDatabase, memory);
        var folder = Directory.CreateTempSubdirectory("pipeline-mirror-");
        List<double> ratios = [];
        for (var pair = 0; pair < 3; pair++)
        {
            folder.Delete(recursive: true);
            var (seconds, written) = await MirrorAsync(servers, ingest, folder);
            var (events, bytes) = (written.GetProperty("events").GetInt64(), written.GetProperty("bytes").GetDouble());
            if (events != backlog.Count)
                throw new InvalidOperationException($"The mirror has {events} of {backlog.Count} events.");
            var (unchanged, rows) = ((await MirrorAsync(servers, ingest, folder)).Seconds, await ReadRowsAsync(before));
            report.Line(
                $"  {events / seconds:N0} events/s, {bytes / events:0.0} B per event, {unchanged:0.00} s without changes; before: {rows:N0} rows/s"
            );
            ratios.Add(events / seconds / rows);
        }
        report.Ratio("events/s, mirror / rows before", ratios);
        report.Figure("Ingest's peak", ingest.PeakResidentMiB, "MiB");
        folder.Delete(recursive: true);
        await servers.DropTopicAsync(backlog.Topic);
    }

    static async Task<BenchDatabase> StoreAsync(Servers build, Backlog backlog, Report report)
    {
        var database = await BenchDatabase.CreateAsync(build);
        report.Line($"  stored: {await ProcessorRun.MeasureAsync(build, backlog, database)}");
        await database.CountAsync("VACUUM (ANALYZE)");
        return database;
    }

    /// <returns>The time, and the one day that was written, if any.</returns>
    static async Task<(double Seconds, JsonElement Written)> MirrorAsync(
        Servers build,
        HostProcess ingest,
        DirectoryInfo folder
    )
    {
        var program = Path.Combine(HostProcess.FindBuild(build.Repository, "Cli"), "pipeline.dll");
        string[] arguments =
        [
            program,
            "mirror",
            folder.FullName,
            "--json",
            "--url",
            $"{await ingest.ListeningAsync()}",
        ];
        var clock = Stopwatch.StartNew();
        using var run = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true })!;
        var output = await run.StandardOutput.ReadToEndAsync();
        await run.WaitForExitAsync();
        return (
            clock.Elapsed.TotalSeconds,
            JsonElement.Parse(output).GetProperty("written").EnumerateArray().SingleOrDefault()
        );
    }

    /// <summary>Release 0.5.0 lists only custom events, which are half of the set. Its fastest format counts.</summary>
    /// <returns>Rows per second.</returns>
    static async Task<double> ReadRowsAsync(HostProcess ingest)
    {
        var url = new Uri(
            await ingest.ListeningAsync(),
            "/api/v1/stats/events/rows?name=frame_loaded&days=31&format=ndjson"
        );
        var (clock, rows) = (Stopwatch.StartNew(), 0);
        using var file = new StreamReader(await Http.GetStreamAsync(url));
        while (await file.ReadLineAsync() is not null)
            rows++;
        return rows / clock.Elapsed.TotalSeconds;
    }
}
