using System.Net;
using System.Net.Sockets;
using System.Text;
using Pipeline.Features.Statistics.Performance;
using Pipeline.Sinks.Influx;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Points;

namespace Pipeline.Features.Tests.Statistics.Performance;

/// <summary>Runs against a real server with every API that it supports. InfluxDB 2 supports both.</summary>
public sealed class PerformanceReaderTests : IAsyncLifetime
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;
    static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);
    static readonly TimeSpan Step = TimeSpan.FromMinutes(5);

    InfluxStore _store = null!;

    public static TheoryDataRow[] Apis =>
        TestServers.InfluxIsV1 ? [new(InfluxApi.V1)] : [new(InfluxApi.V2), new(InfluxApi.V1)];

    public async ValueTask InitializeAsync() =>
        _store = await InfluxStore.CreateAsync($"performance-{Guid.NewGuid():N}");

    public async ValueTask DisposeAsync() => await _store.DisposeAsync();

    InfluxOptions Settings(InfluxApi api) =>
        new()
        {
            Url = TestServers.InfluxUrl,
            Api = api,
            // InfluxDB 2 accepts its token as the password of any user name.
            Token =
                api == InfluxApi.V1 && !TestServers.InfluxIsV1
                    ? "anybody:" + TestServers.InfluxToken
                    : TestServers.InfluxToken,
            Org = TestServers.InfluxOrg,
            Bucket = _store.Bucket,
            // InfluxDB blocks all queries while another test drops a bucket.
            QueryTimeout = TimeSpan.FromMinutes(1),
        };

    async Task WriteAsync(params string[] lines)
    {
        using var writer = new InfluxWriter(Settings(TestServers.InfluxIsV1 ? InfluxApi.V1 : InfluxApi.V2));
        await writer.WriteAsync(Encoding.UTF8.GetBytes(string.Join('\n', lines)), Cancellation);
    }

    static string Line(
        DateTime time,
        string contents,
        string project = "p",
        string user = "u",
        string? tool = null,
        string type = "performance"
    ) =>
        LineWithRawIds(user, project, (u, p) =>
            LineOf(Event(contents, u, p, tool, time.ToString("O"), type), id: Guid.NewGuid())
        );

    async Task<PerformanceSeries> ReadAsync(InfluxApi api, PerformanceQuery query)
    {
        using var reader = new PerformanceReader(Settings(api));
        return await reader.ReadAsync(query, Cancellation);
    }

    static PerformanceQuery Hour(string project = "p") => new(project, Noon, Noon.AddHours(1), Step);

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task Each_step_has_the_mean_of_its_points_over_all_users_and_tools(InfluxApi api)
    {
        await WriteAsync(
            Line(
                Noon,
                """{"fps":60,"memory_usage":100,"cpu_usage":1,"render_time":2,"network_latency":3,"load_time":4}"""
            ),
            // This step has three series, one of them with two values. A mean of the series' means would be wrong.
            Line(Noon.AddMinutes(5), """{"fps":60}"""),
            Line(Noon.AddMinutes(6), """{"fps":30}""", user: "v"),
            Line(Noon.AddMinutes(7), """{"fps":10}""", user: "v"),
            Line(Noon.AddMinutes(9.99), """{"fps":20,"cpu_usage":null}""", tool: "t"),
            Line(Noon.AddMinutes(59.99), """{"fps":-1.5,"load_time":0.125}"""),
            Line(Noon.AddMilliseconds(-1), """{"fps":1000}"""),
            Line(Noon.AddHours(1), """{"fps":1000}"""),
            Line(Noon, """{"fps":1000}""", project: "q"),
            Line(Noon, """{"fps":1000}""", type: "backend_computation")
        );
        var series = await ReadAsync(api, Hour());
        Assert.Equal([new(Noon, 60), new(Noon.AddMinutes(5), 30), new(Noon.AddMinutes(55), -1.5)], series.Fps);
        Assert.Equal([new(Noon, 4), new(Noon.AddMinutes(55), 0.125)], series.LoadTime);
        Assert.Equal(
            (100, 1, 2, 3),
            (
                Single(series.MemoryUsage),
                Single(series.CpuUsage),
                Single(series.RenderTime),
                Single(series.NetworkLatency)
            )
        );

        Assert.Equal([new(Noon.AddMinutes(5), 20)], (await ReadAsync(api, Hour() with { UserId = "v" })).Fps);
        Assert.Equal([new(Noon.AddMinutes(5), 20)], (await ReadAsync(api, Hour() with { Tool = "t" })).Fps);
        Assert.Empty((await ReadAsync(api, Hour() with { UserId = "v", Tool = "t" })).Fps);
        // If the window starts inside a step, only its own points count, but the time is the step's start.
        Assert.Equal(
            [new(Noon.AddMinutes(5), 15)],
            (await ReadAsync(api, Hour() with { From = Noon.AddMinutes(6.5), To = Noon.AddMinutes(10) })).Fps
        );

        double? Single(IReadOnlyList<PerformancePoint> points)
        {
            var point = Assert.Single(points);
            Assert.Equal(Noon, point.Time);
            return point.Value;
        }
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task The_series_are_empty_without_points(InfluxApi api)
    {
        void AssertEmpty(PerformanceSeries series) =>
            Assert.All(
                [
                    series.Fps,
                    series.MemoryUsage,
                    series.CpuUsage,
                    series.RenderTime,
                    series.NetworkLatency,
                    series.LoadTime,
                ],
                Assert.Empty
            );
        AssertEmpty(await ReadAsync(api, Hour()));
        await WriteAsync(Line(Noon, "{}"), Line(Noon, """{"fps":null}"""));
        AssertEmpty(await ReadAsync(api, Hour()));
        AssertEmpty(await ReadAsync(api, Hour("nobody")));
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task An_id_is_never_interpreted_as_query_syntax(InfluxApi api)
    {
        string[] ids =
        [
            "\") |> drop() //",
            "x\" or true or r.project_id == \"",
            "${project}",
            "'; DROP MEASUREMENT efficiency_events; --",
            "' OR 1=1 --",
            "$project_id",
            "\" OR \"\"=\"",
            "\\",
            "\\\"",
            "\\'",
            "a\\nb",
            "a\\",
            "/.*/",
            ".*",
            "%",
            "2024-05-01T12:00:00Z",
            "1",
            "true",
            "null",
            "now()",
            "a,b=c d",
            "\u0085\u2028",
            "é漢😀",
            "#{x}",
            "-- ",
            " p",
            "p ",
            new('\'', 128),
        ];
        await WriteAsync([
            .. ids.SelectMany(
                (id, i) =>
                    new[]
                    {
                        Line(Noon, $$"""{"fps":{{i + 1}}}""", id),
                        Line(Noon, $$"""{"cpu_usage":{{i + 1}}}""", "shared", id),
                        Line(Noon, $$"""{"load_time":{{i + 1}}}""", "shared", "u", id),
                    }
            ),
        ]);
        for (var i = 0; i < ids.Length; i++)
        {
            Assert.Equal((ids[i], i + 1), (ids[i], Assert.Single((await ReadAsync(api, Hour(ids[i]))).Fps).Value));
            Assert.Equal(
                (ids[i], i + 1),
                (ids[i], Assert.Single((await ReadAsync(api, Hour("shared") with { UserId = ids[i] })).CpuUsage).Value)
            );
            Assert.Equal(
                (ids[i], i + 1),
                (ids[i], Assert.Single((await ReadAsync(api, Hour("shared") with { Tool = ids[i] })).LoadTime).Value)
            );
        }
        Assert.Empty((await ReadAsync(api, Hour())).Fps);
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task A_field_of_another_event_type_is_not_part_of_a_series(InfluxApi api)
    {
        // Only a computation event may have a boolean here. It's stored under another field name, so later numbers
        // don't cause a type conflict.
        await WriteAsync(Line(Noon, """{"fps":true}""", type: "backend_computation"), Line(Noon, """{"fps":60}"""));
        Assert.Equal([new(Noon, 60)], (await ReadAsync(api, Hour())).Fps);
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task Points_of_another_type_from_another_writer_are_ignored(InfluxApi api)
    {
        // A field's type can differ only between shards, so these points are decades apart.
        var past = new DateTime(2001, 1, 1, 0, 0, 0, DateTimeKind.Utc);
        await WriteAsync(
            "efficiency_events,event_type=performance,project_id=p,user_id=u fps=\"fast\" "
                + ((past - DateTime.UnixEpoch).TotalSeconds + "000000000"),
            Line(Noon, """{"fps":60}""")
        );
        Assert.Equal([new(Noon, 60)], (await ReadAsync(api, Hour())).Fps);
        var both = new PerformanceQuery("p", past, Noon.AddDays(1), TimeSpan.FromDays(1));
        Assert.Equal([new(Noon.Date, 60)], (await ReadAsync(api, both)).Fps);
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task A_mean_whose_sum_overflows_is_null(InfluxApi api)
    {
        await WriteAsync(
            Line(Noon, """{"fps":1.7e308,"load_time":1.7e308}"""),
            Line(Noon, """{"fps":1.7e308}""", user: "v")
        );
        await WriteAsync(
            Line(Noon.AddMinutes(5), """{"fps":-1.7e308}"""),
            Line(Noon.AddMinutes(5), """{"fps":-1.7e308}""", user: "v"),
            Line(Noon.AddMinutes(10), """{"fps":0.1}""")
        );
        var series = await ReadAsync(api, Hour());
        Assert.Equal([new(Noon, null), new(Noon.AddMinutes(5), null), new(Noon.AddMinutes(10), 0.1)], series.Fps);
        Assert.Equal([new(Noon, 1.7e308)], series.LoadTime);
        Assert.Empty(series.CpuUsage);
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task A_missing_bucket_throws_instead_of_returning_an_empty_series(InfluxApi api)
    {
        var settings = Settings(api);
        settings.Bucket = "missing-" + Guid.NewGuid().ToString("N");
        using var reader = new PerformanceReader(settings);
        await Assert.ThrowsAsync<InfluxUnavailableException>(() => reader.ReadAsync(Hour(), Cancellation));
    }

    [Theory]
    [MemberData(nameof(Apis))]
    internal async Task A_wrong_token_throws_instead_of_returning_an_empty_series(InfluxApi api)
    {
        // The shared InfluxDB 1.x accepts any credentials.
        await using var own = TestServers.InfluxIsV1 ? await OwnInflux.StartAsync() : null;
        var settings = Settings(api);
        settings.Url = own?.Url ?? TestServers.InfluxUrl;
        settings.Token = "wrong:wrong";
        using var reader = new PerformanceReader(settings);
        var error = await Assert.ThrowsAsync<InfluxUnavailableException>(() => reader.ReadAsync(Hour(), Cancellation));
        Assert.Equal(HttpStatusCode.Unauthorized, error.Status);
    }

    /// <summary>An InfluxDB 1.x database name can't contain a slash or a backslash.</summary>
    public static TheoryData<string> Buckets =>
        [
            .. new[] { "with a space é漢", "with%2Fan escape&rp=x", "with/a/slash", "back\\slash'quote" }.Where(name =>
                !TestServers.InfluxIsV1 || name.AsSpan().IndexOfAny('/', '\\') < 0
            ),
        ];

    [Theory]
    [MemberData(nameof(Buckets))]
    public async Task A_bucket_name_may_contain_special_characters(string name)
    {
        await _store.DisposeAsync();
        _store = await InfluxStore.CreateAsync($"{Guid.NewGuid():N} {name}");
        await WriteAsync(Line(Noon, """{"fps":60}"""));
        Assert.Equal(
            [new(Noon, 60)],
            (await ReadAsync(TestServers.InfluxIsV1 ? InfluxApi.V1 : InfluxApi.V2, Hour())).Fps
        );
    }

    [Theory]
    [InlineData(InfluxApi.V2)]
    [InlineData(InfluxApi.V1)]
    internal async Task A_closed_port_or_a_timeout_is_reported_as_unavailable_but_a_cancellation_is_not(InfluxApi api)
    {
        using var unresponsive = new TcpListener(IPAddress.Loopback, 0);
        unresponsive.Start();
        var url = new Uri($"http://{unresponsive.LocalEndpoint}/");
        using (
            var reader = new PerformanceReader(
                new InfluxOptions
                {
                    Url = url,
                    Api = api,
                    QueryTimeout = TimeSpan.FromMilliseconds(300),
                }
            )
        )
        {
            await Assert.ThrowsAsync<InfluxUnavailableException>(() => reader.ReadAsync(Hour(), Cancellation));
            await Assert.ThrowsAsync<InfluxUnavailableException>(() => reader.PingAsync(Cancellation));
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                reader.ReadAsync(Hour(), new CancellationToken(canceled: true))
            );
        }
        unresponsive.Stop();
        using var closed = new PerformanceReader(new InfluxOptions { Url = url, Api = api });
        await Assert.ThrowsAsync<InfluxUnavailableException>(() => closed.ReadAsync(Hour(), Cancellation));
    }
}
