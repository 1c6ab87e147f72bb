using System.Globalization;
using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.EventPath;

/// <summary>
/// Wrong client clocks, and delivery delays that look like them. An event must get one time, which is the same in both
/// stores.
/// </summary>
[Slow]
public sealed class ClockTests
{
    static readonly DateTime Now = Seconds(DateTime.UtcNow);

    [Fact]
    public async Task A_late_batch_keeps_its_times_and_a_skewed_clock_is_corrected_in_both_stores()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2, withInflux: true);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync();
        // One batch is resent unchanged after two hours, and another comes from a nine-month-old archive.
        await SendAsync(ingest, "resent", Now.AddHours(-2).AddMinutes(-1), sentAt: Now.AddHours(-2));
        await SendAsync(ingest, "archive", Now.AddDays(-270), sentAt: Now.AddDays(-269));
        // The clock is three hours fast, and the same batch is sent twice.
        for (var i = 0; i < 2; i++)
            await SendAsync(ingest, "fast", Now.AddHours(3).AddMinutes(-1), sentAt: Now.AddHours(3));
        // A slow clock is detected only from the attempt's send time, regardless of sent_at in the body.
        await SendAsync(
            ingest,
            "slow",
            Now.AddHours(-5).AddMinutes(-1),
            sentAt: Now.AddHours(-7),
            attempt: Now.AddHours(-5)
        );
        await SendAsync(
            ingest,
            "slow-beacon",
            Now.AddHours(-5).AddMinutes(-1),
            sentAt: null,
            attempt: Now.AddHours(-5),
            inQuery: true
        );
        await SendAsync(ingest, "right", Now.AddHours(-5), sentAt: Now.AddHours(3), attempt: Now);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(new Outcomes(Stored: 6, Duplicate: 1), await pipeline.Database.OutcomesAsync());

        var stored = (
            await pipeline.Database.RowsAsync("SELECT user_id, occurred_at FROM pipeline.events", r =>
                (r.GetString(0), r.GetDateTime(1))
            )
        ).ToDictionary();
        Assert.Equal(
            (Now.AddHours(-2).AddMinutes(-1), Now.AddDays(-270), Now.AddHours(-5)),
            (stored["resent"], stored["archive"], stored["right"])
        );
        foreach (var corrected in (string[])["fast", "slow", "slow-beacon"])
            Assert.InRange(stored[corrected], Now.AddMinutes(-1), DateTime.UtcNow.AddSeconds(-59));
        Assert.Equal(
            ["right", "slow", "slow-beacon"],
            await pipeline.Database.RowsAsync(
                "SELECT user_id FROM pipeline.events WHERE attempt_sent_at_ms IS NOT NULL ORDER BY 1",
                r => r.GetString(0)
            )
        );

        foreach (var user in (string[])["fast", "slow", "slow-beacon"])
            Assert.Equal(
                [42.0],
                await Until.TrueAsync(
                    $"the frame rate of {user} appears in the last hour",
                    TimeSpan.FromSeconds(60),
                    () => FramesAsync(ingest, user),
                    frames => frames.Count > 0
                )
            );
        await Until.TrueAsync(
            "InfluxDB has one point for each event",
            TimeSpan.FromSeconds(60),
            pipeline.Influx!.PointsAsync,
            points => points == 6
        );
    }

    /// <summary>
    /// If a duplicate is delayed by more than the clock is ahead, it doesn't appear to need a correction. It must still
    /// get the time of the original.
    /// </summary>
    [Theory]
    [InlineData(60)]
    [InlineData(3600)]
    public async Task A_duplicate_received_later_overwrites_the_point_of_the_original(int laterSeconds)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var (received, sent) = (Now.AddHours(-3), Now.AddHours(-3).AddSeconds(62));
        await pipeline.Topic.PublishAsync([
            Copy("u", received, sent),
            Copy("u", received.AddSeconds(1), sent),
            Copy("u", received.AddSeconds(laterSeconds), sent),
            Copy("last", received, sent),
        ]);
        await pipeline.StartProcessorsAsync();
        await WaitForPointAsync(pipeline, "last");
        Assert.Equal(1, (await pipeline.Influx!.CountsAsync("user_id"))["u"]);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(
            received.AddSeconds(-10),
            await pipeline.Database.ValueAsync<DateTime>("SELECT occurred_at FROM pipeline.events WHERE user_id = 'u'")
        );
    }

    [Fact]
    [Release]
    public async Task A_duplicate_received_after_another_users_erasure_overwrites_the_point_of_the_original()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        var (received, sent) = (Now.AddHours(-3), Now.AddHours(-3).AddSeconds(62));
        await pipeline.Topic.PublishAsync([Copy("u", received, sent), Copy("other", received, sent)]);
        await WaitForPointAsync(pipeline, "other");
        await ReplayRulesTests.EraseAsync(ingest, "other");
        await pipeline.Topic.PublishAsync([Copy("u", received.AddHours(1), sent), Copy("last", received, sent)]);
        await WaitForPointAsync(pipeline, "last");
        Assert.Equal(1, (await pipeline.Influx!.CountsAsync("user_id"))["u"]);
    }

    static Task WaitForPointAsync(PipelineUnderTest pipeline, string user) =>
        Until.TrueAsync(
            $"InfluxDB has the point of {user}",
            TimeSpan.FromSeconds(60),
            () => pipeline.Influx!.CountsAsync("user_id"),
            points => points.ContainsKey(user)
        );

    /// <summary>An event that was ten seconds old when it was sent, from a clock that is 62 seconds ahead.</summary>
    static TopicRecord Copy(string user, DateTime received, DateTime sent)
    {
        var header = string.Create(CultureInfo.InvariantCulture, $"1;{Ms(received)};default;b-{user};0;{Ms(sent)};;");
        return new TopicRecord(
            Encoding.UTF8.GetBytes("key"),
            Encoding.UTF8.GetBytes(Event(user, sent.AddSeconds(-10))),
            Headers: new Headers { { "ingest", Encoding.ASCII.GetBytes(header) } }
        );
    }

    static string Event(string user, DateTime at) =>
        $$"""{"event_type":"performance","timestamp":"{{Text(at)}}","user_id":"{{user}}","project_id":"clocks","data":{"fps":42} }""";

    static async Task SendAsync(
        HostProcess ingest,
        string user,
        DateTime at,
        DateTime? sentAt,
        DateTime? attempt = null,
        bool inQuery = false
    )
    {
        var body =
            $$"""{"batch_id":"{{user}}","sent_at":{{(sentAt is { } sent ? $"\"{Text(sent)}\"" : "null")}},"events":[{{Event(user, at)}}]}""";
        var query = inQuery ? $"?attempt_sent_at={Text(attempt!.Value)}" : "";
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(ingest.Url, "api/v1/events/batch" + query))
        {
            Content = new StringContent(body, Encoding.UTF8, "application/json"),
        };
        if (attempt is { } stamp && !inQuery)
            request.Headers.Add("X-Sent-At", Text(stamp));
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    static async Task<List<double>> FramesAsync(HostProcess ingest, string user)
    {
        using var json = JsonDocument.Parse(
            await PipelineUnderTest.Http.GetStringAsync(
                new Uri(ingest.Url, $"api/v1/events/performance/clocks?range=1h&user_id={user}")
            )
        );
        return
        [
            .. json
                .RootElement.GetProperty("metrics")
                .GetProperty("fps")
                .EnumerateArray()
                .Select(p => p.GetProperty("value").GetDouble()),
        ];
    }

    static string Text(DateTime time) => time.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    static long Ms(DateTime time) => new DateTimeOffset(time).ToUnixTimeMilliseconds();

    static DateTime Seconds(DateTime time) => time.AddTicks(-(time.Ticks % TimeSpan.TicksPerSecond));
}
