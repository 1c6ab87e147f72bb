using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Support.Http;

namespace Pipeline.Ingest.Tests.Host;

/// <summary>The content of the OpenAPI document.</summary>
public sealed class OpenApiDocumentTests
{
    /// <summary>These routes exist only if API keys are enabled, and the shared host runs without keys.</summary>
    static readonly string[] KeyRoutes = ["/api/v1/access/", "/api/v1/ops/keys/"];

    static IEnumerable<string> DocumentedPaths =>
        Regex
            .Matches(File.ReadAllText(Repository.PathOf("docs/reference/http-routes.md")), @"(?m)^\| `[A-Z]+ (\S+)`")
            .Select(route => $"/api/v1/{route.Groups[1]}")
            .Distinct()
            .Where(path => !KeyRoutes.Any(route => $"{path}/".StartsWith(route, StringComparison.Ordinal)));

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

    static async Task<JsonElement> DocumentAsync() =>
        (await (await SharedHost.GetAsync()).GetAsync("/openapi/v1.json")).Json;

    [Fact]
    public async Task The_OpenAPI_document_describes_every_route()
    {
        var api = await DocumentAsync();
        Assert.StartsWith("3.", api.GetProperty("openapi").GetString(), StringComparison.Ordinal);
        Assert.Equal(DocumentedPaths.Order(), api.GetProperty("paths").EnumerateObject().Select(p => p.Name).Order());
        AssertBatchOperation(api);
        AssertPerformance(api);
        AssertDeadLetters(api);
        await AssertSchemasAsync(api);
        await AssertExamplesAsync(api);
    }

    [Fact]
    public async Task Statistics_come_first_and_every_operation_is_in_a_named_section()
    {
        var api = await DocumentAsync();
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

    static JsonElement BatchOperation(JsonElement api) =>
        api.GetProperty("paths").GetProperty("/api/v1/events/batch").GetProperty("post");

    static void AssertBatchOperation(JsonElement api)
    {
        var post = BatchOperation(api);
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
        Assert.Equal(9, description.GetProperty("oneOf").GetArrayLength());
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

    /// <summary>
    /// Each request body has an example. The NDJSON example is also sent, and must be accepted unchanged.
    /// </summary>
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
        var lines = BatchOperation(api)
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
