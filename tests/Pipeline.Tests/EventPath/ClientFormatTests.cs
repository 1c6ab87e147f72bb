using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.EventPath;

/// <summary>The formats that ordinary clients send, from the HTTP request to the statistics.</summary>
[Slow]
public sealed class ClientFormatTests
{
    const string Click =
        """{"event_type":"user_interaction","timestamp":"2026-12-10T10:00:01Z","user_id":"u","project_id":"p","data":{"action":"click"}}""";

    [Fact]
    public async Task Events_in_nonstandard_formats_are_normalized_counted_and_reported_in_warnings()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync();
        string[] events =
        [
            """{"event_type":"ANNOTATION","timestamp":1704067200000,"user_id":42,"project_id":"forms","tool":"","data":{"type":"created","annotationType":"box","duration":"5000","success":1}}""",
            """{"event_type":"annotation","timestamp":1704067260,"user_id":"42","project_id":"forms","data":{"type":"annotation_create","annotationType":"box","duration":5000,"success":"true"}}""",
            """{"event_type":"annotation","timestamp":"2024-01-01 00:02:00+0000","user_id":"42","project_id":"forms","data":{"type":"ended","annotationType":"box","duration":5000,"success":true}}""",
        ];
        var response = await PostAsync(
            ingest,
            $$"""{"batch_id":"forms","sent_at":"","metadata":{"tool":"","version":2},"events":[{{string.Join(',', events)}}]}"""
        );
        Assert.Equal(
            (3, 0),
            (response.GetProperty("processed_count").GetInt32(), response.GetProperty("results").GetArrayLength())
        );
        var warnings = response
            .GetProperty("warnings")
            .EnumerateArray()
            .Select(w =>
                $"{w.GetProperty("code")} {w.GetProperty("field")} {w.GetProperty("sent")} → {w.GetProperty("read_as")} × {w.GetProperty("count")}"
            )
            .ToList();
        Assert.Contains("word_form data.type \"created\" → create × 1", warnings);
        Assert.Contains("unknown_word data.type ended → ended × 1", warnings);
        Assert.Contains("time_form timestamp 1704067200000 → 2024-01-01T00:00:00.000000Z × 3", warnings);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(new Outcomes(Stored: 3), await pipeline.Database.OutcomesAsync());

        // The event with the unknown type counts as an annotation, but not as a completed one.
        var stats = await GetAsync(ingest, "events/stats/42");
        Assert.Equal(
            (3, 15_000, 2, 1.0),
            (
                stats.GetProperty("total_annotations").GetInt32(),
                stats.GetProperty("total_time").GetInt32(),
                stats.GetProperty("annotations_completed").GetInt32(),
                stats.GetProperty("success_rate").GetDouble()
            )
        );
        var quality = await GetAsync(ingest, "stats/quality?project_id=forms");
        Assert.Equal(
            ["data.type ended 1"],
            quality
                .GetProperty("unknown_words")
                .EnumerateArray()
                .Select(w => $"{w.GetProperty("field")} {w.GetProperty("word")} {w.GetProperty("events")}")
        );
        Assert.Equal(
            (3, 2),
            (
                quality.GetProperty("read_otherwise").GetProperty("time_form").GetInt32(),
                quality.GetProperty("read_otherwise").GetProperty("boolean_form").GetInt32()
            )
        );
        // The stored bytes are exactly what the client sent.
        Assert.Equal(
            events.Order(StringComparer.Ordinal),
            (
                await pipeline.Database.RowsAsync("SELECT convert_from(value, 'UTF8') FROM pipeline.events", r =>
                    r.GetString(0)
                )
            ).Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task A_reformatted_event_is_a_duplicate_and_a_body_without_ids_gets_a_warning()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync();
        const string id = "0190a2c4-5b1e-7c3d-8a5f-0123456789ab";
        foreach (
            var (i, text) in new[]
            {
                Click,
                Click.Replace("01Z", "01.000Z", StringComparison.Ordinal),
                Click.Replace("\"u\"", "\"u\",\"tool\":\"\"", StringComparison.Ordinal),
            }.Index()
        )
            await PostAsync(
                ingest,
                $$"""{"batch_id":"b-{{i}}","events":[{{text.Insert(1, $"\"event_id\":\"{(i == 1 ? id.ToUpperInvariant() : id)}\",")}}]}"""
            );
        // Two clicks in the same second, sent separately, are indistinguishable from one click that was sent twice.
        for (var i = 0; i < 2; i++)
            Assert.Contains(
                "they count once if the same body is sent again",
                (await PostAsync(ingest, Click, "application/x-ndjson")).GetProperty("message").GetString(),
                StringComparison.Ordinal
            );
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(new Outcomes(Stored: 2, Duplicate: 3), await pipeline.Database.OutcomesAsync());
    }

