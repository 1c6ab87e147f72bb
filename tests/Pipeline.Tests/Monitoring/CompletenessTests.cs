using System.Text.Json;
using System.Text.Json.Nodes;
using Npgsql;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Monitoring;

/// <summary>The status, timesheets, forecasts and the attention list agree on whether work is missing.</summary>
[Slow]
public sealed class CompletenessTests : IAsyncLifetime
{
    const string Status = "ops/status",
        Attention = "stats/attention";

    static readonly string Window =
        $"from={DateTime.UtcNow.AddDays(-20):yyyy-MM-dd}&to={DateTime.UtcNow.AddDays(-2):yyyy-MM-dd}";

    static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    static readonly string[] Reports =
    [
        Attention,
        "stats/projects",
        "projects/streets/forecast",
        $"stats/timesheet/summary?{Window}",
        $"stats/timesheet/summary?{Window}&format=xlsx",
        $"stats/timesheet?{Window}&format=csv",
    ];

    PipelineUnderTest _pipeline = null!;
    HostProcess _ingest = null!,
        _processor = null!;
    NpgsqlDataSource _database = null!;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _pipeline = await PipelineUnderTest.CreateAsync(1);
        _processor = await _pipeline.StartProcessorsAsync();
        _ingest = await _pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        _database = TestDatabase.CreateDataSource(
            new PostgresOptions { ConnectionString = _pipeline.Database.Uri }.Build("tests")
        );
    }

    public async ValueTask DisposeAsync()
    {
        await (_database?.DisposeAsync() ?? default);
        await (_pipeline?.DisposeAsync() ?? default);
    }

    [Fact]
    public async Task A_backlog_of_tasks_is_reported_and_raises_no_false_alarm()
    {
        await SendAsync("start", daysAgo: 10);
        await ExpectAsync("");
        Assert.Equal("stuck_tasks", (string?)Assert.Single((await GetAsync(Attention))["items"]!.AsArray())!["kind"]);

        await using (var session = await _database.OpenConnectionAsync(Cancellation))
        await using (await session.BeginTransactionAsync(Cancellation))
        {
            // This blocks the task follower, but not the storing of events.
            await using var block = new NpgsqlCommand("LOCK rev_1.followed_logs IN SHARE MODE", session);
            await block.ExecuteNonQueryAsync(Cancellation);
            await SendAsync("create", daysAgo: 0, prefix: "current");
            await ExpectAsync("");

            await SendAsync("submit", daysAgo: 9);
            var responses = await ExpectAsync("tasks_behind");
            Assert.True((bool)responses[Attention]["checks_paused"]!);
            Assert.Empty(responses[Attention]["items"]!.AsArray());
            await ExpectAsync("", ["projects/other/forecast"]);
        }
        Assert.Empty((await ExpectAsync(""))[Attention]["items"]!.AsArray());
    }

    [Fact]
    public async Task A_forecast_waits_for_events_in_flight_and_includes_them()
    {
        await Until.TrueAsync("the consumer runs", Within, () => GetAsync(Status), status => status["cause"] is null);
        var (sent, completeInARow) = (0, 0);
        await Until.DoneAsync(
            "three forecasts in a row are complete right after an import",
            async () =>
            {
                sent += await SendAsync("submit", daysAgo: 3, prefix: $"{sent}");
                var forecast = await GetAsync("projects/streets/forecast");
                // On a stalled machine, the events really are behind.
                if (!(bool)forecast["is_complete"]!)
                    return completeInARow = 0;
                Assert.Equal(sent, (int)forecast["project"]!["done"]!);
                return ++completeInARow;
            },
            count => count == 3
        );
    }

    [Fact]
    public async Task All_responses_give_the_same_reason()
    {
        await SendAsync("start", daysAgo: 10);
        await ExpectAsync("");
        await StopProcessorAsync();

        await RunAsync(
            """
            INSERT INTO control.incidents (topic, topic_id, partition, generation, is_event_topic, from_offset, to_offset)
            VALUES ('events-of-acme', 'a', 0, 1, true, 20, 80)
            """
        );
        Assert.All((await ExpectAsync("unacknowledged_incident")).Values, r => Assert.DoesNotContain("acme", $"{r}"));
        await RunAsync("UPDATE control.incidents SET kind = 'compaction', generation = NULL");
        await ExpectAsync("events_compacted");
        await RunAsync("UPDATE control.incidents SET acknowledged_at = now()");

        await RunAsync("DELETE FROM rev_1.changed_task_days");
        await RunAsync(
            "INSERT INTO rev_1.changed_task_days VALUES (now() - interval '9 days', now() - interval '1 hour', 'default', 'ada', 'streets')"
        );
        // No attention check reads task times.
        Assert.Single((await ExpectAsync("tasks_behind"))[Attention]["items"]!.AsArray());
        await RunAsync("UPDATE rev_1.changed_task_days SET tenant = 'acme'");
        await ExpectAsync("", Reports);
        await ExpectAsync("tasks_behind", [Status]);
        // Only this table has review times, so it reports an imported day at once.
        await RunAsync("UPDATE rev_1.changed_task_days SET tenant = 'default', noted_at = now() + interval '1 hour'");
        await ExpectAsync("tasks_behind", [Reports[^1]]);
        await ExpectAsync("", [Status, .. Reports[..^1]]);
        await RunAsync("DELETE FROM rev_1.changed_task_days");

        await RunAsync("UPDATE rev_1.followed SET read_until = now() - interval '1 hour'");
        await RunAsync("UPDATE rev_1.followed_logs SET next_offset = next_offset - 1");
        Assert.Equal("stored", (string?)(await ExpectAsync("tasks_behind"))[Status]["state"]);

        // Kafka was restored, and no processor has noticed it yet.
        await RunAsync("UPDATE rev_1.followed_logs SET next_offset = 1000");
        await RunAsync("UPDATE rev_1.offsets SET next_offset = next_offset + 60");
        Assert.Equal("unknown", (string?)(await ExpectAsync("backlog_unknown"))[Status]["state"]);
        await RunAsync("UPDATE rev_1.offsets SET next_offset = next_offset - 60");

        string[] roles = ["events-postgres"];
        var stopped = new PartitionProgress(roles[0], _pipeline.Topic.Name, 0, "stopped", null, null);
        var heartbeat = new Heartbeat("host:1", "1", DateTimeOffset.UtcNow, roles)
        {
            Consumers = roles,
            Partitions = [stopped],
        };
        await new InstanceStore(_database).SaveAsync(Guid.NewGuid(), heartbeat, Cancellation);
        await RunAsync("UPDATE control.instances SET seen_at = now() + interval '1 hour'");
        Assert.Empty((await ExpectAsync("partition_stopped"))[Attention]["items"]!.AsArray());
        await RunAsync("DELETE FROM control.instances");

        await SendAsync("submit", daysAgo: 9);
        Assert.Empty((await ExpectAsync("events_waiting"))[Attention]["items"]!.AsArray());
    }

    [Fact]
    public async Task Only_a_backlog_of_the_tenants_old_work_pauses_the_attention_checks()
    {
        TestServers.NeedsRealKafka("a backlog of over 4 MB in a partition");
        await SendAsync("start", daysAgo: 10);
        await ExpectAsync("");
        await StopProcessorAsync();

        await PublishOldWorkAsync("acme", count: 4100);
        await SendAsync("create", daysAgo: 0, prefix: "current");
        await ExpectAttentionAsync("events_waiting", "stuck_tasks");

        await SendAsync("submit", daysAgo: 9);
        await ExpectAttentionAsync("events_waiting", kind: null);

        // Now the old work is at the start of the backlog instead of its end.
        await PublishOldWorkAsync("acme", count: 2100);
        await RunAsync("UPDATE rev_1.offsets SET next_offset = next_offset + 4100");
        await RunAsync("UPDATE rev_1.followed_logs SET next_offset = next_offset + 4100");
        await ExpectAttentionAsync("events_waiting", kind: null);

        // The same for events that are stored, but not in the task states yet.
        await RunAsync("UPDATE rev_1.offsets SET next_offset = next_offset + 2110");
        await RunAsync("UPDATE rev_1.followed_logs SET next_offset = 5");
        await RunAsync("UPDATE rev_1.followed SET read_until = now() - interval '5 minutes'");
        await RunAsync(
            """
            INSERT INTO rev_1.events
                ("offset", logged_at, occurred_at, received_at, event_id, log_id, event_type, tenant, user_id, project_id, value)
            SELECT n, logged_at, occurred_at, received_at, gen_random_uuid(), log_id, event_type, 'acme', 'bo', 'roads', ''
            FROM rev_1.events, generate_series(5, 6214) n WHERE "offset" = 0
            """
        );
        await ExpectAttentionAsync("tasks_behind", "stuck_tasks");
        await RunAsync("""UPDATE rev_1.events SET tenant = 'default' WHERE "offset" = 6214""");
        await ExpectAttentionAsync("tasks_behind", kind: null);
        await ExpectAttentionAsync("tasks_behind", kind: null, "?project_id=streets");
        await RunAsync("""UPDATE rev_1.events SET event_type = 8 WHERE "offset" = 6214""");
        await ExpectAttentionAsync("tasks_behind", "stuck_tasks");
    }

    [Fact]
    public async Task Dead_lettered_and_waiting_labels_do_not_count_as_missing_work()
    {
        static TopicRecord Label(string taskHash)
        {
            var label = EventSchema.Example(EventType.Label);
            (label["timestamp"], label["data"]!["taskHash"]) = (DateTime.UtcNow.AddDays(-9), taskHash);
            return new(null, JsonSerializer.SerializeToUtf8Bytes(label));
        }
        await SendAsync("start", daysAgo: 10);
        await _pipeline.Topic.PublishAsync([Label(""), Label(new string('a', EventLimits.EventBytesMax))]);
        await _pipeline.WaitUntilStoredAsync();
        await ExpectAsync("", Reports);
        await StopProcessorAsync();

        await _pipeline.Topic.PublishAsync([Label("valid")]);
        await ExpectAttentionAsync("events_waiting", "stuck_tasks");
    }

    [Fact]
    public async Task Work_that_reaches_Kafka_during_the_check_is_not_overlooked()
    {
        await StopProcessorAsync();
        string[] routes = [Status, Attention];
        await ExpectAsync("", routes);

        Task<JsonNode[]> responses;
        await using (var session = await _database.OpenConnectionAsync(Cancellation))
        await using (await session.BeginTransactionAsync(Cancellation))
        {
            await session.Command("LOCK control.waiting_batches").RunAsync(Cancellation);
            responses = Task.WhenAll(routes.Select(GetAsync));
            const string blocked = """
                SELECT count(*) FROM pg_stat_activity
                WHERE datname = current_database() AND wait_event_type = 'Lock' AND query LIKE 'SELECT EXISTS%'
                """;
            await Until.DoneAsync(
                "both checks wait for the queue of batches",
                () => _database.Command(blocked).SingleAsync<long>(Cancellation),
                count => count == routes.Length
            );
            await SendAsync("submit", daysAgo: 9);
        }

        Assert.All(await responses, response => Assert.False((bool)response["is_complete"]!));
    }

    [Fact]
    public async Task An_old_dead_letter_counts_for_the_current_state_but_not_for_a_later_period()
    {
        var invalid = new
        {
            event_type = "task_status",
            timestamp = DateTime.UtcNow.AddDays(-90),
            user_id = "ada",
        };
        await _pipeline.Topic.PublishAsync([new TopicRecord(null, JsonSerializer.SerializeToUtf8Bytes(invalid))]);
        await _pipeline.WaitUntilStoredAsync();

        await ExpectAsync("open_dead_letters", [Status, .. Reports[..3]]);
        await ExpectAsync("", Reports[3..]);
    }

    [Fact]
    public async Task A_missing_event_topic_does_not_count_as_empty()
    {
        TestServers.NeedsRealKafka("missing topics");
        await StopProcessorAsync();
        await _pipeline.StartProcessorsAsync(
            ("Pipeline__Kafka__CreateTopics", "false"),
            ("Pipeline__Kafka__EventTopics__1__Name", $"{_pipeline.Topic.Name}.missing")
        );

        await Until.TrueAsync(
            "the status is incomplete although all known events are stored",
            Within,
            () => GetAsync(Status),
            s => (string?)s["state"] == "stored" && s["cause"] is null && CodesOf(s) == "backlog_unknown"
        );
    }

    async Task StopProcessorAsync()
    {
        _processor.Signal(HostProcess.SigTerm);
        await _processor.WaitForCompletionAsync();
    }

    async Task RunAsync(string sql) => await _pipeline.Database.RowsAsync(sql, _ => 0);

    static object Event(string type, int daysAgo, string taskId) =>
        new
        {
            event_type = "task_status",
            timestamp = DateTime.UtcNow.AddDays(-daysAgo),
            user_id = "ada",
            project_id = "streets",
            data = new { type, taskId },
        };

    /// <returns>The number of tasks that changed their status.</returns>
    async Task<int> SendAsync(string type, int daysAgo, string prefix = "task")
    {
        var events = Enumerable.Range(0, 5).Select(n => Event(type, daysAgo, $"{prefix}-{n}")).ToList();
        using var response = await PipelineUnderTest.Http.PostAsJsonAsync(
            UrlOf("events/batch"),
            new { events },
            Cancellation
        );
        response.EnsureSuccessStatusCode();
        return events.Count;
    }

    Task PublishOldWorkAsync(string tenant, int count)
    {
        var header = new IngestHeader(
            DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
            tenant,
            null,
            0,
            null,
            null,
            null
        );
        var value = JsonSerializer.SerializeToUtf8Bytes(Event("submit", daysAgo: 9, "task"));
        var record = new TopicRecord(null, value, Headers: new() { { Topics.IngestHeaderName, header.Encode() } });
        return _pipeline.Topic.PublishAsync(Enumerable.Repeat(record, count));
    }

    /// <param name="kind">The only item, or null if the checks are paused.</param>
    async Task ExpectAttentionAsync(string codes, string? kind, string query = "")
    {
        var list = await Until.TrueAsync(
            $"the checks are {(kind is null ? "paused" : "running")} with the reasons '{codes}'",
            Within,
            () => GetAsync(Attention + query),
            r => CodesOf(r) == codes && (bool)r["checks_paused"]! == (kind is null)
        );
        Assert.Equal(kind, (string?)list["items"]!.AsArray().SingleOrDefault()?["kind"]);
    }

    /// <returns>The response of each route once it has exactly these reasons.</returns>
    async Task<Dictionary<string, JsonNode>> ExpectAsync(string codes, string[]? routes = null)
    {
        routes ??= [Status, .. Reports];
        var responses = await Task.WhenAll(
            routes.Select(route =>
                Until.TrueAsync(
                    $"{route} has the reasons '{codes}'",
                    Within,
                    () => GetAsync(route),
                    r => CodesOf(r) == codes
                )
            )
        );
        Assert.All(responses, response => Assert.Equal(codes == "", (bool)response["is_complete"]!));
        return routes.Zip(responses).ToDictionary();
    }

    static string CodesOf(JsonNode response) =>
        string.Join(',', response["incomplete_reasons"]!.AsArray().Select(reason => reason!["code"]));

    /// <summary>Returns a file's headers in the form of a JSON response.</summary>
    async Task<JsonNode> GetAsync(string route)
    {
        using var response = (
            await PipelineUnderTest.Http.GetAsync(UrlOf(route), Cancellation)
        ).EnsureSuccessStatusCode();
        if (!route.Contains("format=", StringComparison.Ordinal))
            return (await response.Content.ReadFromJsonAsync<JsonNode>(Cancellation))!;
        var codes = response.Headers.TryGetValues("X-Incomplete-Reasons", out var values) ? values : [];
        return new JsonObject
        {
            ["is_complete"] = JsonNode.Parse(response.Headers.GetValues("X-Is-Complete").Single()),
            ["incomplete_reasons"] = new JsonArray([.. codes.Select(code => new JsonObject { ["code"] = code })]),
        };
    }

    Uri UrlOf(string route) => new(_ingest.Url, $"api/v1/{route}");
}
