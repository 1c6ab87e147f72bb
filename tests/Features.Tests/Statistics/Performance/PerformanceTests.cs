using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Pipeline.Helpers.Samples;
using Pipeline.Sinks.Influx;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.Performance;

public sealed class PerformanceTests
{
    const string EmptySeries =
        """{"fps":[],"memory_usage":[],"cpu_usage":[],"render_time":[],"network_latency":[],"load_time":[]}""";

    /// <summary>Queries don't need Kafka.</summary>
    const string NoKafka = "127.0.0.1:1";

    [Theory]
    [InlineData("range=5y", "invalid_range")]
    [InlineData("range=", "invalid_range")]
    [InlineData("range=24h&range=7d", "invalid_range")]
    [InlineData("range=24h&from=2024-01-01T00:00:00Z", "invalid_range")]
    [InlineData("from=2020-01-01T00:00:00Z&to=2024-01-01T00:00:00Z", "invalid_range")]
    [InlineData("days=0", "invalid_parameter")]
    [InlineData("days=1&range=1d", "invalid_parameter")]
    [InlineData("from=then", "invalid_time")]
    [InlineData("user_id=", "invalid_id")]
    [InlineData("tool=%0A", "invalid_id")]
    public async Task An_invalid_query_is_rejected(string query, string code) =>
        (await (await SharedHost.GetAsync()).GetAsync($"/api/v1/events/performance/p?{query}")).AssertProblem(
            400,
            code
        );

    [Theory]
    [InlineData("a%0Ab")]
    [InlineData("a%7Fb")]
    public async Task An_invalid_id_is_rejected(string id) =>
        (await (await SharedHost.GetAsync()).GetAsync($"/api/v1/events/performance/{id}")).AssertProblem(
            400,
            "invalid_id"
        );

    [Fact]
    public async Task Without_InfluxDB_configured_the_endpoint_returns_501_and_health_omits_InfluxDB()
    {
        var host = await SharedHost.GetAsync();
        (await host.GetAsync("/api/v1/events/performance/p")).AssertProblem(501, "influx_not_configured");
        Assert.False(
            (await host.GetAsync("/health")).Json.GetProperty("dependencies").TryGetProperty("influxdb", out _)
        );
    }

    [Fact]
    public async Task A_range_beyond_the_file_limit_of_InfluxDB_3_Core_is_not_reported_as_an_outage()
    {
        await using var influx = await FakeInflux.StartAsync("3.4.1");
        influx.QueryStatus = 500;
        influx.Rows = "Query would scan 432 Parquet files, exceeding the file limit. See --query-file-limit";
        await using var host = await IngestUnderTest.StartAsync(new() { ["Pipeline__Influx__Url"] = $"{influx.Url}" });
        (await host.GetAsync("/api/v1/events/performance/p?range=7d")).AssertProblem(400, "invalid_range");
        influx.Rows = "internal error";
        (await host.GetAsync("/api/v1/events/performance/p?range=7d")).AssertProblem(503, "store_unavailable");
    }

    [Fact]
    public async Task An_InfluxDB_outage_affects_only_this_endpoint()
    {
        await using var host = await IngestUnderTest.StartAsync(
            new() { ["Pipeline__Influx__Url"] = "http://127.0.0.1:1" }
        );
        var response = await host.GetAsync("/api/v1/events/performance/p");
        response.AssertProblem(503, "store_unavailable");
        Assert.Equal("2", response.Header("Retry-After"));
        await Until.TrueAsync("health lists InfluxDB", TimeSpan.FromSeconds(20), async () =>
            (await host.GetAsync("/health")).Json.GetProperty("dependencies").TryGetProperty("influxdb", out var state)
            && state.ValueKind == JsonValueKind.Object
        );
        var health = await host.GetAsync("/health");
        Assert.Equal((200, "degraded"), (health.Status, health.Json.GetProperty("status").GetString()));
        Assert.False(
            health.Json.GetProperty("dependencies").GetProperty("influxdb").GetProperty("healthy").GetBoolean()
        );
        Assert.Equal(200, (await host.GetAsync("/health/ready")).Status);
        Assert.Equal(200, (await host.PostAsync(Bodies.Batch(Bodies.Performance))).Status);
    }

