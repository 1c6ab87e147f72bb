using System.Text;
using Pipeline.Helpers.Samples;
using Pipeline.Support;
using Pipeline.Support.Http;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Host;

/// <summary>Invalid or malicious input gets a response that gives the reason, and never a 500.</summary>
public sealed class BadInputTests
{
    public static TheoryData<string, string, int, string> InvalidBodies =>
        new()
        {
            { "empty body", "", 400, "empty_body" },
            { "no json", "hello", 400, "malformed_json" },
            { "cut json", Batch(Performance)[..^1], 400, "malformed_json" },
            { "empty batch", Batch(), 422, "empty_batch" },
            { "1,001 events", Batch(Enumerable.Repeat(Performance, 1001)), 413, "too_many_events" },
            { "duplicate keys", "{\"batch_id\":\"a\",\"batch_id\":\"b\",\"events\":[]}", 400, "duplicate_field" },
            { "lone surrogate as batch id", "{\"batch_id\":\"\\ud800\",\"events\":[]}", 400, "invalid_batch_id" },
            { "lone surrogate as a name", "{\"\\ud800xx\":1}", 400, "missing_events" },
            { "nul in the batch id", "{\"batch_id\":\"\\u0000\",\"events\":[]}", 400, "invalid_batch_id" },
            { "newline in the batch id", "{\"batch_id\":\"a\\nb\",\"events\":[]}", 400, "invalid_batch_id" },
            { "a million levels", "{\"x\":" + new string('[', 900_000), 400, "malformed_json" },
            { "an array", "[" + Performance + "]", 400, "not_an_object" },
        };

    [Theory, MemberData(nameof(InvalidBodies))]
    public async Task An_invalid_body_is_rejected_with_its_error_code(string what, string body, int status, string code)
    {
        var host = await SharedHost.GetAsync();
        TestContext.Current.TestOutputHelper?.WriteLine(what);
        foreach (var chunked in (bool[])[false, true])
            (await host.PostAsync(body.Bytes(), chunked: chunked)).AssertProblem(status, code);
    }

    [Fact]
    public async Task Invalid_UTF8_rejects_only_the_event_that_contains_it()
    {
        await using var host = await IngestUnderTest.StartAsync();
        byte[] body =
        [
            .. "{\"batch_id\":\"b\",\"events\":["u8,
            .. Performance.Bytes(),
            (byte)',',
            .. "{\"user_id\":\"\\u0041"u8,
            0xE2,
            0x82,
            .. "\"},"u8,
            .. Event("v").Bytes(),
            .. "]}"u8,
        ];
        var response = await host.PostAsync(body);
        Assert.Equal((200, "partial"), (response.Status, response.Json.GetProperty("status").GetString()));
        Assert.Equal(["1 rejected invalid_utf8"], response.Results);
        Assert.Equal(
            [Event("v"), Performance],
            (await host.RecordsAsync()).Select(r => Encoding.UTF8.GetString(r.Value)).Order(StringComparer.Ordinal)
        );
        (await host.PostAsync([.. "{\"batch_id\":\"b"u8, 0xFF, .. "\",\"events\":[{}]}"u8])).AssertProblem(
            400,
            "invalid_batch_id"
        );
    }

