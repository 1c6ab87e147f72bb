using System.Text;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Privacy;

/// <summary>A user is erased while their events keep arriving and processors are killed.</summary>
[Slow]
public sealed class ErasureTests
{
    const string User = "é \"quoted\\\" '; DROP TABLE control.erasures;--",
        Other = "other";

    [Fact]
    [ChildProcess("Processors")]
    public async Task An_erased_user_stays_erased_despite_resends_and_kills_and_starts_from_zero_on_return()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(3, withInflux: true);
        (string, string)[] quick = [("Pipeline__Influx__Timeout", "00:00:02")];
        var processors = await pipeline.StartProcessorsAsync(quick);
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        for (var batch = 0; batch < 20; batch++)
            await SendAsync(ingest, $"before-{batch}", batch);
        // One dead letter belongs to the user, and one to another user.
        await pipeline.Topic.PublishAsync([Invalid(User), Invalid(Other)]);
        await pipeline.WaitUntilStoredAsync();
        await Until.DoneAsync("InfluxDB has their points", pipeline.Influx!.PointsAsync, points =>
            points == 2 * 20 * 50
        );

        // These batches are accepted before the erasure request. The first processor is killed, so another one stores
        // them after the request.
        processors.Signal(HostProcess.SigKill);
        for (var batch = 20; batch < 30; batch++)
            await SendAsync(ingest, $"before-{batch}", batch);
        var erasure = await EraseAsync(ingest, User);
        Assert.Equal("pending", erasure.GetProperty("status").GetString());
        var second = await pipeline.StartProcessorsAsync(quick);
        await pipeline.WaitForStoredOffsetsAsync(2 * 21 * 50);
        second.Signal(HostProcess.SigKill);
        await pipeline.StartProcessorsAsync(quick);
        var receipt = await DoneAsync(ingest, erasure);

