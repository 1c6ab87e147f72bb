using System.Text;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Pipeline.Contracts.Events;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.DeadLetters;

/// <summary>Dead letters that are redriven through the topic, or discarded.</summary>
[Slow]
public sealed class RedriveTests
{
    const string AddProjectPatch = """{"patch":[{"op":"add","path":"/project_id","value":"p"}]}""";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>An event without an id. It also has no project, so it becomes a dead letter.</summary>
    static TopicRecord Broken(string user, string? header = null) =>
        new(
            Encoding.UTF8.GetBytes(user),
            Value(user),
            Headers: header is null ? null : new Headers { { "ingest", Encoding.ASCII.GetBytes(header) } }
        );

    static TopicRecord Computation(string user, string contents) =>
        new(
            Encoding.UTF8.GetBytes(user),
            Encoding.UTF8.GetBytes(
                $$"""{"event_type":"backend_computation","timestamp":"2024-05-01T00:00:00Z","user_id":"{{user}}","project_id":"p","data":{{contents}}}"""
            )
        );

    static byte[] Value(string user) =>
        Encoding.UTF8.GetBytes(
            $$$"""{"event_type":"error","timestamp":"2024-05-01T00:00:00Z","user_id":"{{{user}}}","data":{"type":"t","message":"m","n":1.50}}"""
        );

    static async Task<JsonNode> PostAsync(HostProcess ingest, string call, string body)
    {
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(ingest.Url, $"api/v1/ops/dead-letters/{call}"),
            new StringContent(body, Encoding.UTF8, "application/json"),
            Cancellation
        );
        var text = await response.Content.ReadAsStringAsync(Cancellation);
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    static async Task<string> OutcomesAsync(HostProcess ingest, string call, string body) =>
        string.Join(
            ',',
            (await PostAsync(ingest, call, body))["outcomes"]!
                .AsArray()
                .GroupBy(o => (string)o!["outcome"]!, (outcome, all) => $"{all.Count()} {outcome}")
        );

    /// <returns>The user, attempts, reason and state of each dead letter.</returns>
    static Task<List<string>> DeadLettersAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.RowsAsync(
            """
            SELECT concat_ws(' ', convert_from(key, 'UTF8'), attempts, reason, CASE WHEN closed_at IS NULL THEN 'open' WHEN discarded THEN 'discarded' ELSE 'closed' END)
            FROM pipeline.dead_letters ORDER BY 1
            """,
            r => r.GetString(0)
        );

    static Task<List<(string User, Guid Id, DateTime Received, string Tenant)>> EventsAsync(
        PipelineUnderTest pipeline
    ) =>
        pipeline.Database.RowsAsync(
            "SELECT user_id, event_id, received_at, tenant FROM pipeline.events ORDER BY 1",
            r => (r.GetString(0), r.GetGuid(1), r.GetDateTime(2), r.GetString(3))
        );

    [Fact]
    public async Task A_redriven_event_is_stored_once_under_its_original_id_however_often_it_is_redriven()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        await pipeline.Topic.PublishAsync([Broken("ann", "1;1714521600000;team;b;4;;;"), Broken("bob")]);
        await pipeline.WaitUntilStoredAsync();
        string[] failed = ["ann 1 missing_field open", "bob 1 missing_field open"];
        Assert.Equal(failed, await DeadLettersAsync(pipeline));
        var bob = Assert.Single(
            await pipeline.Database.RowsAsync(
                "SELECT topic_id, partition, \"offset\", logged_at FROM pipeline.dead_letters WHERE key = 'bob'",
                r =>
                    (
                        Id: EventIdentity.FromLog(r.GetString(0), r.GetInt32(1), r.GetInt64(2)),
                        LoggedAt: r.GetDateTime(3)
                    )
            )
        );

        // 1. A dry run predicts the outcomes and changes nothing.
        var before = await pipeline.Topic.EndOffsetsAsync();
        var predicted = (await PostAsync(ingest, "redrive", """{"dry_run":true}"""))["outcomes"]!.AsArray();
        Assert.All(predicted, o => Assert.Contains("missing_field", (string)o!["detail"]!, StringComparison.Ordinal));
        Assert.All(predicted, o => Assert.Equal("would_fail", (string?)o!["outcome"]));
        Assert.Equal("2 ready", await OutcomesAsync(ingest, "redrive", AddProjectPatch.Insert(1, "\"dry_run\":true,")));
        Assert.Equal("2 ready", await OutcomesAsync(ingest, "discard", """{"dry_run":true}"""));
        Assert.Equal(before, await pipeline.Topic.EndOffsetsAsync());
        Assert.Equal(failed, await DeadLettersAsync(pipeline));

        // 2. Without a patch, the events fail again, and each still has only one dead letter.
        Assert.Equal("2 produced", await OutcomesAsync(ingest, "redrive?reason=missing_field", "{}"));
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(["ann 2 missing_field open", "bob 2 missing_field open"], await DeadLettersAsync(pipeline));

