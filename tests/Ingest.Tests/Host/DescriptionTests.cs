using System.Text.Json;
using Pipeline.Support.Http;

namespace Pipeline.Ingest.Tests.Host;

/// <summary>What the description of the API holds.</summary>
public sealed class DescriptionTests
{
    static readonly string[] Paths =
    [
        "/api/v1/algorithms",
        "/api/v1/analyze",
        "/api/v1/analyze/batch",
        "/api/v1/compute",
        "/api/v1/connectors",
        "/api/v1/connectors/{name}",
        "/api/v1/connectors/{name}/sync",
        "/api/v1/erasures/preview/{user_id}",
        "/api/v1/erasures/{id}",
        "/api/v1/events/analysis/comparison/{user_id}",
        "/api/v1/events/analysis/efficiency-trends/{user_id}",
        "/api/v1/events/analysis/operation-patterns/{user_id}",
        "/api/v1/events/analysis/recommendations/{user_id}",
        "/api/v1/events/analysis/user-behavior/{user_id}",
        "/api/v1/events/batch",
        "/api/v1/events/events/{user_id}",
        "/api/v1/events/performance/{project_id}",
        "/api/v1/events/raw-stats/{user_id}",
        "/api/v1/events/stats/{user_id}",
        "/api/v1/imports",
        "/api/v1/imports/earlier",
        "/api/v1/imports/earlier/undo",
        "/api/v1/imports/entries",
        "/api/v1/imports/uncounted",
        "/api/v1/imports/uncounted/{id}",
        "/api/v1/imports/{id}",
        "/api/v1/imports/{id}/uncounted",
        "/api/v1/label-sources",
        "/api/v1/label-sources/{source}",
        "/api/v1/me",
        "/api/v1/metrics/definitions",
        "/api/v1/names",
        "/api/v1/ops/advice",
        "/api/v1/ops/advice/baseline",
        "/api/v1/ops/analysis/cache",
        "/api/v1/ops/audit",
        "/api/v1/ops/dead-letters",
        "/api/v1/ops/dead-letters/discard",
        "/api/v1/ops/dead-letters/groups",
        "/api/v1/ops/dead-letters/redrive",
        "/api/v1/ops/dead-letters/{consumer}/{topic_id}/{partition}/{offset}",
        "/api/v1/ops/findings",
        "/api/v1/ops/incidents",
        "/api/v1/ops/incidents/{id}/acknowledge",
        "/api/v1/ops/instances",
        "/api/v1/ops/logs",
        "/api/v1/ops/queues",
        "/api/v1/ops/replays",
        "/api/v1/ops/replays/{name}",
        "/api/v1/ops/replays/{name}/diff",
        "/api/v1/ops/replays/{name}/promotion",
        "/api/v1/ops/request-replays",
        "/api/v1/ops/request-replays/{name}",
        "/api/v1/ops/request-replays/{name}/diff",
        "/api/v1/ops/status",
        "/api/v1/ops/switches",
        "/api/v1/ops/switches/{id}",
        "/api/v1/ops/tasks",
        "/api/v1/ops/tasks/algorithms",
        "/api/v1/ops/topics",
        "/api/v1/ops/trail",
        "/api/v1/ops/trail/{event_id}",
        "/api/v1/ops/trail/{topic}/{partition}/{offset}",
        "/api/v1/ops/workers",
        "/api/v1/pay/currency",
        "/api/v1/pay/me/{month}",
        "/api/v1/pay/merge-effect",
        "/api/v1/pay/months",
        "/api/v1/pay/months/{month}",
        "/api/v1/pay/months/{month}/close",
        "/api/v1/pay/months/{month}/reopen",
        "/api/v1/pay/rates",
        "/api/v1/projects",
        "/api/v1/projects/{project_id}/forecast",
        "/api/v1/projects/{project_id}/label-settings",
        "/api/v1/projects/{project_id}/plan",
        "/api/v1/projects/{project_id}/tasks",
        "/api/v1/projects/{project_id}/tasks/{task_id}",
        "/api/v1/sources",
        "/api/v1/sources/cvat",
        "/api/v1/sources/label-studio",
        "/api/v1/sources/table",
        "/api/v1/stats/agreement",
        "/api/v1/stats/attention",
        "/api/v1/stats/efficiency",
        "/api/v1/stats/export",
        "/api/v1/stats/people",
        "/api/v1/stats/people/summary",
        "/api/v1/stats/projects",
        "/api/v1/stats/projects/{project_id}",
        "/api/v1/stats/projects/{project_id}/agreement",
        "/api/v1/stats/projects/{project_id}/consensus",
        "/api/v1/stats/projects/{project_id}/leaderboard",
        "/api/v1/stats/projects/{project_id}/throughput",
        "/api/v1/stats/projects/{project_id}/users",
        "/api/v1/stats/projects/{project_id}/users/{user_id}/tasks",
        "/api/v1/stats/quality",
        "/api/v1/stats/timesheet",
        "/api/v1/stats/timesheet/summary",
        "/api/v1/stats/users/{user_id}/summary",
        "/api/v1/stats/users/{user_id}/timeline",
        "/api/v1/task/{id}",
        "/api/v1/task/{id}/request",
        "/api/v1/task/{id}/resubmit",
        "/api/v1/team/archived-projects",
        "/api/v1/team/archived-projects/{project_id}",
        "/api/v1/team/calendar",
        "/api/v1/team/merges/{user_id}",
        "/api/v1/team/people",
        "/api/v1/team/people/{user_id}",
        "/api/v1/team/suggestions",
        "/api/v1/team/teams",
        "/api/v1/users",
        "/api/v1/users/{user_id}/open-tasks",
    ];