        var stores = receipt
            .GetProperty("stores")
            .EnumerateArray()
            .ToDictionary(s => s.GetProperty("store").GetString()!, s => s.GetProperty("deleted"));
        Assert.Equal(["influxdb", "postgres"], stores.Keys.Order());
        Assert.True(stores["postgres"].GetProperty("events").GetInt64() > 0);
        Assert.Equal(1, stores["postgres"].GetProperty("dead_letters").GetInt64());
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.erasures WHERE user_id IS NOT NULL")
        );

        // A client resends everything.
        for (var batch = 0; batch < 30; batch++)
            await SendAsync(ingest, $"before-{batch}", batch);
        await pipeline.WaitUntilStoredAsync();
        await AssertErasedAsync(pipeline, ingest);

        // The user returns.
        await SendAsync(ingest, "after", 99);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(50, (await StatisticsAsync(ingest, User)).GetProperty("events").GetInt64());
        await Until.DoneAsync(
            "InfluxDB has the user's new points",
            async () => (await pipeline.Influx!.CountsAsync("user_id")).Values.Order().ToList(),
            counts => counts.SequenceEqual([50, 31 * 50])
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
        // Last, because it skips the test on the embedded broker.
        await AssertExpiriesAsync(pipeline, receipt);
    }

    /// <summary>Calculates the expected expiry from the topic's settings, which are the broker's defaults.</summary>
    static async Task AssertExpiriesAsync(PipelineUnderTest pipeline, JsonElement receipt)
    {
        // The receipt also lists the request and result topics if they exist.
        var stores = receipt.GetProperty("by_age").EnumerateArray().ToLookup(e => e.GetProperty("store").GetString());
        var (kafka, rabbit) = (
            Assert.Single(stores["kafka"], e => e.GetProperty("name").GetString() == pipeline.Topic.Name),
            Assert.Single(stores["rabbitmq"])
        );
        // These processors have no RabbitMQ.
        Assert.Equal(
            (JsonValueKind.Null, true),
            (
                rabbit.GetProperty("expires_by").ValueKind,
                rabbit.GetProperty("note").GetString()!.StartsWith("not known", StringComparison.Ordinal)
            )
        );
        TestServers.NeedsRealKafka("topic settings");
        var kept = TimeSpan.FromMilliseconds(
            await pipeline.Topic.SettingMsAsync("retention.ms")
                + await pipeline.Topic.SettingMsAsync("segment.ms")
                + await pipeline.Topic.SettingMsAsync("file.delete.delay.ms")
        );
        Assert.True(kept > TimeSpan.Zero);
        Assert.Equal(
            receipt.GetProperty("requested_at").GetDateTime() + kept,
            kafka.GetProperty("expires_by").GetDateTime(),
            TimeSpan.FromMilliseconds(1)
        );
    }

    static async Task AssertErasedAsync(PipelineUnderTest pipeline, HostProcess ingest)
    {
        foreach (var table in (string[])["events", "activity", "members", "dead_letters"])
            Assert.Equal(
                (table, 0),
                (
                    table,
                    await pipeline.Database.ValueAsync<long>(
                        table == "dead_letters"
                            ? "SELECT count(*) FROM pipeline.dead_letters WHERE position('quoted'::bytea IN value) > 0"
                            : $"SELECT count(*) FROM rev_1.{table} WHERE user_id LIKE '%quoted%'"
                    )
                )
            );
        Assert.Equal(1, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"));
        Assert.False((await StatisticsAsync(ingest, User)).GetProperty("known").GetBoolean());
        Assert.Equal(30 * 50, (await StatisticsAsync(ingest, Other)).GetProperty("events").GetInt64());
        await Until.DoneAsync(
            "InfluxDB has only the other user's points",
            () => pipeline.Influx!.CountsAsync("user_id"),
            counts => counts.Count == 1 && counts.GetValueOrDefault(Other) == 30 * 50
        );
    }

    [Fact]
    public async Task An_invalid_range_returns_400_and_an_unknown_erasure_id_returns_404()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        // Ingest becomes ready before the schema exists.
        await Until.DoneAsync("the schema exists", pipeline.Database.HasSchemaAsync, exists => exists);
        foreach (
            var (query, code) in ((string, string)[])
                [
                    ("?from=2024-01-01T00:07:00Z", "unaligned_time"),
                    ("?from=2024-01-02T00:00:00Z&to=2024-01-01T00:00:00Z", "empty_window"),
                    ("?to=x", "invalid_time"),
                    // If this misspelled parameter were ignored, all of the user's events would be erased.
                    ("?form=2024-01-01T00:00:00Z", "invalid_parameter"),
                ]
        )
        {
            using var response = await PipelineUnderTest.Http.DeleteAsync(
                new Uri(ingest.Url, $"api/v1/events/events/u{query}")
            );
            using var problem = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
            Assert.Equal((400, code), ((int)response.StatusCode, problem.RootElement.GetProperty("code").GetString()));
        }
        using var unknown = await PipelineUnderTest.Http.GetAsync(
            new Uri(ingest.Url, $"api/v1/erasures/{Guid.NewGuid()}")
        );
        Assert.Equal(404, (int)unknown.StatusCode);
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.tombstones"));
    }

    static TopicRecord Invalid(string user) =>
        new(
            Encoding.UTF8.GetBytes(user),
            JsonSerializer.SerializeToUtf8Bytes(
                new
                {
                    event_type = "annotation",
                    timestamp = "2024-05-01T00:00:00Z",
                    user_id = user,
                    project_id = "p",
                    data = new { },
                }
            )
        );

    /// <summary>Sends 50 events for each user. The same batch number always gives the same events.</summary>
    static async Task SendAsync(HostProcess ingest, string id, int batch)
    {
        var events =
            from user in (string[])[User, Other]
            from i in Enumerable.Range(0, 50)
            select new
            {
                event_type = "annotation",
                timestamp = new DateTime(2024, 5, 1, 0, 0, 0, DateTimeKind.Utc).AddMinutes(batch).AddSeconds(i),
                user_id = user,
                project_id = "p",
                data = new
                {
                    type = i % 5 == 0 ? "update" : "create",
                    annotationType = "box",
                    duration = 1000,
                    success = true,
                    objectId = $"{batch}-{i / 2}",
                },
            };
        using var response = await PipelineUnderTest.Http.PostAsJsonAsync(
            new Uri(ingest.Url, "api/v1/events/batch"),
            new { batch_id = id, events }
        );
        using var json = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        Assert.Equal("success", json.RootElement.GetProperty("status").GetString());
    }

    static async Task<JsonElement> EraseAsync(HostProcess ingest, string user)
    {
        using var response = await PipelineUnderTest.Http.DeleteAsync(
            new Uri(ingest.Url, $"api/v1/events/events/{Uri.EscapeDataString(user)}")
        );
        Assert.Equal(202, (int)response.StatusCode);
        var receipt = await response.Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal(
            $"/api/v1/erasures/{receipt.GetProperty("erasure_id").GetString()}",
            response.Headers.Location?.ToString()
        );
        return receipt;
    }

    static async Task<JsonElement> DoneAsync(HostProcess ingest, JsonElement erasure)
    {
        var receipt = erasure;
        await Until.DoneAsync(
            "every store is done",
            async () =>
            {
                receipt = await PipelineUnderTest.Http.GetFromJsonAsync<JsonElement>(
                    new Uri(ingest.Url, $"api/v1/erasures/{erasure.GetProperty("erasure_id").GetString()}")
                );
                return receipt.GetRawText();
            },
            _ => receipt.GetProperty("status").GetString() == "done"
        );
        return receipt;
    }

    static Task<JsonElement> StatisticsAsync(HostProcess ingest, string user) =>
        PipelineUnderTest.Http.GetFromJsonAsync<JsonElement>(
            new Uri(ingest.Url, $"api/v1/events/stats/{Uri.EscapeDataString(user)}")
        );
}