        // 3. With the patch, each event is stored once, however often it is redriven.
        Assert.Contains(
            "2 produced",
            await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => OutcomesAsync(ingest, "redrive", AddProjectPatch)))
        );
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(["ann 2 missing_field closed", "bob 2 missing_field closed"], await DeadLettersAsync(pipeline));
        Assert.Equal("2 refused", await OutcomesAsync(ingest, "redrive?state=all", AddProjectPatch));
        Assert.Equal(
            [
                ("ann", EventIdentity.FromBatch("b", 4, Value("ann")), new DateTime(2024, 5, 1), "team"),
                ("bob", bob.Id, bob.LoggedAt, "default"),
            ],
            await EventsAsync(pipeline)
        );
        Assert.Equal(
            ["1.50"],
            await pipeline.Database.RowsAsync(
                "SELECT DISTINCT convert_from(value, 'UTF8')::json -> 'data' ->> 'n' FROM pipeline.events",
                r => r.GetString(0)
            )
        );
        Assert.Equal("", await OutcomesAsync(ingest, "redrive", "{}"));
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Fact]
    public async Task A_flood_is_redriven_in_pages_that_exclude_newer_dead_letters()
    {
        const int count = 1200;
        await using var pipeline = await PipelineUnderTest.CreateAsync(4);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        await pipeline.Topic.PublishAsync(Enumerable.Range(0, count).Select(i => Broken($"u{i:d4}")));
        await pipeline.WaitUntilStoredAsync();
        var (parts, produced, cursor) = (0, 0, "");
        do
        {
            var part = await PostAsync(ingest, $"redrive?limit=500{cursor}", AddProjectPatch);
            produced += part["outcomes"]!.AsArray().Count;
            cursor = (string?)part["next_cursor"] is { } next ? $"&cursor={next}" : "";
            await pipeline.Topic.PublishAsync([Broken($"later{parts++}")]);
            await pipeline.WaitUntilStoredAsync();
        } while (cursor.Length > 0);
        Assert.Equal((3, count), (parts, produced));
        Assert.Equal(count, (await EventsAsync(pipeline)).Count);
        Assert.Equal(
            ["later0 1 missing_field open", "later1 1 missing_field open", "later2 1 missing_field open"],
            (await DeadLettersAsync(pipeline)).Where(l => l.EndsWith("open", StringComparison.Ordinal))
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Fact]
    public async Task Discard_closes_a_dead_letter_without_producing_a_record()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        await pipeline.Topic.PublishAsync([Broken("ann"), new("bob"u8.ToArray(), "{"u8.ToArray())]);
        await pipeline.WaitUntilStoredAsync();
        var before = await pipeline.Topic.EndOffsetsAsync();
        Assert.Equal("1 discarded", await OutcomesAsync(ingest, "discard?reason=malformed_json", "{}"));
        Assert.Equal("1 refused", await OutcomesAsync(ingest, "discard?state=closed", "{}"));
        Assert.Equal(["ann 1 missing_field open", "bob 1 malformed_json discarded"], await DeadLettersAsync(pipeline));
        Assert.Equal(before, await pipeline.Topic.EndOffsetsAsync());
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Fact]
    [Release]
    public async Task A_dead_letter_cannot_be_discarded_while_its_redriven_event_waits_in_Kafka()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        var processors = await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        await pipeline.Topic.PublishAsync([Broken("ann"), Broken("bob"), Broken("cy"), Broken("dee")]);
        await pipeline.WaitUntilStoredAsync();
        await processors.StopAsync(WaitLimits.Default.Total);

        Assert.Equal("1 produced", await OutcomesAsync(ingest, "redrive?user_id=ann", AddProjectPatch));
        Assert.Equal("1 produced", await OutcomesAsync(ingest, "redrive?user_id=bob", "{}"));
        Assert.Equal("1 produced", await OutcomesAsync(ingest, "redrive?user_id=cy", AddProjectPatch));
        Assert.Equal("1 discarded", await OutcomesAsync(ingest, "discard?user_id=dee", "{}"));
        Assert.Equal("3 refused", await OutcomesAsync(ingest, "discard", """{"dry_run":true}"""));
        Assert.Equal("3 refused", await OutcomesAsync(ingest, "discard", "{}"));

        // One event is stored, one fails again, and one is dropped without changing its dead letter.
        using var rule = await PipelineUnderTest.Http.PostAsync(
            new Uri(ingest.Url, "api/v1/ops/switches?kind=drop&minutes=10&user_id=cy"),
            null,
            Cancellation
        );
        rule.EnsureSuccessStatusCode();
        await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal("2 discarded", await OutcomesAsync(ingest, "discard", "{}"));
        Assert.Equal(["ann"], (await EventsAsync(pipeline)).Select(e => e.User));
        Assert.Equal(
            "3 ready",
            await OutcomesAsync(
                ingest,
                "redrive?state=discarded",
                """{"dry_run":true,"patch":[{"op":"add","path":"/project_id","value":"p"},{"op":"add","path":"/user_id","value":"eve"}]}"""
            )
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Fact]
    [Release]
    public async Task A_dry_run_finds_the_records_that_a_patch_gives_the_same_id()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        await pipeline.Topic.PublishAsync([Broken("ann"), Broken("ann"), Broken("bob"), Broken("cy")]);
        await pipeline.WaitUntilStoredAsync();
        var patch = AddProjectPatch.Replace(
            "]",
            $$""",{"op":"add","path":"/event_id","value":"{{Guid.NewGuid()}}"}]""",
            StringComparison.Ordinal
        );

        Assert.Equal(
            "1 ready,1 duplicate,2 would_fail",
            await OutcomesAsync(ingest, "redrive", patch.Insert(1, "\"dry_run\":true,"))
        );

        await PostAsync(ingest, "redrive", patch);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(["ann"], (await EventsAsync(pipeline)).Select(e => e.User));
        Assert.Equal(
            [
                "ann 1 missing_field closed",
                "ann 1 missing_field closed",
                "bob 2 missing_field open",
                "cy 2 missing_field open",
            ],
            await DeadLettersAsync(pipeline)
        );
    }

    /// <summary>
    /// Headers from an untrusted topic must not become trusted because Ingest republishes the record, and an erased
    /// user must not reappear.
    /// </summary>
    [Fact]
    public async Task A_dead_letter_from_an_untrusted_topic_keeps_the_tenant_of_that_topic_when_redriven()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await using var untrustedTopic = await TestTopic.CreateAsync($"{pipeline.Topic.Name}.theirs", 1);
        await pipeline.StartProcessorsAsync(
            ("Pipeline__Kafka__EventTopics__1__Name", untrustedTopic.Name),
            ("Pipeline__Kafka__EventTopics__1__Tenant", "theirs"),
            ("Pipeline__Kafka__EventTopics__1__TrustHeaders", "false")
        );
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        await untrustedTopic.PublishAsync([Broken("ann", "1;1;victim;b;4;;;")]);
        await Until.DoneAsync("the record is dead-lettered", () => DeadLettersAsync(pipeline), l => l.Count == 1);
        Assert.Contains(
            "1 produced",
            await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => OutcomesAsync(ingest, "redrive", AddProjectPatch)))
        );
        await Until.DoneAsync(
            "the dead letter is closed",
            () => DeadLettersAsync(pipeline),
            l => l is ["ann 1 missing_field closed"]
        );
        var stored = Assert.Single(await EventsAsync(pipeline));
        Assert.Equal(("ann", "theirs"), (stored.User, stored.Tenant));
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }

    [Fact]
    public async Task An_InfluxDB_dead_letter_closes_when_its_point_is_written_and_its_event_is_not_duplicated()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        // A point from another writer has already given one of the contract's fields a different type.
        await pipeline.Influx!.WriteAsync(
            "efficiency_events,event_type=backend_computation,project_id=p,user_id=old count=1i,duration=\"long\" 1714521600000000000"
        );
        await pipeline.Topic.PublishAsync([Computation("ann", """{"duration":1}"""), Computation("bob", "{}")]);
        await Until.DoneAsync("one event is dead-lettered", () => DeadLettersAsync(pipeline), l => l.Count == 1);
        await Until.DoneAsync("the other event is in InfluxDB", pipeline.Influx.PointsAsync, points => points == 2);
        await pipeline.WaitUntilStoredAsync();
        // Simulate an event that InfluxDB rejected for a cause that has since been fixed.
        await pipeline.Database.RowsAsync(
            """
            INSERT INTO control.dead_letters (consumer, topic_id, partition, "offset", topic, tenant, stage, kind, reason, message, fingerprint, key, value, header_names, header_values, logged_at, failed_first, failed_last)
            SELECT 'events-influx', topic_id, partition, "offset", topic, e.tenant, 'sending', 'invalid', 'influx_refused', 'm', 'f', 'bob', value, '{}', '{}', logged_at, now(), now()
            FROM pipeline.events e JOIN pipeline.offsets USING (log_id) WHERE user_id = 'bob'
            """,
            r => r.FieldCount
        );
        Assert.Equal("2 refused", await OutcomesAsync(ingest, "redrive", AddProjectPatch));
        Assert.Equal("2 produced", await OutcomesAsync(ingest, "redrive", "{}"));
        await Until.DoneAsync(
            "one has a second attempt, and the other is closed",
            () => DeadLettersAsync(pipeline),
            l => l.SequenceEqual(["ann 2 influx_refused open", "bob 1 influx_refused closed"])
        );
        Assert.Equal(2, await pipeline.Influx.PointsAsync());
        Assert.Equal(["ann", "bob"], (await EventsAsync(pipeline)).Select(e => e.User));
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }
}