    static readonly string[] ListParameters =
    [
        "consumer",
        "cursor",
        "days",
        "fingerprint",
        "from",
        "kind",
        "limit",
        "offset",
        "partition",
        "reason",
        "stage",
        "state",
        "tenant",
        "to",
        "topic",
        "topic_id",
        "user_id",
    ];

    static async Task<JsonElement> DescriptionAsync() =>
        (await (await SharedHost.GetAsync()).GetAsync("/openapi/v1.json")).Json;

    [Fact]
    public async Task The_description_is_json_and_names_every_call()
    {
        var api = await DescriptionAsync();
        Assert.StartsWith("3.", api.GetProperty("openapi").GetString(), StringComparison.Ordinal);
        Assert.Equal(Paths, api.GetProperty("paths").EnumerateObject().Select(p => p.Name).Order());
        AssertSending(api);
        AssertPerformance(api);
        AssertDeadLetters(api);
        await AssertSchemasAsync(api);
        await AssertExamplesAsync(api);
    }

    [Fact]
    public async Task Statistics_come_first_and_every_operation_is_in_a_named_section()
    {
        var api = await DescriptionAsync();
        var sections = api.GetProperty("tags").EnumerateArray().Select(t => t.GetProperty("name").GetString()).ToList();
        Assert.Equal("Statistics", sections[0]);
        Assert.DoesNotContain("Other", sections);
        Assert.Equal(
            sections,
            api.GetProperty("paths")
                .EnumerateObject()
                .SelectMany(path => path.Value.EnumerateObject())
                .Select(operation => Assert.Single(operation.Value.GetProperty("tags").EnumerateArray()).GetString())
                .Distinct()
        );
    }

    static JsonElement Sending(JsonElement api) =>
        api.GetProperty("paths").GetProperty("/api/v1/events/batch").GetProperty("post");

    static void AssertSending(JsonElement api)
    {
        var post = Sending(api);
        Assert.Equal(
            ["application/json", "application/x-ndjson", "text/plain"],
            post.GetProperty("requestBody").GetProperty("content").EnumerateObject().Select(c => c.Name).Order()
        );
        Assert.Equal(
            ["200", "400", "401", "403", "408", "413", "415", "422", "429", "503"],
            post.GetProperty("responses").EnumerateObject().Select(c => c.Name).Order()
        );
    }

    static void AssertPerformance(JsonElement api)
    {
        var performance = api.GetProperty("paths")
            .GetProperty("/api/v1/events/performance/{project_id}")
            .GetProperty("get");
        Assert.Equal(
            ["days", "from", "project_id", "range", "to", "tool", "tz", "user_id"],
            performance
                .GetProperty("parameters")
                .EnumerateArray()
                .Select(p => p.GetProperty("name").GetString())
                .Order()
        );
        Assert.Equal(
            ["200", "400", "501", "503"],
            performance.GetProperty("responses").EnumerateObject().Select(c => c.Name).Order()
        );
    }

    static void AssertDeadLetters(JsonElement api)
    {
        var list = api.GetProperty("paths").GetProperty("/api/v1/ops/dead-letters").GetProperty("get");
        Assert.Equal(
            ListParameters,
            list.GetProperty("parameters").EnumerateArray().Select(p => p.GetProperty("name").GetString()).Order()
        );
        Assert.Equal(
            ["200", "400", "503"],
            list.GetProperty("responses").EnumerateObject().Select(c => c.Name).Order()
        );
    }

    static async Task AssertSchemasAsync(JsonElement api)
    {
        var host = await SharedHost.GetAsync();
        Assert.Contains(
            "value_text",
            api.GetProperty("components")
                .GetProperty("schemas")
                .GetProperty("StoredDeadLetter")
                .GetProperty("properties")
                .EnumerateObject()
                .Select(p => p.Name)
        );
        var description = api.GetProperty("components").GetProperty("schemas").GetProperty("EventRequest");
        Assert.Equal(
            ["event_type", "timestamp", "user_id", "project_id", "data"],
            description.GetProperty("required").EnumerateArray().Select(r => r.GetString())
        );
        Assert.Equal(
            "performance",
            description.GetProperty("properties").GetProperty("event_type").GetProperty("enum")[4].GetString()
        );
        Assert.Equal(8, description.GetProperty("oneOf").GetArrayLength());
        Assert.True(
            JsonElement.DeepEquals(
                description.GetProperty("required"),
                (await host.GetAsync("/schemas/event.json")).Json.GetProperty("required")
            )
        );
        Assert.Contains(
            "batch_id",
            api.GetProperty("components")
                .GetProperty("schemas")
                .GetProperty("BatchRequest")
                .GetProperty("properties")
                .EnumerateObject()
                .Select(p => p.Name)
        );
    }

    /// <summary>Each body that can be sent has an example that is taken as it is.</summary>
    static async Task AssertExamplesAsync(JsonElement api)
    {
        foreach (var path in (string[])["events/batch", "analyze", "analyze/batch", "compute"])
        {
            var json = api.GetProperty("paths")
                .GetProperty("/api/v1/" + path)
                .GetProperty("post")
                .GetProperty("requestBody")
                .GetProperty("content")
                .GetProperty("application/json");
            Assert.Contains(
                json.GetProperty("example").EnumerateObject().First().Name,
                path == "events/batch"
                    ? ["batch_id"]
                    : json.GetProperty("schema").GetProperty("required").EnumerateArray().Select(r => r.GetString()!)
            );
        }
        var lines = Sending(api)
            .GetProperty("requestBody")
            .GetProperty("content")
            .GetProperty("application/x-ndjson")
            .GetProperty("example")
            .GetString()!;
        Assert.Equal(
            2,
            (await (await SharedHost.GetAsync()).PostAsync(lines, "application/x-ndjson"))
                .Json.GetProperty("processed_count")
                .GetInt32()
        );
    }
}