    public static TheoryData<string, string> Events =>
        new()
        {
            { "{}", "missing_field" },
            { "5", "not_an_object" },
            { "{\"user_id\":\"a\",\"user_id\":\"b\"}", "duplicate_field" },
            { Event("u", data: "{\"x\":1e400}"), "number_out_of_range" },
            { Event("u", data: "{\"x\":" + new string('[', 10_000) + new string(']', 10_000) + "}"), "too_deep" },
            { Event("\\ud800"), "invalid_string" },
            { Event("\\u0000"), "invalid_string" },
            { Event("u", data: "{\"\\ud800\":1}"), "invalid_string" },
            { Event("a\\nb"), "control_character" },
            { Event(""), "invalid_length" },
            { Event(new string('x', 129)), "invalid_length" },
            { Event("u", id: "no-uuid"), "invalid_event_id" },
            { Event("u", data: "[]"), "wrong_type" },
            { Performance.Replace("performance", "other", StringComparison.Ordinal), "invalid_value" },
            { Performance.Replace("2024", "0001", StringComparison.Ordinal), "timestamp_out_of_range" },
            { Performance.Replace("2024", "9999", StringComparison.Ordinal), "timestamp_out_of_range" },
            { Performance.Replace("\"u\"", "true", StringComparison.Ordinal), "wrong_type" },
            { Performance.Replace("00Z", "00", StringComparison.Ordinal), "invalid_timestamp" },
            { Event("u", data: "{\"fps\":NaN}"), "not_finite" },
            { Event("u", data: "{\"x\":\"" + new string('x', 600_000) + "\"}"), "too_large" },
        };

    [Theory, MemberData(nameof(Events))]
    public async Task An_invalid_event_is_rejected_and_the_rest_of_its_batch_is_accepted(string bad, string reason)
    {
        var host = await SharedHost.GetAsync();
        var alone = await host.PostAsync(Batch(bad));
        alone.AssertProblem(422, "nothing_valid");
        Assert.Equal([$"0 rejected {reason}"], alone.Results);
        var among = await host.PostAsync(Batch(Performance, bad, Performance));
        Assert.Equal(
            (200, 2, 3),
            (
                among.Status,
                among.Json.GetProperty("processed_count").GetInt32(),
                among.Json.GetProperty("total_count").GetInt32()
            )
        );
        Assert.Equal([$"1 rejected {reason}"], among.Results);
        var lines = await host.PostAsync($"{Performance}\n{bad}\n", "application/x-ndjson");
        Assert.Equal((200, $"1 rejected {reason}"), (lines.Status, Assert.Single(lines.Results)));
    }

