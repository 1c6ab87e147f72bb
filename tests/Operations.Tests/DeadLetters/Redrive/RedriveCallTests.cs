using System.Text;
using System.Text.Json;
using Pipeline.Ingest.Backlog;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Operations.Tests.DeadLetters.Redrive;

/// <summary>Requests that are rejected before they touch a dead letter.</summary>
public sealed class RedriveCallTests
{
    const string Path = "/api/v1/ops/dead-letters/";

    static async Task<TestResponse> PostAsync(IngestUnderTest host, string call, string body, string type)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, Path + call)
        {
            Content = new StringContent(body, Encoding.UTF8, type),
        };
        return await host.SendAsync(request);
    }

    [Theory]
    [InlineData("redrive", "{}", "text/plain", 415, "unsupported_media_type")]
    [InlineData("discard", "", "application/x-www-form-urlencoded", 415, "unsupported_media_type")]
    [InlineData("redrive", "", "application/json", 400, "unreadable")]
    [InlineData("redrive", "null", "application/json", 400, "unreadable")]
    [InlineData("redrive", "[]", "application/json", 400, "unreadable")]
    [InlineData("redrive", """{"dryrun":true}""", "application/json", 400, "unreadable")]
    [InlineData("discard", """{"patch":[]}""", "application/json", 400, "unreadable")]
    [InlineData("redrive", """{"patch":[]}""", "application/json", 400, "invalid_patch")]
    [InlineData("redrive", """{"patch":"x"}""", "application/json", 400, "invalid_patch")]
    [InlineData("redrive?resaon=x", "{}", "application/json", 400, "invalid_parameter")]
    [InlineData("discard?limit=501", "{}", "application/json", 400, "invalid_parameter")]
    [InlineData("discard?cursor=nonsense!", "{}", "application/json", 400, "invalid_parameter")]
    public async Task An_invalid_request_is_rejected(string call, string body, string type, int status, string code) =>
        (await PostAsync(await SharedHost.GetAsync(), call, body, type)).AssertProblem(status, code);

    /// <summary>Otherwise Kafka would delete accepted, unstored events to make room for the redriven ones.</summary>
    [Fact]
    public async Task A_redrive_stops_at_a_full_backlog_and_its_cursor_resumes_there()
    {
        const int count = 8,
            valueBytes = 900_000;
        await using var broker = await EmbeddedBroker.StartAsync("bounded:1");
        await using var host = await IngestUnderTest.StartAsync(
            new() { ["Pipeline__Kafka__EventsTopic"] = "bounded", ["Pipeline__Ingest__Operations"] = "true" },
            database: true,
            broker.Servers
        );
        await Until.TrueAsync("the schema exists", TimeSpan.FromSeconds(60), host.Database!.HasSchemaAsync);
        await Until.TrueAsync("the retention size is known", TimeSpan.FromSeconds(60), async () =>
            (await host.GetAsync("/health")).Json.GetProperty("backlog") is { ValueKind: JsonValueKind.Object } backlog
            && backlog.GetProperty("kept_bytes") is { ValueKind: JsonValueKind.Number } keptBytes
            && keptBytes.GetInt64() == RetentionLimits.Embedded.Bytes
        );
        await host.Database.RowsAsync(
            $"""
            INSERT INTO rev_1.dead_letters (consumer, topic_id, partition, "offset", topic, tenant, stage, kind, reason, message, fingerprint, key, value, header_names, header_values, logged_at, failed_first, failed_last)
            SELECT 'events-postgres', 't', 0, i, 'bounded', 'default', 'processing', 'invalid', 'malformed_json', 'm', 'f', 'k', convert_to(repeat('x', {valueBytes}), 'UTF8'), ARRAY[]::text[], ARRAY[]::bytea[], now(), now(), now()
            FROM generate_series(1, {count}) i
            """,
            r => r.FieldCount
        );
        // A record in flight counts twice if the backlog probe sees it before its delivery report arrives. So the last
        // record that fits is the first of its call, when nothing is in flight.
        var first = await PostAsync(host, "redrive?limit=3", "{}", "application/json");
        Assert.True(first.Status == 200, first.Text);
        var second = await PostAsync(
            host,
            $"redrive?cursor={first.Json.GetProperty("next_cursor").GetString()}",
            "{}",
            "application/json"
        );
        Assert.True(second.Status == 200, second.Text);
        List<JsonElement> produced =
        [
            .. first.Json.GetProperty("outcomes").EnumerateArray(),
            .. second.Json.GetProperty("outcomes").EnumerateArray(),
        ];
        Assert.All(produced, o => Assert.Equal("produced", o.GetProperty("outcome").GetString()));
        // Three quarters of the topic's retention size.
        Assert.Equal(RetentionLimits.Embedded.Bytes / 4 * 3 / valueBytes, produced.Count);
        var cursor = second.Json.GetProperty("next_cursor").GetString();
        (await PostAsync(host, $"redrive?cursor={cursor}", "{}", "application/json")).AssertProblem(
            503,
            "backlog_full"
        );
        var rest = await PostAsync(host, $"redrive?cursor={cursor}", """{"dry_run":true}""", "application/json");
        Assert.Equal(count - produced.Count, rest.Json.GetProperty("outcomes").GetArrayLength());
    }

    [Fact]
    public async Task An_oversized_body_is_rejected_with_413() =>
        Assert.Equal(
            413,
            (
                await PostAsync(
                    await SharedHost.GetAsync(),
                    "redrive",
                    $$"""{"patch":"{{new string('x', 300_000)}}"}""",
                    "application/json"
                )
            ).Status
        );
}
