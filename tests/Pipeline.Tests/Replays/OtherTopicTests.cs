using System.Text;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary>
/// Replays with several event topics: a replay of one topic, and a full replay after a topic is no longer consumed.
/// </summary>
[Release]
public sealed class OtherTopicTests
{
    const int Own = 300,
        Others = 200;

    [Fact]
    public async Task Events_of_a_topic_that_is_no_longer_configured_are_replayed_with_their_tenant_and_promoted()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await using var other = await TestTopic.CreateAsync($"{pipeline.Topic.Name}.other", 1);
        var processors = await pipeline.StartProcessorsAsync(
            ("Pipeline__Kafka__EventTopics__1__Name", other.Name),
            ("Pipeline__Kafka__EventTopics__1__Tenant", "acme"),
            ("Pipeline__Kafka__EventTopics__1__TrustHeaders", "false")
        );
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        await pipeline.Topic.PublishAsync(Enumerable.Range(0, Own).Select(Event));
        await other.PublishAsync([
            .. Enumerable.Range(Own, Others - 1).Select(Event),
            // The header names another tenant, but this topic's headers are not trusted.
            new TopicRecord(
                null,
                "{"u8.ToArray(),
                Headers: new Headers { { "ingest", "1;1772445600000;evil;b;0;1772445600000;;"u8.ToArray() } }
            ),
        ]);
        await pipeline.WaitForStoredOffsetsAsync(Own + Others);
        var before = await StoredAsync(pipeline, "rev_1");
        Assert.Equal(["acme 199", "acme dead letters 1", "default 300"], before);
        async Task<JsonNode> RunAsync(params string[] arguments)
        {
            var (code, output) = await CommandLineTests.RunAsync(ingest.Url, ["replay", .. arguments, "--json"]);
            Assert.True(code == 0, $"{string.Join(' ', arguments)}: {output}");
            return JsonNode.Parse(output)!;
        }

        var part = (await RunAsync("start", "--name", "part", "--topic", other.Name, "--wait"))[0]!;
        Assert.Equal((Others, 0, other.Name), ((int)part["passed"]!, (int)part["left"]!, (string?)part["topics"]![0]));
        var diff = await RunAsync("diff", "part", "--tolerance", "0.01");
        Assert.Equal((0.01, 0), ((double)diff["tolerance"]!, (int)diff["differing"]! + (int)diff["only_live"]!));

        Assert.Equal(0, await processors.StopAsync(TimeSpan.FromSeconds(30)));
        await pipeline.StartProcessorsAsync();
        Assert.Equal(
            1,
            (
                await CommandLineTests.RunAsync(ingest.Url, "replay", "start", "--name", "wrong", "--topic", other.Name)
            ).Code
        );
        var (_, wrong) = await new ReplayCalls(ingest).SendAsync(HttpMethod.Get, "/wrong");
        Assert.Equal(
            $"{other.Name} is not an event topic. The event topics are {pipeline.Topic.Name}.",
            wrong.GetProperty("error").GetString()
        );

        Assert.Equal(0, (int)(await RunAsync("start", "--name", "all", "--wait"))[0]!["left"]!);
        Assert.Equal("live", (string?)(await RunAsync("promote", "all", "--wait"))[0]!["state"]);
        var live = await pipeline.Database.ValueAsync<string>("SELECT revision FROM control.live");
        Assert.NotEqual("rev_1", live);
        Assert.Equal(before, await StoredAsync(pipeline, live));

        await RunAsync("discard", "part", "--wait");
        await AssertGoneAfterAWeekAsync(pipeline, live);
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    /// <summary>After a week, the replaced revision is no longer kept for a rollback.</summary>
    static async Task AssertGoneAfterAWeekAsync(PipelineUnderTest pipeline, string live)
    {
        await pipeline.Database.RowsAsync(
            "UPDATE control.replays SET replaced_at = replaced_at - interval '7 days' WHERE revision = 'rev_1'",
            _ => 0
        );
        await Until.DoneAsync(
            "the replaced revision is dropped",
            () =>
                pipeline.Database.RowsAsync(
                    "SELECT nspname::text FROM pg_namespace WHERE nspname ~ '^rev_' UNION ALL SELECT name FROM control.replays ORDER BY 1",
                    r => r.GetString(0)
                ),
            left => left is ["all", var revision, "wrong"] && revision == live
        );
    }

    static Task<List<string>> StoredAsync(PipelineUnderTest pipeline, string revision) =>
        pipeline.Database.RowsAsync(
            $"""
            SELECT tenant || ' ' || count(*) FROM {revision}.events GROUP BY tenant
            UNION ALL SELECT tenant || ' dead letters ' || count(*) FROM {revision}.dead_letters GROUP BY tenant ORDER BY 1
            """,
            r => r.GetString(0)
        );

    static TopicRecord Event(int number) =>
        new(
            Encoding.UTF8.GetBytes($"u{number}"),
            Encoding.UTF8.GetBytes(
                $$$"""{"event_type":"annotation","timestamp":"2026-03-02T10:00:00Z","user_id":"u{{{number}}}","project_id":"p","data":{"type":"create","annotationType":"box","duration":60000,"success":true}}"""
            )
        );
}
