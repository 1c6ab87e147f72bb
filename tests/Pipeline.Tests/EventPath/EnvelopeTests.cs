using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using CloudNative.CloudEvents;
using CloudNative.CloudEvents.Kafka;
using CloudNative.CloudEvents.SystemTextJson;
using Pipeline.Contracts.Events;
using Pipeline.Helpers.Samples;
using Pipeline.Pipeline.Tests.Metrics;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.EventPath;

/// <summary>Records of Schema Registry serializers, the CloudEvents SDK and Kafka Connect, from Kafka to both stores.</summary>
[Slow]
public sealed class EnvelopeTests
{
    const string Id = "0190a2c4-5b1e-7c3d-8a5f-0123456789ab";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Release]
    public async Task An_event_counts_once_in_both_stores_in_any_envelope_even_after_a_replay_and_an_erasure()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var own = Event("own", $"\"event_id\":\"{Id}\",");
        await pipeline.Topic.PublishAsync([
            CloudRecord(ContentMode.Binary, "0", Event("complete")),
            new(null, Wrapped.Framed(Event("framed"))),
            Record(Wrapped.Connect(Event("connect"))),
            // Three copies of one event, which takes its id, type and time from the attributes.
            CloudRecord(ContentMode.Structured, "1", Partial("cloud")),
            CloudRecord(ContentMode.Binary, "1", Partial("cloud")),
            CloudRecord(ContentMode.Structured, "1", Partial("cloud"), asBytes: true),
            // Four copies of an event with an id of its own.
            new(null, Wrapped.Framed(Wrapped.Connect(Wrapped.Quoted(own), "string"))),
            Record(own),
            CloudRecord(ContentMode.Structured, "2", own),
            CloudRecord(ContentMode.Binary, "3", own),
        ]);
        await pipeline.StartProcessorsAsync(("Pipeline__Influx__Timeout", "00:00:03"));
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        await AssertStoredAsync(pipeline, "cloud", "complete", "connect", "framed", "own");
        Assert.Empty(await DeadLettersAsync(pipeline));
        var topicId = await pipeline.Database.ValueAsync<string>("SELECT min(topic_id) FROM pipeline.offsets");
        Assert.Equal(
            [
                EventIdentity.FromCloudEvent("/tool", "1"),
                .. ((int[])[0, 2, 1]).Select(offset => EventIdentity.FromLog(topicId, 0, offset)),
                Guid.Parse(Id),
            ],
            await pipeline.Database.RowsAsync("SELECT event_id FROM pipeline.events ORDER BY user_id", r =>
                r.GetGuid(0)
            )
        );
        var statistics = await StatisticsApiTests.QueryAsync(ingest, "events/stats/cloud");
        Assert.Equal(5000, statistics.GetProperty("total_time").GetDouble());

        var replays = new ReplayCalls(ingest);
        await replays.StartAsync("name=again");
        await replays.CaughtUpAsync("again");
        await replays.AssertMatchesLiveAsync("again");
        await replays.PromoteAsync("again");
        await replays.PointsWrittenAsync("again");
        await ReplayRulesTests.EraseAsync(ingest, "cloud");
        await pipeline.Topic.PublishAsync([
            CloudRecord(ContentMode.Binary, "1", Partial("cloud")),
            CloudRecord(ContentMode.Binary, "4", Partial("later")),
        ]);
        await AssertStoredAsync(pipeline, "complete", "connect", "framed", "later", "own");
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Fact]
    public async Task Dead_letters_keep_their_envelope_name_their_cause_and_can_be_patched()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        string Invalid(string json) => json.Replace("\"streets\"", "null", StringComparison.Ordinal);
        (string Fingerprint, TopicRecord Record)[] rejected =
        [
            ("conflicting_duplicate:event_id", CloudRecord(ContentMode.Structured, "1", Partial("other"))),
            ("unsupported_format:binary", new(null, [.. Wrapped.Frame, .. Wrapped.Avro])),
            ("unsupported_format:binary", new(null, [.. Wrapped.Frame, 0, .. Wrapped.Protobuf])),
            ("malformed_json:null_record", new("ann"u8.ToArray(), null)),
            ("not_an_object:array", Record($"[{Event("ann")}]")),
            ("unsupported_format:debezium", Record(Wrapped.Connect(Wrapped.Debezium("c", "null", Event("row"))))),
            ("missing_field:project_id", new(null, Wrapped.Framed(Invalid(Event("framed"))))),
            ("missing_field:project_id", CloudRecord(ContentMode.Binary, "2", Invalid(Partial("binary")))),
            ("missing_field:project_id", CloudRecord(ContentMode.Structured, "3", Invalid(Partial("bytes")), true)),
            ("missing_field:project_id", CloudRecord(ContentMode.Binary, "4", Invalid(Partial("erased")))),
            ("wrong_type:data", Record(Wrapped.Connect(Event("whole").Replace("\"data\"", "\"data\":1,\"details\"")))),
        ];
        await pipeline.Topic.PublishAsync([
            CloudRecord(ContentMode.Structured, "1", Partial("first")),
            .. rejected.Select(r => r.Record),
        ]);
        await pipeline.StartProcessorsAsync(("Pipeline__Influx__Timeout", "00:00:03"));
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(
            rejected.Select(r => $"{r.Fingerprint} {Convert.ToHexStringLower(r.Record.Value ?? [])}"),
            await DeadLettersAsync(pipeline)
        );

        await ReplayRulesTests.EraseAsync(ingest, "erased");
        const string AddProject = """[{"op":"add","path":"/project_id","value":"streets"}]""";
        Assert.Equal(["ready", "ready", "ready"], await RedriveAsync(ingest, "missing_field", AddProject, true));
        await RedriveAsync(ingest, "missing_field", AddProject);
        await RedriveAsync(ingest, "unsupported_format", """[{"op":"copy","from":"/after","path":""}]""");
        await RedriveAsync(
            ingest,
            "wrong_type",
            """[{"op":"copy","from":"/payload/details","path":"/payload/data"}]"""
        );
        // The producer sends the corrected event too.
        await pipeline.Topic.PublishAsync([CloudRecord(ContentMode.Structured, "2", Partial("binary"))]);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(["binary", "bytes", "first", "framed", "row", "whole"], await UsersAsync(pipeline));
        Assert.Equal(5, (await DeadLettersAsync(pipeline)).Count);
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    static string Partial(string user, string more = "") =>
        $$$"""{{{{more}}}"user_id":"{{{user}}}","project_id":"streets","data":{"type":"create","annotationType":"box","duration":5000,"success":true}}""";

    static string Event(string user, string more = "") =>
        Partial(user, $"{more}\"event_type\":\"annotation\",\"timestamp\":\"2024-05-01T10:00:00Z\",");

    static TopicRecord Record(string json) => new(null, Encoding.UTF8.GetBytes(json));

    static TopicRecord CloudRecord(ContentMode mode, string id, string json, bool asBytes = false)
    {
        var message = new CloudEvent
        {
            Id = id,
            Source = new Uri("/tool", UriKind.Relative),
            Type = "com.example.annotation",
            Time = new DateTimeOffset(2024, 5, 1, 12, 0, 0, TimeSpan.FromHours(2)),
            DataContentType = asBytes ? "application/octet-stream" : "application/json",
            Data = asBytes ? Encoding.UTF8.GetBytes(json) : JsonSerializer.Deserialize<JsonElement>(json),
        }.ToKafkaMessage(mode, new JsonEventFormatter());
        return new TopicRecord(null, message.Value, Headers: message.Headers);
    }

    static async Task AssertStoredAsync(PipelineUnderTest pipeline, params string[] users)
    {
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(users, await UsersAsync(pipeline));
        await Until.DoneAsync(
            "InfluxDB has one point for each event",
            async () =>
                string.Join(
                    ' ',
                    (await pipeline.Influx!.CountsAsync("user_id")).Select(c => $"{c.Key}={c.Value}").Order()
                ),
            points => points == string.Join(' ', users.Select(user => $"{user}=1"))
        );
    }

    static Task<List<string>> UsersAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.RowsAsync("SELECT user_id FROM pipeline.events ORDER BY 1", r => r.GetString(0));

    static Task<List<string>> DeadLettersAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.RowsAsync(
            """
            SELECT concat(fingerprint, ' ', encode(value, 'hex')) FROM pipeline.dead_letters
            WHERE closed_at IS NULL ORDER BY "offset"
            """,
            r => r.GetString(0)
        );

    static async Task<List<string>> RedriveAsync(HostProcess ingest, string reason, string patch, bool dryRun = false)
    {
        var request = new JsonObject { ["patch"] = JsonNode.Parse(patch), ["dry_run"] = dryRun };
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(ingest.Url, $"api/v1/ops/dead-letters/redrive?reason={reason}"),
            new StringContent(request.ToJsonString(), Encoding.UTF8, "application/json"),
            Cancellation
        );
        var body = await response.Content.ReadAsStringAsync(Cancellation);
        Assert.True(response.IsSuccessStatusCode, body);
        return [.. JsonNode.Parse(body)!["outcomes"]!.AsArray().Select(o => (string)o!["outcome"]!)];
    }
}
