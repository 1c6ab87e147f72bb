using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Npgsql;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests;

/// <summary>The status, timesheets, forecasts and the attention list agree on whether work is missing.</summary>
[Slow]
public sealed class CompletenessTests : IAsyncLifetime
{
    const string Status = "ops/status",
        Attention = "stats/attention";

    static readonly string Window =
        $"from={DateTime.UtcNow.AddDays(-20):yyyy-MM-dd}&to={DateTime.UtcNow.AddDays(-2):yyyy-MM-dd}";

    static readonly TimeSpan UsualTime = TimeSpan.FromSeconds(30);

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

    static CancellationToken Token => TestContext.Current.CancellationToken;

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

        await using (var session = await _database.OpenConnectionAsync(Token))
        await using (await session.BeginTransactionAsync(Token))
        {
            // This blocks the task follower, but not the storing of events.
            await using var block = new NpgsqlCommand("LOCK rev_1.followed_logs IN SHARE MODE", session);
            await block.ExecuteNonQueryAsync(Token);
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
    public async Task Events_in_flight_are_waited_for_and_included()
    {
        await Until.TrueAsync(
            "the consumer runs",
            UsualTime,
            () => GetAsync(Status),
            status => status["cause"] is null
        );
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
        _processor.Signal(HostProcess.SigTerm);
        await _processor.EndedAsync();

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
        var heartbeat = new Heartbeat("host:1", "1", DateTimeOffset.UtcNow, roles, roles, [stopped], [], []);
        await new InstanceStore(_database).SaveAsync(Guid.NewGuid(), heartbeat, Token);
        await RunAsync("UPDATE control.instances SET seen_at = now() + interval '1 hour'");
        Assert.Empty((await ExpectAsync("partition_stopped"))[Attention]["items"]!.AsArray());
        await RunAsync("DELETE FROM control.instances");

        await SendAsync("submit", daysAgo: 9);
        Assert.Empty((await ExpectAsync("events_waiting"))[Attention]["items"]!.AsArray());
    }

    async Task RunAsync(string sql) => await _pipeline.Database.RowsAsync(sql, _ => 0);

    /// <returns>The number of tasks that changed their status.</returns>
    async Task<int> SendAsync(string type, int daysAgo, string prefix = "task")
    {
        var events = Enumerable
            .Range(0, 5)
            .Select(n => new
            {
                event_type = "task_status",
                timestamp = DateTime.UtcNow.AddDays(-daysAgo),
                user_id = "ada",
                project_id = "streets",
                data = new { type, taskId = $"{prefix}-{n}" },
            })
            .ToList();
        using var response = await PipelineUnderTest.Http.PostAsJsonAsync(UrlOf("events/batch"), new { events }, Token);
        response.EnsureSuccessStatusCode();
        return events.Count;
    }

    /// <returns>The response of each route once it has exactly these reasons.</returns>
    async Task<Dictionary<string, JsonNode>> ExpectAsync(string codes, string[]? routes = null)
    {
        routes ??= [Status, .. Reports];
        var responses = await Task.WhenAll(
            routes.Select(route =>
                Until.TrueAsync(
                    $"{route} has the reasons '{codes}'",
                    UsualTime,
                    () => GetAsync(route),
                    r => CodesOf(r) == codes
                )
            )
        );
        Assert.All(responses, response => Assert.Equal(codes == "", (bool)response["is_complete"]!));
        return routes.Zip(responses).ToDictionary();

        static string CodesOf(JsonNode response) =>
            string.Join(',', response["incomplete_reasons"]!.AsArray().Select(reason => reason!["code"]));
    }

    /// <summary>Returns a file's headers in the form of a JSON response.</summary>
    async Task<JsonNode> GetAsync(string route)
    {
        using var response = (await PipelineUnderTest.Http.GetAsync(UrlOf(route), Token)).EnsureSuccessStatusCode();
        if (!route.Contains("format=", StringComparison.Ordinal))
            return (await response.Content.ReadFromJsonAsync<JsonNode>(Token))!;
        var codes = response.Headers.TryGetValues("X-Incomplete-Reasons", out var values) ? values : [];
        return new JsonObject
        {
            ["is_complete"] = JsonNode.Parse(response.Headers.GetValues("X-Is-Complete").Single()),
            ["incomplete_reasons"] = new JsonArray([.. codes.Select(code => new JsonObject { ["code"] = code })]),
        };
    }

    Uri UrlOf(string route) => new(_ingest.Url, $"api/v1/{route}");
}
