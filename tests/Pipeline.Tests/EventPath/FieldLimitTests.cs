using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.EventPath;

/// <summary>A tenant creates at most 400 InfluxDB fields. PostgreSQL stores all of them.</summary>
[Slow]
public sealed class FieldLimitTests
{
    static readonly (string, string) ShortWrites = ("Pipeline__Influx__Timeout", "00:00:05");

    [Fact]
    public async Task The_limit_survives_a_flood_and_a_restart_and_spares_existing_and_contract_fields()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var influx = pipeline.Influx!;
        await influx.WriteAsync("""efficiency_events,user_id=old count=1i,event_id="old",charted=1 1""");
        var processors = await pipeline.StartProcessorsAsync();

        await SendAsync(pipeline, [Event(Names("flood", 3000)), Event("ordinary")], points: 3);
        Assert.Equal(
            ["charted", "count", "event_id", "fps", "ordinary"],
            (await influx.FieldCountsAsync()).Keys.Order()
        );
        await processors.WaitForLogAsync("FieldsMax", TimeSpan.FromSeconds(10));
        await Until.DoneAsync(
            "the flood is counted",
            async () =>
                PrometheusMetrics
                    .Read(await PipelineUnderTest.Http.GetStringAsync(new Uri(processors.Url, "metrics")))
                    .Samples.Where(s => s.Name == "pipeline_write_limited_points_total")
                    .Sum(s => s.Value),
            points => points == 1
        );

        await SendAsync(pipeline, Enumerable.Range(0, 5).Select(i => Event(Names($"set{i}_", 100))), points: 8);
        Assert.Equal(0, await processors.StopAsync(TimeSpan.FromSeconds(30)));
        // The limit doesn't depend on what the bucket still contains.
        await influx.RecreateAsync(() => Task.CompletedTask);
        await pipeline.StartProcessorsAsync();
        await SendAsync(pipeline, [Event("late", "charted", "ordinary", "set3_98", "set3_99", "load_time")], points: 1);

        Assert.Equal(
            ["charted", "count", "event_id", "fps", "load_time", "ordinary", "set3_98"],
            (await influx.FieldCountsAsync()).Keys.Order()
        );
        await pipeline.WaitForCountAsync(1, "pipeline.events WHERE convert_from(value, 'UTF8') LIKE '%flood2999%'");
    }

    [Fact]
    [Release]
    public async Task Two_processes_share_the_limit_and_a_rewrite_writes_the_same_fields()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(4, withInflux: true);
        var influx = pipeline.Influx!;
        HostProcess[] processors =
        [
            await pipeline.StartProcessorsAsync(ShortWrites),
            await pipeline.StartProcessorsAsync(ShortWrites),
        ];
        foreach (var processor in processors)
            await Until.DoneAsync(
                "each process has two partitions",
                () => processor.PartitionsAsync("events-influx"),
                partitions => partitions.Count == 2
            );

        await SendAsync(pipeline, Enumerable.Range(0, 80).Select(i => Event(Names($"set{i}_", 10))), points: 80);
        var fields = await influx.FieldCountsAsync();
        Assert.Equal(400, fields.Keys.Count(name => name.StartsWith("set", StringComparison.Ordinal)));

        await influx.RecreateAsync(() => Task.CompletedTask);
        Assert.Equal(0, (await pipeline.CommandAsync("Cli", ["tenants", "rewrite"])).ExitCode);
        await Until.DoneAsync("the points are rewritten", influx.PointsAsync, n => n == 80);
        Assert.Equal(fields, await influx.FieldCountsAsync());
    }

    static IEnumerable<string> Names(string prefix, int count) =>
        Enumerable.Range(0, count).Select(i => $"{prefix}{i}");

    static TopicRecord Event(params IEnumerable<string> fields)
    {
        var value = Steps.Event();
        value["event_type"] = "performance";
        value["data"] = new JsonObject(fields.Append("fps").Select(name => KeyValuePair.Create(name, (JsonNode?)1)));
        return Steps.RecordOf(value) with { Key = Guid.NewGuid().ToByteArray() };
    }

    static async Task SendAsync(PipelineUnderTest pipeline, IEnumerable<TopicRecord> records, int points)
    {
        await pipeline.Topic.PublishAsync(records);
        await Until.DoneAsync("the points are written", pipeline.Influx!.PointsAsync, n => n == points);
    }
}
