using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Benchmarks.Postgres;

namespace Pipeline.Benchmarks;

/// <summary>
/// From Kafka to InfluxDB: this build, the one given by <c>--before</c>, Telegraf and ready-made lines, in turns.
/// </summary>
static class InfluxBenchmark
{
    const string Ours = "events-influx";

    sealed record Run(double Rate, string Details);

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        if (!servers.InfluxV2)
        {
            report.Line("  not run: needs InfluxDB 2, which counts points by Flux; this run has 1.x");
            return;
        }
        var trace = new Trace(servers.Repository, InOneMonth);
        var count = trace.Count * (quick ? 1 : 4);
        report.Line($"  input: {trace.Description}, {count} events with fresh ids, all in June 2026");
        var topic = await servers.NewTopicAsync("influx");
        trace.Publish(servers.Kafka, topic, count, seed: 6, header: false);
        List<(string Name, Func<string, Task<Run>> MeasureAsync)> writers =
        [
            (Ours, bucket => OursAsync(servers, bucket, topic, count)),
        ];
        if (servers.Toolbox is not null)
            writers.Add(("Telegraf", bucket => TelegrafAsync(servers, bucket, topic, count)));
        if (servers.Before is { } before)
            writers.Insert(
                0,
                ("before", bucket => OursAsync(new Servers { Repository = before }, bucket, topic, count))
            );
        var bodies = Enumerable.Range(0, count).Chunk(5000).Select(indexes => Lines(trace, indexes)).ToList();
        writers.Add(("lines alone", bucket => RawAsync(servers, bucket, bodies, count)));
        var rates = writers.ToDictionary(writer => writer.Name, _ => new List<double>());
        for (var round = 0; round < (quick ? 3 : 5); round++)
        {
            foreach (var (name, measureAsync) in writers)
            {
                var bucket = await NewBucketAsync(servers);
                try
                {
                    var run = await measureAsync(bucket);
                    report.Line($"  {name, -14} {run.Rate:N0} events/s, {run.Details}");
                    rates[name].Add(run.Rate);
                }
                finally
                {
                    await DropBucketAsync(servers, bucket);
                }
            }
            writers.Reverse();
        }
        foreach (var (name, values) in rates)
            report.Figure(name, Report.Median(values), "events/s");
        foreach (var (name, values) in rates.Where(other => other.Key != Ours))
            report.Ratio($"{Ours} / {name}", [.. rates[Ours].Zip(values, (ours, other) => ours / other)]);
        await servers.DropTopicAsync(topic);
    }

    public static JsonObject InOneMonth(JsonObject source)
    {
        var time = DateTimeOffset.Parse((string)source["timestamp"]!, CultureInfo.InvariantCulture);
        var inMonth = new DateTimeOffset(
            2026,
            6,
            Math.Min(time.Day, 30),
            time.Hour,
            time.Minute,
            time.Second,
            time.Millisecond,
            TimeSpan.Zero
        );
        source["timestamp"] = inMonth.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
        return source;
    }

    static async Task<Run> OursAsync(Servers servers, string bucket, string topic, int count)
    {
        using var progress = await InfluxProgress.StartAsync(servers);
        await using var database = await BenchDatabase.CreateAsync(servers);
        await using var host = HostProcess.Ours(
            servers,
            "Processors",
            new()
            {
                ["Pipeline__Kafka__EventTopics__0__Name"] = topic,
                ["Pipeline__Kafka__GroupPrefix"] = $"{topic}.{bucket}.",
                ["Pipeline__Postgres__ConnectionString"] = database.Uri,
                ["Pipeline__Processors__Roles"] = "events-influx",
                ["Pipeline__Influx__Url"] = servers.Influx.ToString(),
                ["Pipeline__Influx__Token"] = servers.InfluxToken,
                ["Pipeline__Influx__Org"] = servers.InfluxOrg,
                ["Pipeline__Influx__Bucket"] = bucket,
            }
        );
        var rate = await progress.MeasureRateAsync(count, host);
        var usage = UsageOf(host, count);
        var points = await PointsAsync(servers, bucket, "efficiency_events", "count");
        return points == count
            ? new Run(rate, $"{usage}, no point lost")
            : throw new InvalidOperationException($"{points} points were stored for {count} events.");
    }

    static string UsageOf(HostProcess process, int count) =>
        $"CPU {process.Cpu.TotalMicroseconds / count:N1} µs including startup, {process.ResidentMiB:N0} MiB";

    /// <summary>Points that a host says it has written.</summary>
    public static async Task<long> WrittenAsync(HttpClient host)
    {
        var line = (await host.GetStringAsync("metrics"))
            .Split('\n')
            .FirstOrDefault(l => l.StartsWith("pipeline_write_points_total", StringComparison.Ordinal));
        return line is null ? 0 : (long)double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture);
    }

    static async Task<Run> TelegrafAsync(Servers servers, string bucket, string topic, int count)
    {
        using var progress = await InfluxProgress.StartAsync(servers);
        await using var peer = HostProcess.Peer(
            servers,
            "telegraf-influxdb.conf",
            new()
            {
                ["KAFKA"] = servers.Kafka,
                ["TOPIC"] = topic,
                ["GROUP"] = $"{topic}.{bucket}",
                ["INFLUX_URL"] = servers.Influx.ToString().TrimEnd('/'),
                ["INFLUX_TOKEN"] = servers.InfluxToken,
                ["INFLUX_ORG"] = servers.InfluxOrg,
                ["INFLUX_BUCKET"] = bucket,
            }
        )!;
        var rate = await progress.MeasureRateAsync(count, peer);
        var usage = UsageOf(peer, count);
        var points = await PointsAsync(servers, bucket, "activity", "duration");
        return new Run(rate, $"{usage}, {(count - points) * 100.0 / count:N1} % of the points overwritten");
    }

    /// <summary>Ready-made lines of the same fields, 5,000 a request, two requests at a time.</summary>
    static async Task<Run> RawAsync(Servers servers, string bucket, List<byte[]> bodies, int count)
    {
        using var progress = await InfluxProgress.StartAsync(servers);
        using var http = Client(servers);
        var posting = Parallel.ForEachAsync(
            bodies,
            new ParallelOptions { MaxDegreeOfParallelism = 2 },
            async (body, stop) =>
            {
                using var answer = await http.PostAsync(
                    $"api/v2/write?org={servers.InfluxOrg}&bucket={bucket}&precision=ns",
                    new ByteArrayContent(body),
                    stop
                );
                answer.EnsureSuccessStatusCode();
            }
        );
        var rate = progress.MeasureRateAsync(count);
        await posting;
        return new Run(await rate, "two requests at a time");
    }

    static byte[] Lines(Trace trace, int[] indexes)
    {
        var text = new StringBuilder();
        foreach (var i in indexes)
        {
            var e = JsonNode.Parse(trace.Event(i, 7))!;
            var data = e["data"]!;
            var ns =
                (
                    DateTimeOffset.Parse((string)e["timestamp"]!, CultureInfo.InvariantCulture).ToUnixTimeMilliseconds()
                    * 1_000_000
                ) + (i % 1_000_000);
            text.Append(
                CultureInfo.InvariantCulture,
                $"efficiency_events,event_type=annotation,project_id={e["project_id"]},tool={e["tool"]},user_id={e["user_id"]} count=1i,event_id=\"{e["event_id"]}\",type=\"{data["type"]}\",annotationType=\"{data["annotationType"]}\",duration={data["duration"]},success={((bool)data["success"]! ? "true" : "false")},files={data["files"]},added={data["added"]},removed={data["removed"]} {ns}\n"
            );
        }
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    internal static HttpClient Client(Servers servers)
    {
        var http = new HttpClient { BaseAddress = servers.Influx, Timeout = TimeSpan.FromMinutes(5) };
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", $"Token {servers.InfluxToken}");
        return http;
    }

    internal static async Task<string> NewBucketAsync(Servers servers)
    {
        using var http = Client(servers);
        var orgs = await http.GetFromJsonAsync<JsonObject>($"api/v2/orgs?org={servers.InfluxOrg}");
        var name = $"bench-{Guid.NewGuid():N}"[..20];
        using var answer = await http.PostAsJsonAsync(
            "api/v2/buckets",
            new
            {
                name,
                orgID = (string)orgs!["orgs"]![0]!["id"]!,
                retentionRules = Array.Empty<object>(),
            }
        );
        answer.EnsureSuccessStatusCode();
        return name;
    }

    internal static async Task DropBucketAsync(Servers servers, string name)
    {
        using var http = Client(servers);
        await http.DeleteAsync($"api/v2/buckets/{await BucketIdAsync(http, name)}");
    }

    internal static async Task<string> BucketIdAsync(HttpClient http, string name) =>
        (string)(await http.GetFromJsonAsync<JsonObject>($"api/v2/buckets?name={name}"))!["buckets"]![0]!["id"]!;

    static async Task<long> PointsAsync(Servers servers, string bucket, string measurement, string field)
    {
        using var http = Client(servers);
        var flux =
            $"from(bucket:\"{bucket}\") |> range(start: 1970-01-01T00:00:00Z, stop: 2100-01-01T00:00:00Z) |> filter(fn: (r) => r._measurement == \"{measurement}\" and r._field == \"{field}\") |> count() |> group() |> sum()";
        using var answer = await http.PostAsync(
            $"api/v2/query?org={servers.InfluxOrg}",
            new StringContent(flux, Encoding.UTF8, "application/vnd.flux")
        );
        var lines = (await answer.Content.ReadAsStringAsync()).Split("\r\n", StringSplitOptions.RemoveEmptyEntries);
        return lines.Length < 2 ? 0 : long.Parse(lines[1].Split(',')[^1], CultureInfo.InvariantCulture);
    }
}
