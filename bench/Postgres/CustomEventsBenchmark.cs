using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.Benchmarks.Postgres;

/// <summary>
/// Stores a backlog of only custom events. Then queries and exports a database in which every 11th event is one. The
/// build that is given by <c>--before</c> gets the same backlogs and the queries that release 0.4.0 has.
/// </summary>
static class CustomEventsBenchmark
{
    const int Share = 11,
        WarmUpRounds = 2,
        Rounds = 7,
        StoringPairs = 5;

    const string Series = "/series?name=lidar_frame_loaded&value=data.points&days=120";

    static readonly string[] Sensors = ["front", "rear", "left", "right", "roof"];

    static readonly (string Name, string Path, string List)[] Queries =
    [
        ("p95 per day and sensor", $"{Series}&bucket=day&group_by=data.sensor", "rows"),
        ("p95 per sensor, without buckets", $"{Series}&group_by=data.sensor", "rows"),
        ("p95 per day and person, 300 groups", $"{Series}&bucket=day&group_by=user_id", "rows"),
        ("names and fields", "?days=120", "events"),
    ];

    static readonly (string Name, string Path, string List)[] NewerQueries =
    [
        ("people and share per day", $"{Series}&bucket=day&distinct=user_id&share=data.cached=true", "rows"),
        ("p95 per day in a range", $"{Series}&bucket=day&filter=data.points>=50000&filter=data.points<150000", "rows"),
    ];

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var (count, random) = (quick ? 100_000 : 1_000_000, new Random(1));
        var team = new SimulationOptions
        {
            Users = 300,
            Days = 112,
            Until = DateTimeOffset.UtcNow,
        };
        var custom = await Backlog.OfTeamAsync(servers, team, count, (e, number) => ToCustom(e, number, random));
        var earlier = servers.Before is { } repository ? new Servers { Repository = repository } : null;
        await StoreAsync(report, custom, servers, earlier);
        await servers.DropTopicAsync(custom.Topic);

        var mixed = await Backlog.OfTeamAsync(servers, team, Share * count, (e, number) =>
            number % Share == 0 ? ToCustom(e, number, random) : null
        );
        await using var database = await BenchDatabase.CreateAsync(servers);
        report.Line($"  {mixed.Count:N0} mixed events: {await AnswersBenchmark.StoreAsync(servers, mixed, database)}");
        await using var earlierDatabase = earlier is null ? null : await BenchDatabase.CreateAsync(servers);
        if (earlier is not null)
            report.Line($"  before: {await AnswersBenchmark.StoreAsync(earlier, mixed, earlierDatabase!)}");
        await using (var ingest = AnswersBenchmark.StartIngest(servers, mixed, database))
        await using (
            var earlierIngest = earlier is null ? null : AnswersBenchmark.StartIngest(earlier, mixed, earlierDatabase!)
        )
        {
            foreach (var query in Queries)
                await QueryAsync(report, query, earlierIngest is null ? [ingest] : [ingest, earlierIngest]);
            foreach (var query in NewerQueries)
                await QueryAsync(report, query, [ingest]);
            foreach (var format in (string[])["csv", "ndjson"])
                await ExportAsync(report, ingest, format);
        }
        await servers.DropTopicAsync(mixed.Topic);
    }

    static async Task StoreAsync(Report report, Backlog backlog, Servers now, Servers? earlier)
    {
        List<(ProcessorRun Now, ProcessorRun Before)> pairs = [];
        do
        {
            var run = await ProcessorRun.MeasureAsync(now, backlog);
            report.Line($"  {backlog.Count:N0} custom events: {run}");
            if (earlier is null)
                return;
            pairs.Add((run, await ProcessorRun.MeasureAsync(earlier, backlog)));
            report.Line($"  before: {pairs[^1].Before}");
        } while (pairs.Count < StoringPairs);
        report.Ratio("events/s, now / before", [.. pairs.Select(pair => pair.Now.Rate / pair.Before.Rate)]);
    }

    /// <param name="builds">This build's Ingest, and optionally the earlier one's. They take turns.</param>
    static async Task QueryAsync(Report report, (string Name, string Path, string List) query, HostProcess[] builds)
    {
        using var http = new HttpClient();
        var (times, events) = (Array.ConvertAll(builds, _ => new List<double>()), new HashSet<long>());
        for (var round = -WarmUpRounds; round < Rounds; round++)
            foreach (var (build, host) in builds.Index())
            {
                var url = new Uri(await host.ListeningAsync(), $"/api/v1/stats/events{query.Path}");
                var clock = Stopwatch.StartNew();
                using var response = await http.GetAsync(url);
                if (round < 0)
                {
                    await Task.Delay(TimeSpan.FromSeconds(2));
                    continue;
                }
                times[build].Add(clock.Elapsed.TotalMilliseconds);
                var body = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
                events.Add(
                    body.GetProperty(query.List).EnumerateArray().Sum(row => row.GetProperty("count").GetInt64())
                );
            }
        var now = times[0];
        report.Figure(
            query.Name,
            Report.Median(now),
            $"ms ({now.Min():N0} to {now.Max():N0}), {events.Single():N0} events"
        );
        if (times is [_, var before])
            report.Ratio($"{query.Name}, now / before", [.. now.Zip(before, (n, b) => n / b)]);
    }

    static async Task ExportAsync(Report report, HostProcess ingest, string format)
    {
        using var http = new HttpClient();
        var path = $"/api/v1/stats/events/rows?name=lidar_frame_loaded&days=120&format={format}";
        var (startMiB, clock, lines) = (ingest.ResidentMiB, Stopwatch.StartNew(), 0);
        using var file = new StreamReader(await http.GetStreamAsync(new Uri(await ingest.ListeningAsync(), path)));
        while (await file.ReadLineAsync() is not null)
            lines++;
        report.Figure(
            $"export as {format}",
            clock.Elapsed.TotalSeconds,
            $"s, {lines:N0} lines. Ingest had {startMiB:N0} MiB, and its peak is {ingest.PeakResidentMiB:N0} MiB"
        );
    }

    static byte[] ToCustom(SimulatedEvent original, int number, Random random)
    {
        var custom = JsonNode.Parse(original.Bytes.ToArray())!;
        custom["event_type"] = "custom";
        custom["data"] = new JsonObject
        {
            ["name"] = "lidar_frame_loaded",
            ["points"] = random.Next(200_000),
            ["sensor"] = Sensors[number % Sensors.Length],
            ["cached"] = random.Next(2) == 0,
        };
        return JsonSerializer.SerializeToUtf8Bytes(custom);
    }
}