    [Fact]
    public async Task A_query_that_times_out_returns_503()
    {
        using var unresponsive = new TcpListener(IPAddress.Loopback, 0);
        unresponsive.Start();
        await using var host = await IngestUnderTest.StartAsync(
            new()
            {
                ["Pipeline__Influx__Url"] = $"http://{unresponsive.LocalEndpoint}",
                ["Pipeline__Influx__QueryTimeout"] = "00:00:00.5",
            },
            kafka: NoKafka
        );
        var started = TimeProvider.System.GetTimestamp();
        (await host.GetAsync("/api/v1/events/performance/p")).AssertProblem(503, "store_unavailable");
        Assert.True(
            TimeProvider.System.GetElapsedTime(started).TotalSeconds >= 0.4,
            "The query failed before its timeout."
        );
    }

    [Fact]
    public async Task Points_are_returned_as_series_and_an_unknown_project_has_none()
    {
        await using var store = await InfluxStore.CreateAsync($"ingest-{Guid.NewGuid():N}");
        // InfluxDB blocks all queries while another test drops a bucket.
        await using var host = await IngestUnderTest.StartAsync(
            new(store.Settings) { ["Pipeline__Influx__QueryTimeout"] = "00:01:00" },
            kafka: NoKafka
        );
        const string metrics =
            """{"fps":[{"time":"2024-05-01T12:00:00Z","value":50},{"time":"2024-05-01T18:30:00Z","value":60.5}],"memory_usage":[],"cpu_usage":[],"render_time":[],"network_latency":[],"load_time":[{"time":"2024-05-01T12:00:00Z","value":7}]}""";
        foreach (
            var id in (string[])
                ["plain", "a/b", "a%2Fb", "\") |> drop() //", "'; DROP MEASUREMENT efficiency_events--", "back\\"]
        )
        {
            await WriteAsync(store, id);
            var path =
                $"/api/v1/events/performance/{Uri.EscapeDataString(id)}?from=2024-05-01T12:00:00Z&to=2024-05-02T12:00:00%2B02:00";
            Assert.Equal(
                $$"""{"project_id":{{JsonSerializer.Serialize(id)}},"time_range":"2024-05-01T12:00:00Z/2024-05-02T10:00:00Z","step_s":300,"metrics":{{metrics}}}""",
                (await host.GetAsync(path)).Text
            );
            Assert.Equal(
                60,
                (await host.GetAsync(path + "&user_id=v"))
                    .Json.GetProperty("metrics")
                    .GetProperty("fps")[0]
                    .GetProperty("value")
                    .GetDouble()
            );
            Assert.Equal(
                EmptySeries,
                (await host.GetAsync(path + "&tool=hammer")).Json.GetProperty("metrics").GetRawText()
            );
        }
        Assert.Equal(
            $$"""{"project_id":"unknown","time_range":"24h","step_s":300,"metrics":{{EmptySeries}}}""",
            (await host.GetAsync("/api/v1/events/performance/unknown/")).Text
        );
        await Until.TrueAsync("InfluxDB is healthy", TimeSpan.FromSeconds(20), async () =>
            (await host.GetAsync("/health")).Json.GetProperty("dependencies").TryGetProperty("influxdb", out var state)
            && state.ValueKind == JsonValueKind.Object
            && state.GetProperty("healthy").GetBoolean()
        );
    }

    static async Task WriteAsync(InfluxStore store, string project)
    {
        var lines = new LineProtocol();
        foreach (
            var (user, fields, time) in ((string, string, string)[])
                [
                    ("u", "fps=40,load_time=7", "2024-05-01T12:00:00Z"),
                    ("v", "fps=60", "2024-05-01T12:04:59Z"),
                    ("u", "fps=60.5", "2024-05-01T18:34:00Z"),
                ]
        )
        {
            lines.WriteRaw("efficiency_events,event_type=performance,project_id="u8);
            lines.WriteTag(Encoding.UTF8.GetBytes(project));
            lines.WriteRaw(
                Encoding.UTF8.GetBytes(
                    $",user_id={user} {fields} {DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).ToUnixTimeSeconds()}000000000\n"
                )
            );
        }
        using var writer = new InfluxWriter(
            new InfluxOptions
            {
                Url = store.Url,
                Api = store.IsV1 ? InfluxApi.V1 : InfluxApi.V2,
                Token = store.Token,
                Bucket = store.Bucket,
                Org = store.Settings["Pipeline__Influx__Org"],
            }
        );
        await writer.WriteAsync(lines.Bytes, TestContext.Current.CancellationToken);
    }
}
