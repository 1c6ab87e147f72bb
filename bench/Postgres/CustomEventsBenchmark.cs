using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.Benchmarks.Postgres;

/// <summary>Stores a backlog of only custom events. Then queries a database in which every 11th event is one.</summary>
static class CustomEventsBenchmark
{
    const int Share = 11,
        WarmUpRounds = 2,
        Rounds = 7;

    const string Series = "/series?name=lidar_frame_loaded&value=data.points&days=120";

    static readonly string[] Sensors = ["front", "rear", "left", "right", "roof"];

    static readonly (string Name, string Path, string List)[] Queries =
    [
        ("p95 per day and sensor", $"{Series}&bucket=day&group_by=data.sensor", "rows"),
        ("p95 per sensor, without buckets", $"{Series}&group_by=data.sensor", "rows"),
        ("p95 per day and person, 300 groups", $"{Series}&bucket=day&group_by=user_id", "rows"),
        ("names and fields", "?days=120", "events"),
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
        report.Line($"  {custom.Count:N0} custom events: {await ProcessorRun.MeasureAsync(servers, custom)}");
        await servers.DropTopicAsync(custom.Topic);

        var mixed = await Backlog.OfTeamAsync(servers, team, Share * count, (e, number) =>
            number % Share == 0 ? ToCustom(e, number, random) : null
        );
        await using var database = await BenchDatabase.CreateAsync(servers);
        report.Line($"  {mixed.Count:N0} mixed events: {await AnswersBenchmark.StoreAsync(servers, mixed, database)}");
        await using (var ingest = AnswersBenchmark.StartIngest(servers, mixed, database))
            await QueryAsync(report, await ingest.ListeningAsync());
        await servers.DropTopicAsync(mixed.Topic);
    }

    static async Task QueryAsync(Report report, Uri ingest)
    {
        using var http = new HttpClient { BaseAddress = ingest };
        foreach (var (name, path, list) in Queries)
        {
            var (times, events) = (new List<double>(), 0L);
            for (var round = -WarmUpRounds; round < Rounds; round++)
            {
                var clock = Stopwatch.StartNew();
                using var response = await http.GetAsync(new Uri($"/api/v1/stats/events{path}", UriKind.Relative));
                if (round < 0)
                {
                    await Task.Delay(TimeSpan.FromSeconds(2));
                    continue;
                }
                times.Add(clock.Elapsed.TotalMilliseconds);
                var body = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
                events = body.GetProperty(list).EnumerateArray().Sum(row => row.GetProperty("count").GetInt64());
            }
            report.Figure(name, Report.Median(times), $"ms ({times.Min():N0} to {times.Max():N0}), {events:N0} events");
        }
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