    [Fact]
    public async Task BOMs_and_CR_line_endings_are_accepted_and_NaN_is_explained()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync();
        var lines = $"\ufeff{Click}\r\n{Click.Replace("click", "b", StringComparison.Ordinal)}\r\n";
        // Classic Mac OS ends a line with only a carriage return.
        var mac = lines
            .Replace("\r\n", "\r", StringComparison.Ordinal)
            .Replace("click", "d", StringComparison.Ordinal)
            .Replace("\"b\"", "\"e\"", StringComparison.Ordinal);
        foreach (var body in (string[])[lines, mac])
            Assert.Equal(
                2,
                (await PostAsync(ingest, body, "application/x-ndjson")).GetProperty("processed_count").GetInt32()
            );
        var nan = await PostAsync(
            ingest,
            $$"""{"batch_id":"nan","events":[{{Click}},{{Click.Replace("\"click\"", "\"click\",\"iou\":NaN", StringComparison.Ordinal)}}]}"""
        );
        Assert.Equal(
            (1, "data.iou is NaN, which is not valid JSON. Send null or omit the field."),
            (
                nan.GetProperty("processed_count").GetInt32(),
                nan.GetProperty("results")[0].GetProperty("detail").GetString()
            )
        );
        await pipeline.Topic.PublishAsync([new TopicRecord("u"u8.ToArray(), Encoding.UTF8.GetBytes("\ufeff" + Click))]);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(new Outcomes(Stored: 6), await pipeline.Database.OutcomesAsync());
        Assert.Equal(6, (await GetAsync(ingest, "events/raw-stats/u")).GetProperty("events").GetInt32());
    }

    [Fact]
    public async Task A_form_content_type_returns_415_with_the_right_header_and_is_counted()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync();
        using var content = new ByteArrayContent("{}"u8.ToArray());
        content.Headers.ContentType = new MediaTypeHeaderValue("application/x-www-form-urlencoded");
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(ingest.Url, "api/v1/events/batch"),
            content
        );
        Assert.Equal(415, (int)response.StatusCode);
        using var problem = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        Assert.Contains(
            "-H 'Content-Type: application/json'",
            problem.RootElement.GetProperty("detail").GetString(),
            StringComparison.Ordinal
        );
        await Until.TrueAsync("the rejection is counted", TimeSpan.FromSeconds(30), async () =>
            (await GetAsync(ingest, "stats/quality"))
                .GetProperty("refused_batches")
                .TryGetProperty("unsupported_media_type", out _)
        );
    }

    static Task<JsonElement> PostAsync(HostProcess ingest, string body, string type = "application/json") =>
        PostAsync(ingest, Encoding.UTF8.GetBytes(body), type);

    static async Task<JsonElement> PostAsync(HostProcess ingest, byte[] body, string type)
    {
        using var content = new ByteArrayContent(body);
        content.Headers.ContentType = new MediaTypeHeaderValue(type);
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(ingest.Url, "api/v1/events/batch"),
            content
        );
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonDocument.Parse(text).RootElement;
    }

    static async Task<JsonElement> GetAsync(HostProcess ingest, string path) =>
        JsonDocument
            .Parse(await PipelineUnderTest.Http.GetStringAsync(new Uri(ingest.Url, "api/v1/" + path)))
            .RootElement;
}
