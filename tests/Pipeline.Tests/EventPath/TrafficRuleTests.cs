using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Helpers.Samples;
using Pipeline.Operations.TrafficRules;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.EventPath;

/// <summary>
/// Operators can pause consumers and keep events from being stored. Every such event is still accounted for.
/// </summary>
[Slow]
public sealed class TrafficRuleTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static TopicRecord Event(string user, string project = "p", string type = "error") =>
        new(
            Encoding.UTF8.GetBytes(user),
            Encoding.UTF8.GetBytes(
                type == "error"
                    ? $$$"""{"event_id":"{{{Guid.NewGuid()}}}","event_type":"error","timestamp":"2024-05-01T00:00:00Z","user_id":"{{{user}}}","project_id":"{{{project}}}","data":{"type":"t","message":"m"}}"""
                    : $$$"""{"event_id":"{{{Guid.NewGuid()}}}","event_type":"performance","timestamp":"2024-05-01T00:00:00Z","user_id":"{{{user}}}","project_id":"{{{project}}}","data":{"fps":30}}"""
            )
        );

    static async Task<JsonNode> RunRuleCommandAsync(HostProcess ingest, params string[] arguments)
    {
        var (code, output) = await CommandLineTests.RunAsync(ingest.Url, ["switch", .. arguments, "--json"]);
        Assert.True(code == 0, output);
        return JsonNode.Parse(output)!.AsArray()[0]!;
    }

    static Task<List<string>> StoredAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.RowsAsync(
            "SELECT user_id || ' ' || project_id || ' ' || count(*) FROM pipeline.events GROUP BY user_id, project_id ORDER BY 1",
            r => r.GetString(0)
        );

    static Task RulesLoadedAsync(HostProcess processors, int count) =>
        Until.DoneAsync(
            $"the processors apply {count} rules",
            () => Task.FromResult(processors.Service<TrafficRuleMonitor>().Events.Count),
            active => active == count
        );

    [Fact]
    public async Task Active_rules_drop_sample_and_redirect_events_and_a_replay_does_the_same()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        var processors = await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        async Task SendAsync()
        {
            await pipeline.Topic.PublishAsync([
                Event("ann"),
                Event("bob"),
                Event("cid", "q"),
                .. Enumerable.Range(0, 200).Select(_ => Event("dan", type: "performance")),
            ]);
            await pipeline.WaitUntilStoredAsync();
        }
        await SendAsync();
        Assert.Equal(["ann p 1", "bob p 1", "cid q 1", "dan p 200"], await StoredAsync(pipeline));

        // 1. Each active rule applies to its matching events.
        int[] ids =
        [
            (int)(await RunRuleCommandAsync(ingest, "drop", "--user-id", "ann"))["id"]!,
            (int)(await RunRuleCommandAsync(ingest, "redirect", "--project-id", "q", "--reason", "too many"))["id"]!,
            (int)(await RunRuleCommandAsync(ingest, "sample", "--keep", "0.25", "--type", "performance"))["id"]!,
        ];
        await RulesLoadedAsync(processors, 3);
        await SendAsync();
        var stored = await StoredAsync(pipeline);
        Assert.Equal(["ann p 1", "bob p 2", "cid q 1"], stored[..3]);
        var sampled = int.Parse(stored[3].Split(' ')[2], System.Globalization.CultureInfo.InvariantCulture) - 200;
        Assert.InRange(sampled, 20, 80);
        Assert.Equal(
            [$"{ids[0]} 1", $"{ids[1]} 1", $"{ids[2]} {200 - sampled}"],
            await pipeline.Database.RowsAsync(
                "SELECT switch_id || ' ' || sum(events) FROM pipeline.switched GROUP BY switch_id ORDER BY switch_id",
                r => r.GetString(0)
            )
        );

        // 2. Ended rules no longer apply, and the redirected event can be redriven.
        foreach (var id in ids)
            Assert.False((bool)(await RunRuleCommandAsync(ingest, "end", $"{id}"))["in_force"]!);
        await RulesLoadedAsync(processors, 0);
        await SendAsync();
        Assert.Equal(["ann p 2", "bob p 3", "cid q 2", $"dan p {400 + sampled}"], await StoredAsync(pipeline));
        var (code, output) = await CommandLineTests.RunAsync(
            ingest.Url,
            "dlq",
            "redrive",
            "--reason",
            "switched_off",
            "--yes"
        );
        Assert.True(code == 0, output);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal("cid q 3", (await StoredAsync(pipeline))[2]);

        await AssertReplayedAsync(pipeline, ingest);
        await AssertAuditedAsync(ingest);
    }

    [Fact]
    public async Task Rules_apply_to_the_event_inside_an_envelope_in_both_stores_and_in_a_replay()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var processors = await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        await RunRuleCommandAsync(ingest, "drop", "--user-id", "ann");
        var redirect = await RunRuleCommandAsync(ingest, "redirect", "--project-id", "q");
        await RulesLoadedAsync(processors, 2);
        TopicRecord[] Envelopes(string user, string project)
        {
            string Json() => Encoding.UTF8.GetString(Event(user, project).Value!);
            return
            [
                new(null, Wrapped.Framed(Json())),
                new(null, Encoding.UTF8.GetBytes(Wrapped.CloudEventBase64(Json()))),
                new(null, Encoding.UTF8.GetBytes(Wrapped.Connect(Wrapped.Quoted(Json()), "string"))),
            ];
        }
        async Task AssertStoredAsync(string[] rows, string points)
        {
            await pipeline.WaitUntilStoredAsync();
            Assert.Equal(rows, await StoredAsync(pipeline));
            await Until.DoneAsync(
                "InfluxDB has one point for each stored event",
                () => pipeline.Influx!.CountsAsync("user_id"),
                counts => string.Join(' ', counts.Select(c => $"{c.Key}={c.Value}").Order()) == points
            );
        }
        var redirected = Envelopes("cid", "q");
        await pipeline.Topic.PublishAsync([.. Envelopes("ann", "p"), .. redirected, .. Envelopes("bob", "p")]);
        await AssertStoredAsync(["bob p 3"], "bob=3");
        Assert.Equal(
            redirected.Select(r => Convert.ToHexString(r.Value!)),
            await pipeline.Database.RowsAsync("SELECT value FROM pipeline.dead_letters ORDER BY \"offset\"", r =>
                Convert.ToHexString(r.GetFieldValue<byte[]>(0))
            )
        );

        await RunRuleCommandAsync(ingest, "end", $"{redirect["id"]}");
        await RulesLoadedAsync(processors, 1);
        var (code, output) = await CommandLineTests.RunAsync(
            ingest.Url,
            ["dlq", "redrive", "--reason", "switched_off", "--yes"]
        );
        Assert.True(code == 0, output);
        await AssertStoredAsync(["bob p 3", "cid q 3"], "bob=3 cid=3");
        await AssertReplayedAsync(pipeline, ingest);
    }

    /// <summary>A replay applies the rules to exactly the same events.</summary>
    static async Task AssertReplayedAsync(PipelineUnderTest pipeline, HostProcess ingest)
    {
        var replays = new ReplayCalls(ingest);
        await replays.StartAsync("name=again");
        await replays.CaughtUpAsync("again");
        await replays.AssertMatchesLiveAsync("again");
        Assert.Equal(
            await pipeline.Database.RowsAsync("SELECT event_id FROM rev_1.events ORDER BY 1", r => r.GetGuid(0)),
            await pipeline.Database.RowsAsync("SELECT event_id FROM rev_2.events ORDER BY 1", r => r.GetGuid(0))
        );
    }

    static async Task AssertAuditedAsync(HostProcess ingest)
    {
        var (code, output) = await CommandLineTests.RunAsync(ingest.Url, "audit", "--json");
        Assert.Equal(0, code);
        var entries = JsonNode.Parse(output)!.AsArray();
        Assert.Equal(8, entries.Count);
        // The replay was requested without an operator name.
        Assert.Equal(
            7,
            entries.Count(e =>
                ((string)e!["made_by"]!).StartsWith($"{Environment.UserName}@", StringComparison.Ordinal)
            )
        );
        Assert.DoesNotContain("ann", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_paused_consumer_stores_nothing_and_loses_nothing()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        var processors = await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        async Task<string> StatesAsync()
        {
            using var health = await PipelineUnderTest.Http.GetAsync(new Uri(processors.Url, "health"), Cancellation);
            return string.Join(
                ',',
                JsonNode.Parse(await health.Content.ReadAsStringAsync(Cancellation))!["roads"]!["events-postgres"]!
                    .AsArray()
                    .Select(p => (string)p!["state"]!)
            );
        }

        var pause = await RunRuleCommandAsync(
            ingest,
            "pause",
            "events-postgres",
            "--topic",
            pipeline.Topic.Name,
            "--partition",
            "1"
        );
        await Until.DoneAsync("one partition is paused", StatesAsync, s => s == "running,paused");
        var records = Enumerable.Range(0, 50).Select(i => Event($"u{i}")).ToList();
        await pipeline.Topic.PublishAsync(records);
        var ends = await pipeline.Topic.EndOffsetsAsync();
        await Until.DoneAsync("the other partition is stored", () => ConsumedCountAsync(0), n => n == ends[0]);

        // A new process loads the rule before it consumes anything.
        await processors.AbortAsync();
        processors = await pipeline.StartProcessorsAsync();
        await Until.DoneAsync("the new process has paused the partition too", StatesAsync, s => s == "running,paused");
        Assert.Equal(0, await ConsumedCountAsync(1));

        await RunRuleCommandAsync(ingest, "end", $"{pause["id"]}");
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(50, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events"));

        Task<long> ConsumedCountAsync(int partition) =>
            pipeline.Database.ValueAsync<long>(
                $"SELECT coalesce(sum(next_offset - first_offset), 0)::bigint FROM pipeline.offsets WHERE partition = {partition}"
            );
    }

    [Fact]
    public async Task Invalid_rules_and_cross_origin_requests_are_rejected()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(ReplayCalls.Operations);
        foreach (
            var (query, expected) in ((string, string)[])
                [
                    ("kind=drop", "tenant or user_id"),
                    ("kind=stop&tenant=a", "kind must be"),
                    ("kind=2&tenant=a", "kind must be"),
                    ("kind=pause&consumer=failures", "consumer must be one of"),
                    ("kind=pause&consumer=analysis&partition=1", "partition requires topic"),
                    ("kind=pause&consumer=analysis&tenant=a", "pause applies to all records"),
                    ("kind=sample&tenant=a", "keep must be"),
                    ("kind=sample&tenant=a&keep=1", "keep must be"),
                    ("kind=drop&type=perf", "type must be one of annotation"),
                    ("kind=drop&tenant=a&minutes=0", "minutes must be"),
                    ("kind=drop&tenant=%20", "tenant must have"),
                    ("kind=drop&user=a", "user is not a parameter"),
                ]
        )
            Assert.Contains(
                expected,
                await AssertRejectedAsync(HttpStatusCode.BadRequest, query),
                StringComparison.Ordinal
            );
        // A page from another site sends the request through an operator's browser.
        Assert.Contains(
            "foreign_page",
            await AssertRejectedAsync(HttpStatusCode.Forbidden, "kind=drop&tenant=a", "http://elsewhere.example"),
            StringComparison.Ordinal
        );
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.switches"));

        async Task<string> AssertRejectedAsync(HttpStatusCode status, string query, string? origin = null)
        {
            using var request = new HttpRequestMessage(
                HttpMethod.Post,
                new Uri(ingest.Url, $"api/v1/ops/switches?{query}")
            );
            if (origin is not null)
                request.Headers.Add("Origin", origin);
            using var response = await PipelineUnderTest.Http.SendAsync(request, Cancellation);
            Assert.Equal(status, response.StatusCode);
            return await response.Content.ReadAsStringAsync(Cancellation);
        }
    }
}
