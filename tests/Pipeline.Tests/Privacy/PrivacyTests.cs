using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Privacy;

/// <summary>Events are processed in the same way when all privacy options are enabled.</summary>
[Slow]
public sealed class PrivacyTests
{
    const string Event =
            """{"event_id":"0190a2c4-5b1e-7c3d-8a5f-0123456789ab","event_type":"error","timestamp":"2024-05-01T00:00:00Z","user_id":"ada","project_id":"p","data":{"type":"t","message":"m"}}""",
        // These two are produced directly to the topic with the real user id. The second has no project.
        Before =
            """{"event_type":"error","timestamp":"2024-05-01T00:01:00Z","user_id":"ada","project_id":"p","data":{"type":"t","message":"m"}}""",
        Broken =
            """{"event_type":"error","timestamp":"2024-05-01T00:02:00Z","user_id":"ada","data":{"type":"t","message":"m"}}""";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_pseudonymized_user_is_queried_redriven_and_erased_by_their_real_id()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var key = new string('5', 64);
        (string, string)[] keys =
        [
            ("Pipeline__Privacy__DeadLetterKeys__0__Id", "k"),
            ("Pipeline__Privacy__DeadLetterKeys__0__Key", key),
        ];
        await pipeline.StartProcessorsAsync(keys);
        var ingest = await pipeline.StartIngestAsync([
            .. keys,
            ("Pipeline__Privacy__PseudonymKey", key),
            ("Pipeline__Ingest__Operations", "true"),
        ]);
        // The event is sent twice and stored once.
        foreach (var batch in (string[])["1", "2"])
            await PostAsync(ingest, "events/batch", $$"""{"batch_id":"{{batch}}","events":[{{Event}}]}""");
        await pipeline.Topic.PublishAsync([
            .. new[] { Before, Broken }.Select(e => new TopicRecord("ada"u8.ToArray(), Encoding.UTF8.GetBytes(e))),
        ]);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(
            ["dead_lettered 1", "duplicate 1", "stored 2"],
            await pipeline.Database.RowsAsync("SELECT outcome || ' ' || n FROM pipeline.outcomes ORDER BY 1", r =>
                r.GetString(0)
            )
        );
        Assert.Equal(2, await EventsAsync(ingest));
        Assert.Equal(
            "k",
            await pipeline.Database.ValueAsync<string>(
                "SELECT sealed_by FROM pipeline.dead_letters WHERE position('user_id'::bytea IN value) = 0"
            )
        );

        var redriven = await PostAsync(
            ingest,
            "ops/dead-letters/redrive",
            """{"patch":[{"op":"add","path":"/project_id","value":"p"}]}"""
        );
        Assert.Equal("produced", (string?)redriven["outcomes"]![0]!["outcome"]);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(3, await EventsAsync(ingest));

        await pipeline.Topic.PublishAsync([new TopicRecord("ada"u8.ToArray(), Encoding.UTF8.GetBytes(Broken))]);
        await pipeline.WaitUntilStoredAsync();
        using var accepted = await PipelineUnderTest.Http.DeleteAsync(
            new Uri(ingest.Url, "api/v1/events/events/ada"),
            Cancellation
        );
        await Until.DoneAsync(
            "the erasure is done",
            async () => (string?)(await GetAsync(ingest, accepted.Headers.Location!.OriginalString[8..]))["status"],
            status => status == "done"
        );
        Assert.Equal(0, await EventsAsync(ingest));
        foreach (var table in (string[])["events", "dead_letters"])
            Assert.Equal(0, await pipeline.Database.ValueAsync<long>($"SELECT count(*) FROM pipeline.{table}"));
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    static async Task<int> EventsAsync(HostProcess ingest) =>
        (int)(await GetAsync(ingest, "events/stats/ada"))["events"]!;

    static async Task<JsonNode> GetAsync(HostProcess ingest, string path) =>
        (await PipelineUnderTest.Http.GetFromJsonAsync<JsonNode>(new Uri(ingest.Url, $"api/v1/{path}"), Cancellation))!;

    static async Task<JsonNode> PostAsync(HostProcess ingest, string path, string body)
    {
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(ingest.Url, $"api/v1/{path}"),
            new StringContent(body, Encoding.UTF8, "application/json"),
            Cancellation
        );
        var text = await response.Content.ReadAsStringAsync(Cancellation);
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }
}
