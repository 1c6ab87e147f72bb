using System.Text;
using System.Text.Json;
using Pipeline.Features.Statistics.Performance;
using Pipeline.Sinks.Influx;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Influx;

/// <summary>Tests the responses and behavior of InfluxDB releases other than the one that this test run uses.</summary>
public sealed class InfluxVersionsTests
{
    const string Points = "efficiency_events,user_id=u count=1i 1\nefficiency_events,user_id=v count=1i 2\n";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("max-values-per-tag = 3", "values-per-tag")]
    [InlineData("max-series-per-database = 3", "series-per-database")]
    public async Task Exceeding_a_cardinality_limit_of_InfluxDB_1_counts_as_an_outage_and_not_as_invalid_data(
        string limit,
        string named
    )
    {
        await using var influx = await OwnInfluxV1.StartAsync(limit, "index-version = \"inmem\"");
        await using var store = await influx.NewStoreAsync();
        using var writer = new InfluxWriter(
            new InfluxOptions
            {
                Url = influx.Url,
                Api = InfluxApi.V1,
                Bucket = store.Bucket,
            }
        );
        for (var user = 0; user < 3; user++)
            Assert.Equal(
                0,
                await writer.WriteAsync(
                    Encoding.UTF8.GetBytes($"efficiency_events,user_id=u{user} count=1i 1"),
                    Cancellation
                )
            );
        var full = await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            writer.WriteAsync("efficiency_events,user_id=new count=1i 1"u8.ToArray(), Cancellation)
        );
        Assert.Contains(named, full.Message, StringComparison.Ordinal);
        Assert.Contains("raise it", full.Message, StringComparison.Ordinal);
        // Points of existing users are still accepted.
        Assert.Equal(0, await writer.WriteAsync("efficiency_events,user_id=u1 count=1i 2"u8.ToArray(), Cancellation));
    }

    [Fact]
    public async Task Writes_work_with_a_private_CA_and_the_error_identifies_a_wrong_CA_or_password()
    {
        using var authority = new TestCertificateAuthority();
        using var otherAuthority = new TestCertificateAuthority();
        await using var influx = await OwnInfluxV1.StartEncryptedAsync(authority, "pipeline:secret-of-influxdb");
        await influx.QueryAsync("CREATE DATABASE points");
        async Task<int> WriteAsync(string pem, string password)
        {
            var file = Path.GetTempFileName();
            await File.WriteAllTextAsync(file, pem, Cancellation);
            using var writer = new InfluxWriter(
                new InfluxOptions
                {
                    Url = influx.Url,
                    CaFile = file,
                    Api = InfluxApi.V1,
                    Bucket = "points",
                    Token = $"pipeline:{password}",
                }
            );
            File.Delete(file);
            return await writer.WriteAsync(Encoding.UTF8.GetBytes(Points), Cancellation);
        }
        Assert.Equal(0, await WriteAsync(authority.Pem, "secret-of-influxdb"));
        var error = await Assert.ThrowsAsync<InfluxUnavailableException>(() => WriteAsync(authority.Pem, "another"));
        Assert.Contains("authorization failed", error.Message, StringComparison.Ordinal);
        error = await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            WriteAsync(otherAuthority.Pem, "secret-of-influxdb")
        );
        Assert.Contains(
            "certificate cannot be verified with Pipeline:Influx:CaFile",
            error.Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("1.8.10", 400, "partial write: points beyond retention policy dropped=2")]
    [InlineData(
        "1.12.0",
        400,
        "partial write: points beyond retention policy or outside write window dropped=2"
            + " for database: d for retention policy: autogen"
    )]
    [InlineData(
        "1.12.1",
        400,
        "partial write: dropped 2 points outside retention policy or write window: point m at 1970-01-01 dropped"
            + " because it violates a Retention Policy Lower Bound at 2025 to point m dropped=2"
    )]
    [InlineData(
        "1.12.3",
        400,
        "partial write: dropped 2 points outside retention policy of duration 24h0m0s - oldest point m at 1970"
            + " dropped because it violates a Retention Policy Lower Bound dropped=2"
    )]
    [InlineData(
        "1.12.3",
        400,
        "partial write: dropped 1 points outside retention policy of duration 24h0m0s"
            + " and 1 points outside write window (-6h0m0s to 1h0m0s) - oldest point m dropped=2"
    )]
    [InlineData(
        "v2.0.4",
        500,
        "unexpected error writing points to database: partial write: points beyond retention policy dropped=2"
    )]
    [InlineData(
        "v2.7.12",
        422,
        "failure writing points to database: partial write: dropped 2 points outside retention policy"
            + " of duration 1h0m0s - oldest point m dropped=2"
    )]
    public async Task Points_dropped_by_retention_are_recognized_in_the_error_message_of_every_release(
        string version,
        int status,
        string message
    )
    {
        await using var influx = await FakeInflux.StartAsync(version);
        influx.Write = (
            status,
            JsonSerializer.Serialize(
                new Dictionary<string, string> { [version[0] == 'v' ? "message" : "error"] = message }
            )
        );
        using var writer = new InfluxWriter(
            new InfluxOptions { Url = influx.Url, Api = version[0] == 'v' ? InfluxApi.V2 : InfluxApi.V1 }
        );
        Assert.Equal(2, await writer.WriteAsync(Encoding.UTF8.GetBytes(Points), Cancellation));
    }

    [Fact]
    public async Task InfluxDB_3_accepts_points_and_returns_series_through_its_own_query_API()
    {
        await using var influx = await FakeInflux.StartAsync("3.4.1");
        var settings = new InfluxOptions { Url = influx.Url, Bucket = "events" };
        using var writer = new InfluxWriter(settings);
        Assert.Equal(0, await writer.WriteAsync(Encoding.UTF8.GetBytes(Points), Cancellation));
        influx.Write = (422, """{"error":"Adding a new database would exceed limit of 5 databases","data":null}""");
        await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            writer.WriteAsync("acme", Encoding.UTF8.GetBytes(Points), Cancellation)
        );
        influx.Rows = """
            [{"iox::measurement":"efficiency_events","time":"2024-05-01T12:05:00","fps":30.5},
             {"iox::measurement":"efficiency_events","time":"2024-05-01T12:00:00","fps":60,"load_time":null}]
            """;
        using var reader = new PerformanceReader(settings);
        var noon = new DateTime(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);
        var series = await reader.ReadAsync(
            new PerformanceQuery("p' OR 1=1", noon, noon.AddHours(1), TimeSpan.FromMinutes(5)),
            Cancellation
        );
        Assert.Equal([new(noon, 60), new(noon.AddMinutes(5), 30.5)], series.Fps);
        Assert.Empty(series.LoadTime);
        var request = Uri.UnescapeDataString(influx.Requests.Last());
        Assert.StartsWith("GET /api/v3/query_influxql?db=events&", request, StringComparison.Ordinal);
        // The caller's input is sent as a parameter in this API too.
        Assert.DoesNotContain(
            "OR 1=1",
            request[..request.IndexOf("&params=", StringComparison.Ordinal)],
            StringComparison.Ordinal
        );
        influx.Rows = "no rows";
        await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            reader.ReadAsync(new PerformanceQuery("p", noon, noon.AddHours(1), TimeSpan.FromMinutes(5)), Cancellation)
        );
    }

    [Fact]
    public async Task Retention_changes_and_point_deletion_are_reported_as_unsupported_on_InfluxDB_3()
    {
        await using var influx = await FakeInflux.StartAsync("3.4.1");
        var settings = new InfluxOptions { Url = influx.Url, Bucket = "events" };
        using var retention = new InfluxRetention(settings);
        var result = await retention.EnsureAsync(TimeSpan.FromDays(30), Cancellation);
        Assert.Null(result.InForce);
        Assert.Contains(
            "influxdb3 create database --retention-period 720h events",
            result.Problem,
            StringComparison.Ordinal
        );
        using var erasure = new InfluxErasure(settings);
        Assert.False(await erasure.CanDeletePointsAsync(Cancellation));
        using var testServer = new InfluxErasure(new InfluxOptions { Url = TestServers.InfluxUrl });
        Assert.True(await testServer.CanDeletePointsAsync(Cancellation));
    }
}
