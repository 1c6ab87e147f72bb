using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Pipeline.Sinks.Influx;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Points;

namespace Pipeline.Sinks.Tests.Influx;

public sealed class InfluxWriterTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    static InfluxOptions Settings() =>
        new()
        {
            Url = TestServers.InfluxUrl,
            Api = TestServers.InfluxIsV1 ? InfluxApi.V1 : InfluxApi.V2,
            Token = TestServers.InfluxToken,
            Org = TestServers.InfluxOrg,
            Bucket = Environment.GetEnvironmentVariable("PIPELINE_TEST_INFLUX_BUCKET") ?? "efficiency_events",
        };

    [Fact]
    public async Task Special_characters_round_trip_except_for_spaces_around_an_id()
    {
        using var writer = new InfluxWriter(Settings());
        await writer.PingAsync(Cancellation);
        var project = "p-" + Guid.NewGuid();
        string[] users =
        [
            "plain",
            "a b",
            "a,b",
            "a=b",
            "a\"b",
            "a'b",
            "a;b%20c",
            @"back\slash",
            "é漢😀",
            "{}[]()",
            "#comment",
            " leading",
            "trailing ",
            @"c:\new",
            "a\u0085b",
            "$1;--",
        ];
        var lines = string.Join(
            '\n',
            users.Select(u =>
                LineOf(
                    Event("""{"type":"say \"hi\" \\ \n next","x":1.5,"a b,c=d":true}""", user: u, project: project),
                    id: Guid.NewGuid()
                )
            )
        );
        await writer.WriteAsync(Encoding.UTF8.GetBytes(lines), Cancellation);
        var found = await RowsAsync(project);
        Assert.Equal(
            users.Select(u => u.Trim(' ')).Order(StringComparer.Ordinal),
            found.Select(r => r.User).Order(StringComparer.Ordinal)
        );
        Assert.All(found, r => Assert.Equal("say \"hi\" \\ \n next", r.Type));
    }

    [Fact]
    public async Task An_event_written_again_overwrites_itself()
    {
        using var writer = new InfluxWriter(Settings());
        var project = "p-" + Guid.NewGuid();
        for (var i = 0; i < 3; i++)
        {
            await writer.WriteAsync(
                Encoding.UTF8.GetBytes(LineOf(Event("""{"type":"t"}""", project: project))),
                Cancellation
            );
            await writer.WriteAsync(
                Encoding.UTF8.GetBytes(
                    LineOf(
                        Event("""{"type":"t"}""", project: project),
                        id: Guid.Parse("0190a2c4-5b1e-7c3d-8a5f-0123456789ac")
                    )
                ),
                Cancellation
            );
        }
        Assert.Equal(2, (await RowsAsync(project)).Count);
    }

    [Theory]
    [InlineData("no line protocol at all")]
    [InlineData("efficiency_events,a=b count=1i 99999999999999999999999")]
    [InlineData("efficiency_events,a=b count=1x 1")]
    public async Task An_invalid_line_is_rejected(string line)
    {
        using var writer = new InfluxWriter(Settings());
        var error = await Assert.ThrowsAsync<InfluxRejectedException>(() =>
            writer.WriteAsync(Encoding.UTF8.GetBytes(line), Cancellation)
        );
        Assert.StartsWith("400", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_bucket_counts_as_an_outage_and_not_as_invalid_data()
    {
        var settings = Settings();
        settings.Bucket = "missing-" + Guid.NewGuid().ToString("N");
        using var writer = new InfluxWriter(settings);
        await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            writer.WriteAsync("m f=1"u8.ToArray(), Cancellation)
        );
    }

    [Fact]
    public async Task A_wrong_token_counts_as_an_outage_and_not_as_invalid_data()
    {
        // The shared InfluxDB 1.x accepts any credentials.
        await using var own = TestServers.InfluxIsV1 ? await OwnInflux.StartAsync() : null;
        var settings = Settings();
        settings.Url = own?.Url ?? TestServers.InfluxUrl;
        settings.Token = "wrong:wrong";
        using var writer = new InfluxWriter(settings);
        var error = await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            writer.WriteAsync("m f=1"u8.ToArray(), Cancellation)
        );
        Assert.Equal(System.Net.HttpStatusCode.Unauthorized, error.Status);
    }

    [Fact]
    public async Task A_closed_port_and_a_silent_server_are_unavailable()
    {
        using var silent = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        silent.Start();
        var url = new Uri($"http://{silent.LocalEndpoint}/");
        using (var writer = new InfluxWriter(new InfluxOptions { Url = url, Timeout = TimeSpan.FromMilliseconds(300) }))
        {
            await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
                writer.WriteAsync("m f=1"u8.ToArray(), Cancellation)
            );
            await Assert.ThrowsAsync<InfluxUnavailableException>(() => writer.PingAsync(Cancellation));
        }
        silent.Stop();
        using var closed = new InfluxWriter(new InfluxOptions { Url = url });
        await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            closed.WriteAsync("m f=1"u8.ToArray(), Cancellation)
        );
        await Assert.ThrowsAsync<InfluxUnavailableException>(() => closed.PingAsync(Cancellation));
    }

    [Fact]
    public async Task Cancellation_is_not_reported_as_an_outage()
    {
        using var writer = new InfluxWriter(Settings());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            writer.WriteAsync("m f=1"u8.ToArray(), new CancellationToken(canceled: true))
        );
    }

    sealed record Row(string User, string Type);

    /// <summary>
    /// Uses the v1 query API, which both versions support. InfluxDB 2 maps its buckets to v1 databases.
    /// </summary>
    static async Task<List<Row>> RowsAsync(string project)
    {
        var settings = Settings();
        using var http = new HttpClient { BaseAddress = settings.Url };
        if (settings.Token.Length > 0)
            http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Token", settings.Token);
        var query = $"SELECT \"type\", \"user_id\" FROM efficiency_events WHERE project_id = '{project}'";
        var response = await http.GetStringAsync(
            $"query?db={settings.Bucket}&q={Uri.EscapeDataString(query)}",
            Cancellation
        );
        using var json = JsonDocument.Parse(response);
        Assert.True(json.RootElement.GetProperty("results")[0].TryGetProperty("series", out var series), response);
        return
        [
            .. series[0]
                .GetProperty("values")
                .EnumerateArray()
                .Select(v => new Row(v[2].GetString()!, v[1].GetString()!)),
        ];
    }
}
