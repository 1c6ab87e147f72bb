using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

/// <summary>An installation that requires API keys, starting with the creation of the first key.</summary>
[Slow]
public sealed class KeyCommandTests
{
    static readonly (string, string)[] KeySettings =
    [
        ("Pipeline__Auth__Mode", "Keys"),
        ("Pipeline__Kafka__EventTopics__0__TrustHeaders", "true"),
        ("Pipeline__Kafka__RequestTopics__0__TrustHeaders", "true"),
        ("Pipeline__Analysis__Python", "off"),
        ("Pipeline__Processors__Roles", "events-postgres,events-influx,engine"),
        ("Pipeline__Audit__Key", "Zm9yIHRlc3RzIGFsb25lLCBhbmQgbm90IGZvciBhbnkgaG9zdCBvZiB5b3Vycw=="),
    ];

    [Fact]
    public async Task Keys_created_with_the_CLI_are_audited_and_see_only_their_own_tenant()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2, withInflux: true);
        var processors = await pipeline.StartProcessorsAsync(KeySettings);
        var ingest = await pipeline.StartIngestAsync([
            KeySettings[0],
            KeySettings[^1],
            ("Pipeline__Analysis__Engines__0", processors.Url.ToString()),
        ]);

        Task<(int Code, string Output)> KeysAsync(string? key, params string[] words) =>
            RunAsync(key, ["keys", .. words]);
        async Task<(int Code, string Output)> RunAsync(string? key, params string[] words) =>
            await pipeline.CommandAsync(
                "Cli",
                words,
                KeySettings[^1],
                ("INGEST_URL", ingest.Url.ToString()),
                ("PIPELINE_API_KEY", key ?? "")
            );
        async Task<string> CreateKeyAsync(string? key, params string[] words)
        {
            var (code, output) = await KeysAsync(key, words);
            Assert.True(code == 0, output);
            return Regex.Match(output, "plk_[0-9a-f]{12}_[0-9A-Za-z_-]{43}").Value;
        }

        var admin = await CreateKeyAsync(null, "init");
        Assert.Equal(1, (await KeysAsync(null, "init")).Code);
        var (listExitCode, listOutput) = await KeysAsync(null, "list");
        Assert.Equal((1, true), (listExitCode, listOutput.Contains("PIPELINE_API_KEY", StringComparison.Ordinal)));
        var producer = await CreateKeyAsync(admin, "add", "tool", "--role", "producer", "--tenant", "acme");
        var analyst = await CreateKeyAsync(admin, "add", "wall", "--role", "analyst", "--tenant", "acme");
        var other = await CreateKeyAsync(admin, "add", "wall", "--role", "analyst", "--tenant", "other");

        const string Event = """
            {"batch_id":"b","events":[{"event_type":"annotation","timestamp":"2026-03-02T10:00:00Z","user_id":"ann","project_id":"streets",
            "data":{"type":"create","annotationType":"box","duration":1000,"success":true}},
            {"event_type":"performance","timestamp":"2026-03-02T10:00:00Z","user_id":"ann","project_id":"streets","data":{"fps":48.5}}]}
            """;
        Assert.Equal(HttpStatusCode.OK, await PostAsync(ingest.Url, "api/v1/events/batch", producer, Event));
        await pipeline.WaitUntilStoredAsync();
        const string Statistics = "api/v1/events/stats/ann",
            Performance = "api/v1/events/performance/streets?from=2026-03-02T00:00:00Z&to=2026-03-03T00:00:00Z";
        Assert.Contains(
            "\"total_annotations\":1",
            await GetAsync(ingest.Url, analyst, Statistics),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "\"total_annotations\":0",
            await GetAsync(ingest.Url, other, Statistics),
            StringComparison.Ordinal
        );
        await Until.DoneAsync(
            "the tenant's point is in InfluxDB",
            () => GetAsync(ingest.Url, analyst, Performance),
            text => text.Contains("48.5", StringComparison.Ordinal)
        );
        Assert.Contains("\"fps\":[]", await GetAsync(ingest.Url, other, Performance), StringComparison.Ordinal);

        await AssertAnalysesAreIsolatedAsync(ingest.Url, processors.Url, analyst, other);
        await AssertAuditedAsync(pipeline, words => RunAsync(admin, words));

        var (_, created) = await KeysAsync(admin, "add", "op", "--role", "operator");
        Assert.Contains("--tenant '*'", created, StringComparison.Ordinal);
    }

    /// <summary>
    /// An engine reads only the events of the caller's tenant, and rejects unauthenticated callers itself.
    /// </summary>
    static async Task AssertAnalysesAreIsolatedAsync(Uri ingest, Uri processors, string analyst, string other)
    {
        const string Analysis = """
            {"algorithm":"sum","input":{"events":{"metric":"total_annotations","project_id":"streets","from":"2026-03-02T00:00:00Z","to":"2026-03-03T00:00:00Z"}}}
            """;
        Assert.Contains("1", await AnalyzeAsync(ingest, analyst, Analysis), StringComparison.Ordinal);
        Assert.NotEqual(await AnalyzeAsync(ingest, analyst, Analysis), await AnalyzeAsync(ingest, other, Analysis));
        Assert.Equal(HttpStatusCode.Unauthorized, await PostAsync(processors, "analysis/analyze", null, Analysis));
    }

    static async Task<string> GetAsync(Uri ingest, string key, string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(ingest, path))
        {
            Headers = { { "X-API-Key", key } },
        };
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        return await response.Content.ReadAsStringAsync();
    }

    static async Task<string> AnalyzeAsync(Uri ingest, string key, string body)
    {
        using var request = Post(ingest, "api/v1/analyze", key, body);
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return System.Text.Json.Nodes.JsonNode.Parse(text)!["result"]?.ToJsonString() ?? text;
    }

    /// <summary>
    /// Checks that the audit log records the four created keys, and that <c>audit verify</c> detects tampering.
    /// </summary>
    static async Task AssertAuditedAsync(
        PipelineUnderTest pipeline,
        Func<string[], Task<(int Code, string Output)>> runAsync
    )
    {
        var (code, output) = await runAsync(["audit", "list"]);
        Assert.Equal((0, 4), (code, Regex.Count(output, "keys( init)?\\t")));
        (code, output) = await runAsync(["audit", "verify"]);
        var head = Regex.Match(output, "8:[0-9a-f]{64}").Value;
        Assert.True(code == 0 && head.Length > 0, output);
        await pipeline.Database.RowsAsync("DELETE FROM control.audit WHERE id > 7", _ => 0);
        Assert.Equal(0, (await runAsync(["audit", "verify"])).Code);
        (code, output) = await runAsync(["audit", "verify", "--head", head]);
        Assert.True(code == 1 && output.Contains("Entry 8 is missing", StringComparison.Ordinal), output);
        await pipeline.Database.RowsAsync("UPDATE control.audit SET made_by = 'nobody' WHERE id = 3", _ => 0);
        (code, output) = await runAsync(["audit", "verify", "--json"]);
        Assert.True(code == 1 && output.Contains("Entry 3 was changed", StringComparison.Ordinal), output);
        Assert.Equal(2, (await runAsync(["audit", "verify", "--head", "8"])).Code);
    }

    [Fact]
    public async Task Processor_settings_are_invalid_with_keys_unless_TrustHeaders_is_set()
    {
        await using var process = new HostProcess(
            "Processors",
            [
                new("Pipeline__Auth__Mode", "Keys"),
                new("Pipeline__Kafka__BootstrapServers", "127.0.0.1:1"),
                new("Pipeline__Postgres__ConnectionString", "postgres://u@127.0.0.1:1/d"),
            ],
            "--validate"
        );
        Assert.Equal(1, await process.WaitForCompletionAsync());
        Assert.Contains("TrustHeaders", process.Output, StringComparison.Ordinal);
    }

    static HttpRequestMessage Post(Uri host, string path, string? key, string body)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, new Uri(host, path))
        {
            Content = new StringContent(body, Encoding.UTF8, "application/json"),
        };
        if (key is not null)
            request.Headers.Add("X-API-Key", key);
        return request;
    }

    static async Task<HttpStatusCode> PostAsync(Uri host, string path, string? key, string body)
    {
        using var request = Post(host, path, key, body);
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        return response.StatusCode;
    }
}
