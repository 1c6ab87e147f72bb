using System.Text;
using Pipeline.Sinks.Influx;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Influx;

public sealed class InfluxRetentionTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_bucket_gets_the_configured_retention_even_if_its_shards_are_longer()
    {
        // The new bucket has a shard duration of twenty years.
        await using var store = await InfluxStore.CreateAsync($"retention_{Guid.NewGuid():N}");
        using var retention = new InfluxRetention(Settings(store));
        foreach (var days in (int[])[90, 365, 1])
            Assert.Equal(
                new PointRetention(TimeSpan.FromDays(days), null),
                await retention.EnsureAsync(TimeSpan.FromDays(days), Cancellation)
            );
        Assert.Equal(
            new PointRetention(TimeSpan.FromDays(1), null),
            await retention.EnsureAsync(TimeSpan.FromDays(1), Cancellation)
        );
    }

    [Fact]
    public async Task Points_beyond_the_retention_are_dropped_and_the_rest_of_the_write_is_stored()
    {
        await using var store = await InfluxStore.CreateAsync($"retention_{Guid.NewGuid():N}");
        using var retention = new InfluxRetention(Settings(store));
        Assert.Null((await retention.EnsureAsync(TimeSpan.FromDays(30), Cancellation)).Problem);
        using var writer = new InfluxWriter(Settings(store));
        var now = (DateTime.UtcNow - DateTime.UnixEpoch).Ticks * 100;
        var old = now - (60L * 24 * 3600 * 1_000_000_000);
        var mixed = Encoding.UTF8.GetBytes(
            $"efficiency_events,user_id=u count=1i {old}\nefficiency_events,user_id=u count=1i {now}\nefficiency_events,user_id=u count=1i {old + 1}"
        );
        // InfluxDB 1.x responds the same way to a write with unparsable lines, so the caller resends it in smaller
        // parts.
        if (store.IsV1)
            await Assert.ThrowsAsync<InfluxRejectedException>(() => writer.WriteAsync(mixed, Cancellation));
        else
            Assert.Equal(2, await writer.WriteAsync(mixed, Cancellation));
        Assert.Equal(
            1,
            await writer.WriteAsync(Encoding.UTF8.GetBytes($"efficiency_events,user_id=u count=1i {old}"), Cancellation)
        );
        Assert.Equal(
            0,
            await writer.WriteAsync(
                Encoding.UTF8.GetBytes($"efficiency_events,user_id=u count=1i {now + 1}"),
                Cancellation
            )
        );
        Assert.Equal(2, await store.PointsAsync());
        // Invalid data is still rejected when the write also has expired points.
        await Assert.ThrowsAsync<InfluxRejectedException>(() =>
            writer.WriteAsync(
                Encoding.UTF8.GetBytes(
                    $"efficiency_events,user_id=u count=1i {old}\nefficiency_events,user_id=u count=1.5 {now + 2}"
                ),
                Cancellation
            )
        );
    }

    [Theory]
    [InlineData("beyond retention policy dropped=0")]
    [InlineData("partial write: points beyond retention policy dropped=1")]
    [InlineData("dropped 1 points outside retention policy")]
    public async Task Sender_text_that_an_error_quotes_is_not_mistaken_for_a_retention_error(string text)
    {
        await using var store = await InfluxStore.CreateAsync($"retention_{Guid.NewGuid():N}");
        using var writer = new InfluxWriter(Settings(store));
        // The response quotes the line, because its timestamp is invalid.
        await Assert.ThrowsAsync<InfluxRejectedException>(() =>
            writer.WriteAsync(
                Encoding.UTF8.GetBytes($"efficiency_events,user_id=u action=\"{text}\",count=1i 99999999999999999999"),
                Cancellation
            )
        );
        // The response also quotes the name of a field with a type conflict.
        var name = text.Replace(" ", "\\ ", StringComparison.Ordinal).Replace("=", "\\=", StringComparison.Ordinal);
        var now = (DateTime.UtcNow - DateTime.UnixEpoch).Ticks * 100;
        Assert.Equal(
            0,
            await writer.WriteAsync(Encoding.UTF8.GetBytes($"efficiency_events,user_id=u {name}=1 {now}"), Cancellation)
        );
        await Assert.ThrowsAsync<InfluxRejectedException>(() =>
            writer.WriteAsync(
                Encoding.UTF8.GetBytes($"efficiency_events,user_id=u {name}=true {now + 1}"),
                Cancellation
            )
        );
    }

    [Fact]
    public async Task A_wrong_token_or_a_missing_bucket_is_reported_as_a_problem_without_throwing()
    {
        if (TestServers.InfluxIsV1)
            Assert.Skip("This test needs InfluxDB 2. Set INFLUXD to its binary.");
        var settings = new InfluxOptions
        {
            Url = TestServers.InfluxUrl,
            Token = "wrong",
            Org = TestServers.InfluxOrg,
        };
        using var unauthorized = new InfluxRetention(settings);
        var result = await unauthorized.EnsureAsync(TimeSpan.FromDays(30), Cancellation);
        Assert.Null(result.InForce);
        Assert.StartsWith("401", result.Problem, StringComparison.Ordinal);
        settings = new InfluxOptions
        {
            Url = TestServers.InfluxUrl,
            Token = TestServers.InfluxToken,
            Org = TestServers.InfluxOrg,
            Bucket = "missing",
        };
        using var missingBucket = new InfluxRetention(settings);
        Assert.StartsWith(
            "404",
            (await missingBucket.EnsureAsync(TimeSpan.FromDays(30), Cancellation)).Problem,
            StringComparison.Ordinal
        );
        using var unreachable = new InfluxRetention(new InfluxOptions { Url = new Uri("http://127.0.0.1:1") });
        await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            unreachable.EnsureAsync(TimeSpan.FromDays(30), Cancellation)
        );
    }

    /// <summary>
    /// InfluxDB 2 also accepts v1 statements. It reports policies with infinite retention, whatever the bucket's
    /// retention is, and rejects the statement that changes them.
    /// </summary>
    [Fact]
    public async Task The_v1_API_reports_a_policy_that_cannot_be_changed()
    {
        if (TestServers.InfluxIsV1)
            Assert.Skip("This test needs InfluxDB 2. Set INFLUXD to its binary.");
        await using var store = await InfluxStore.CreateAsync($"retention_{Guid.NewGuid():N}");
        var settings = Settings(store);
        settings.Api = InfluxApi.V1;
        settings.Token = $"any:{store.Token}";
        using var retention = new InfluxRetention(settings);
        var result = await retention.EnsureAsync(TimeSpan.FromDays(60), Cancellation);
        Assert.Null(result.InForce);
        Assert.Contains("ALTER RETENTION POLICY", result.Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void The_ALTER_statement_quotes_the_policy_and_the_database_as_identifiers()
    {
        Assert.Equal(
            "ALTER RETENTION POLICY \"autogen\" ON \"a\\\"b\" DURATION 2592000s",
            InfluxRetention.AlterStatement("a\"b", "autogen", TimeSpan.FromDays(30), null)
        );
        Assert.Equal(
            "ALTER RETENTION POLICY \"p\\\\q\" ON \"d\" DURATION 3600s SHARD DURATION 3600s",
            InfluxRetention.AlterStatement("d", "p\\q", TimeSpan.FromHours(1), TimeSpan.FromHours(1))
        );
    }

    [Theory]
    [InlineData("0s", 0)]
    [InlineData("168h0m0s", 168 * 3600)]
    [InlineData("1h30m5s", 5405)]
    public void Durations_are_parsed_in_the_v1_format(string text, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), InfluxRetention.ParseDuration(text));

    [Fact]
    public void Parsing_an_invalid_duration_throws() =>
        Assert.Throws<InfluxUnavailableException>(() => InfluxRetention.ParseDuration("soon"));

    static InfluxOptions Settings(InfluxStore store) =>
        new()
        {
            Url = store.Url,
            Api = store.IsV1 ? InfluxApi.V1 : InfluxApi.V2,
            Token = store.Token,
            Org = TestServers.InfluxOrg.Length > 0 ? TestServers.InfluxOrg : "pipeline",
            Bucket = store.Bucket,
        };
}