    /// <summary>Covers lines that <c>curl -d @file</c> has joined, a truncated line, and a comment.</summary>
    [Theory]
    [InlineData("}{", "A second event starts on the same line, at byte 1")]
    [InlineData("", "The event is incomplete at byte")]
    [InlineData("}\n# of monday", "The event is not valid JSON: line 1, byte 0")]
    public async Task The_error_for_an_invalid_NDJSON_line_gives_the_position_and_the_reason(string end, string why)
    {
        var response = await (await SharedHost.GetAsync()).PostAsync(Performance[..^1] + end, "application/x-ndjson");
        Assert.Contains(
            why,
            response.Json.GetProperty("results")[0].GetProperty("detail").GetString(),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("application/xml")]
    [InlineData("application/x-www-form-urlencoded")]
    [InlineData("application/jsonp")]
    [InlineData("nonsense")]
    [InlineData("application/json; charset=iso-8859-1")]
    [InlineData("multipart/form-data; boundary=x")]
    public async Task An_unsupported_content_type_gets_415(string? type) =>
        (await (await SharedHost.GetAsync()).PostAsync(Batch(Performance).Bytes(), type)).AssertProblem(
            415,
            "unsupported_media_type"
        );

    [Theory]
    [InlineData("application/json; charset=utf-8")]
    [InlineData("Application/JSON;charset=\"UTF-8\"")]
    [InlineData("text/plain;charset=UTF-8")]
    [InlineData("text/plain")]
    [InlineData("application/json;charset=utf8")]
    [InlineData("application/octet-stream")]
    [InlineData("")]
    [InlineData(null)]
    public async Task JSON_and_beacon_content_types_are_accepted(string? type) =>
        Assert.Equal(200, (await (await SharedHost.GetAsync()).PostAsync(Batch(Performance).Bytes(), type)).Status);

    [Fact]
    public async Task Gzip_and_Brotli_are_accepted_and_corrupt_or_unknown_encodings_are_rejected()
    {
        var host = await SharedHost.GetAsync();
        var body = Batch(Performance).Bytes();
        Assert.Equal(200, (await host.PostAsync(Gzip(body), encoding: "gzip")).Status);
        Assert.Equal(200, (await host.PostAsync(Brotli(body), encoding: "br")).Status);
        (await host.PostAsync(body, encoding: "gzip")).AssertProblem(400, "invalid_encoding");
        (await host.PostAsync(body, encoding: "br")).AssertProblem(400, "invalid_encoding");
        (await host.PostAsync(Gzip(body)[..^5], encoding: "gzip")).AssertProblem(400, "invalid_encoding");
        (await host.PostAsync(Brotli(body)[..^2], encoding: "br")).AssertProblem(400, "invalid_encoding");
        (await host.PostAsync(Gzip(Gzip(body)), encoding: "gzip")).AssertProblem(400, "invalid_encoding");
        var unknown = await host.PostAsync(body, encoding: "zstd");
        unknown.AssertProblem(415, "unsupported_encoding");
        Assert.Equal("gzip, br", unknown.Header("Accept-Encoding"));
        (await host.PostAsync(Gzip(Gzip(body)), encoding: "gzip, gzip")).AssertProblem(415, "unsupported_encoding");
    }

    [Fact]
    public async Task A_body_at_the_size_limit_is_accepted_and_one_byte_more_gets_413()
    {
        var host = await SharedHost.GetAsync();
        byte[] Body(int length) =>
            (
                Batch(Performance)[..^1] + ",\"x\":\"" + new string('x', length - Batch(Performance).Length - 7) + "\"}"
            ).Bytes();
        Assert.Equal(1_000_000, Body(1_000_000).Length);
        foreach (var chunked in (bool[])[false, true])
        {
            Assert.Equal(200, (await host.PostAsync(Body(1_000_000), chunked: chunked)).Status);
            (await host.PostAsync(Body(1_000_001), chunked: chunked)).AssertProblem(413, "body_too_large");
        }
        Assert.Equal(200, (await host.PostAsync(Gzip(Body(1_000_000)), encoding: "gzip")).Status);
        (await host.PostAsync(Gzip(Body(1_000_001)), encoding: "gzip")).AssertProblem(413, "body_too_large");
    }

    [Fact]
    [ChildProcess("Ingest")]
    public async Task Truncated_gzip_is_rejected_and_a_bomb_of_50_mb_leaves_memory_flat()
    {
        // Uses its own host, so that the requests of other tests don't affect its memory.
        await using var host = await IngestUnderTest.StartAsync(
            new() { ["Pipeline__Ingest__BodyBytesMax"] = "1000000" }
        );
        // This depends on a runtime setting of Ingest's own process.
        (await host.PostAsync(Gzip(Batch(Performance).Bytes())[..^5], encoding: "gzip")).AssertProblem(
            400,
            "invalid_encoding"
        );
        var bomb = Gzip(new byte[50_000_000]);
        (await host.PostAsync(bomb, encoding: "gzip")).AssertProblem(413, "body_too_large");
        var before = await ResidentBytesAsync(host);
        for (var round = 0; round < 5; round++)
            await Task.WhenAll(
                Enumerable
                    .Range(0, 8)
                    .Select(async _ =>
                        (await host.PostAsync(bomb, encoding: "gzip")).AssertProblem(413, "body_too_large")
                    )
            );
        Assert.InRange(await ResidentBytesAsync(host) - before, long.MinValue, 60_000_000);
        await Until.TrueAsync("no byte is in flight", TimeSpan.FromSeconds(10), async () =>
            (await host.MetricsAsync()).Value("pipeline_ingest_in_flight_bytes") == 0
        );
    }

    static async Task<long> ResidentBytesAsync(IngestUnderTest host)
    {
        var pid = host.Process.Name.Split(':')[1];
        var line = (await File.ReadAllLinesAsync($"/proc/{pid}/status")).Single(l =>
            l.StartsWith("VmRSS", StringComparison.Ordinal)
        );
        return long.Parse(
                line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1],
                System.Globalization.CultureInfo.InvariantCulture
            ) * 1024;
    }
}
