using System.Text;
using Pipeline.Helpers.Samples;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Events;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Unit.Tests.Ingest.Events;

public sealed class BatchReaderTests
{
    [Theory]
    [InlineData("", "400 empty_body")]
    [InlineData(" ", "400 malformed_json")]
    [InlineData("{", "400 malformed_json")]
    [InlineData("5", "400 not_an_object")]
    [InlineData("[]", "400 not_an_object")]
    [InlineData("{}", "400 missing_events")]
    [InlineData("{\"batch_id\":\"b\"}", "400 missing_events")]
    [InlineData("{\"batch_id\":\"b\",\"events\":[]}", "422 empty_batch")]
    [InlineData("{\"batch_id\":\"b\",\"events\":{}}", "400 invalid_events")]
    [InlineData("{\"batch_id\":\"b\",\"events\":null}", "400 invalid_events")]
    [InlineData("{\"batch_id\":\"b\",\"events\":[{}],\"events\":[{}]}", "400 duplicate_field")]
    [InlineData("{\"batch_id\":\"b\",\"b\\u0061tch_id\":\"b\",\"events\":[{}]}", "400 duplicate_field")]
    [InlineData("{\"batch_id\":\"b\",\"events\":[{}]} x", "400 malformed_json")]
    [InlineData("{\"batch_id\":\"b\",\"events\":[{}]}{}", "400 malformed_json")]
    [InlineData("{\"batch_id\":\"b\",\"events\":[{},]}", "400 malformed_json")]
    [InlineData("{\"batch_id\":\"a\\n\",\"events\":[{}]}", "400 invalid_batch_id")]
    [InlineData("{\"batch_id\":\"a\\ud800\",\"events\":[{}]}", "400 invalid_batch_id")]
    [InlineData("{\"batch_id\":\"a\\u0000\",\"events\":[{}]}", "400 invalid_batch_id")]
    public async Task An_invalid_envelope_rejects_the_whole_body(string body, string described) =>
        Assert.Equal(described, await ReadAsync(body));

    /// <summary>Each row has the envelope, the expected description of the batch and the expected warnings.</summary>
    [Theory]
    [InlineData("\"batch_id\":\"b\",\"metadata\":{\"tool\":\"\",\"version\":\"2.1\"},\"sent_at\":null", "b||2.1|", "")]
    [InlineData(
        "\"batch_id\":\"b\",\"metadata\":{\"tool\":\"t\",\"version\":2},\"sent_at\":\"\"",
        "b|t|2|",
        "number_as_text metadata.version 2"
    )]
    [InlineData(
        "\"batch_id\":\"b\",\"metadata\":{\"tool\":[5],\"version\":2.5}",
        "b|||",
        "left_out metadata.tool [5], left_out metadata.version 2.5"
    )]
    [InlineData(
        "\"batch_id\":\"b\",\"metadata\":[1],\"sent_at\":\"now\"",
        "b|||",
        "left_out metadata [1], left_out sent_at now"
    )]
    [InlineData("\"batch_id\":\"b\",\"sent_at\":{}", "b|||", "left_out sent_at {}")]
    [InlineData("\"batch_id\":\"b\",\"sent_at\":1704067200500", "b|||1704067200500000", "")]
    [InlineData("\"batch_id\":\"b\",\"sent_at\":\"2024-01-01 00:00:00+0000\"", "b|||1704067200000000", "")]
    [InlineData("\"batch_id\":5", "5|||", "")]
    public async Task Invalid_batch_metadata_does_not_reject_the_batch(string envelope, string described, string notes)
    {
        using var body = new RequestBody(new InFlightBytes(1 << 20), 1 << 20);
        using var batch = new EventBatch(body);
        Assert.Null(
            await body.ReadTextAsync(
                Request(new MemoryStream($"{{{envelope},\"events\":[{Performance}]}}".Bytes())).Request,
                TestContext.Current.CancellationToken
            )
        );
        Assert.Equal($"{described}|none: {Performance}", Describe(BatchReader.Read(batch), batch));
        Assert.Equal(notes, string.Join(", ", batch.Warnings.Items.Select(w => $"{w.Code} {w.Field} {w.Sent}")));
    }

    [Theory]
    [InlineData("")]
    [InlineData("\"batch_id\":null,")]
    [InlineData("\"batch_id\":\"\",")]
    public async Task A_batch_without_an_id_is_identified_by_the_hash_of_its_body(string batchId)
    {
        var described = await ReadAsync($"{{{batchId}\"events\":[{Performance}]}}");
        Assert.Matches("^sha256:[0-9a-f]{64}\\|", described);
        Assert.Equal(described, await ReadAsync($"{{{batchId}\"events\":[{Performance}]}}"));
        Assert.NotEqual(described, await ReadAsync($"{{{batchId}\"events\":[{Performance}] }}"));
    }

    [Fact]
    public async Task NaN_rejects_only_the_event_that_contains_it()
    {
        string[] events =
        [
            Performance,
            Event("u", data: "{\"iou\":NaN}"),
            Performance,
            Event("u", data: "{\"a\":[-Infinity]}"),
            Event("NaN"),
        ];
        var described = await ReadAsync(Batch(events));
        Assert.Equal(
            ["none:", "not_finite:", "none:", "not_finite:", "none:"],
            described.Split('|')[4..].Select(d => d.Split(' ')[0])
        );
        // The original bytes are kept, so that the response can refer to them.
        Assert.Equal(
            events,
            described.Split('|')[4..].Select(d => d[(d.IndexOf(' ', StringComparison.Ordinal) + 1)..])
        );
        Assert.Equal(
            $"b||||none: {Performance}",
            await ReadAsync($"{{\"batch_id\":\"b\",\"load\":NaN,\"events\":[{Performance}]}}")
        );
        Assert.Equal("400 malformed_json", await ReadAsync("{\"batch_id\":\"b\",\"events\":[{\"a\":NaN},]}"));
    }

    [Fact]
    public async Task A_byte_order_mark_is_skipped_but_UTF_16_and_undeclared_gzip_are_rejected()
    {
        var text = Batch(Event("é漢😀"), Performance);
        var plain = await ReadAsync(text);
        Assert.Contains("none", plain, StringComparison.Ordinal);
        Assert.Equal(plain, await ReadAsync("\ufeff" + text));
        foreach (
            var bytes in (byte[][])
                [
                    Encoding.Unicode.GetBytes("\ufeff" + text),
                    Encoding.BigEndianUnicode.GetBytes("\ufeff" + text),
                    Encoding.Unicode.GetBytes(text),
                    Gzip(text.Bytes()),
                    Encoding.BigEndianUnicode.GetBytes(text),
                ]
        )
            Assert.Equal("400 invalid_encoding", await ReadAsync(new MemoryStream(bytes)));
        Assert.Equal("400 invalid_encoding", await ReadAsync(new MemoryStream(Gzip(text.Bytes())[..^9]), "gzip"));
        Assert.Equal(
            "413 body_too_large",
            await ReadAsync(new MemoryStream(Gzip(new byte[1_000_000])), "gzip", bytesMax: 100_000)
        );
    }

    [Theory]
    [InlineData("{\"\\ud800aaaa\":1,\"batch_id\":\"b\",\"events\":[EVENT]}")]
    [InlineData("{\"batch_id\\ud800\":1,\"batch_id\":\"b\",\"events\":[EVENT]}")]
    [InlineData("{\"event\\udc00\":1,\"batch_id\":\"b\",\"events\":[EVENT]}")]
    [InlineData("{\"batch_id\":\"b\",\"metadata\":{\"too\\ud800\":\"x\",\"\\ud800ersion\":\"x\"},\"events\":[EVENT]}")]
    [InlineData("{\"batch_id\":\"b\",\"other\":\"\\ud800\",\"events\":[EVENT]}")]
    [InlineData("{\"batch_id\":\"b\",\"other\":[[[1e400]]],\"events\":[EVENT]}")]
    public async Task Invalid_values_in_unknown_envelope_fields_are_ignored(string body) =>
        Assert.Equal(
            $"b||||none: {Performance}",
            await ReadAsync(body.Replace("EVENT", Performance, StringComparison.Ordinal))
        );

    [Fact]
    public async Task Envelope_fields_may_be_escaped_and_in_any_order()
    {
        // The send time is truncated to the header's precision, so that the processors use the same time.
        Assert.Equal(
            $"b|t|1.0|1704067200123000|none: {Performance}",
            await ReadAsync(
                $$"""{"events":[{{Performance}}],"x":{"events":[]},"sent_at":"2024-01-01T00:00:00.123999Z","metadata":{"version":"1.0","dropped":{},"tool":"t"},"batch_id":"b"}"""
            )
        );
        Assert.Equal(
            $"b||||none: {Performance}",
            await ReadAsync(
                $$""" { "\u0065vents" : [ {{Performance}} ] , "sent_at" : null , "metadata" : null , "batch\u005fid" : "\u0062" } """
            )
        );
        Assert.Equal(
            $"b||||none: {Performance}",
            await ReadAsync($$"""{"batch_id":"b","metadata":{"tool":null},"events":[{{Performance}}]}""")
        );
    }

    [Fact]
    public async Task An_invalid_event_does_not_affect_the_other_events()
    {
        string[] events =
        [
            Performance,
            "{}",
            "5",
            "null",
            "[1]",
            Event("\\ud800"),
            Performance,
            Event("u", data: "{\"x\":1e400}"),
            Event("u", data: "{\"x\":" + new string('[', 10_000) + new string(']', 10_000) + "}"),
            Performance,
        ];
        string[] faults =
        [
            "none:",
            "missing_field:event_type",
            "not_an_object:",
            "not_an_object:",
            "not_an_object:",
            "invalid_string:",
            "none:",
            "number_out_of_range:",
            "too_deep:",
            "none:",
        ];
        Assert.Equal(
            "b-1|||" + string.Concat(events.Zip(faults, (e, f) => $"|{f} {e}")),
            await ReadAsync(Batch(events))
        );
    }

    [Fact]
    public async Task Invalid_UTF_8_rejects_only_the_event_that_contains_it()
    {
        string[] invalidEvents =
        [
            Event("MARK"),
            Event("\\u0041MARK"),
            Performance.Replace("fps", "MARK", StringComparison.Ordinal),
            Performance.Replace("fps", "\\u0041MARK", StringComparison.Ordinal),
            Performance.Replace("user_id", "user\\u005fidMARK", StringComparison.Ordinal),
            Performance.Replace("2024", "\\u0032MARK", StringComparison.Ordinal),
            "\"MARK\"",
        ];
        foreach (var invalidEvent in invalidEvents)
        foreach (
            var bytes in (byte[][])
                [
                    [0xFF],
                    [0xED, 0xA0, 0x80],
                    [0xE2, 0x82],
                    [0xC0, 0xAF],
                ]
        )
        {
            var described = await ReadAsync(
                new MemoryStream(Marked(Batch(Performance, invalidEvent, Performance), bytes))
            );
            Assert.StartsWith($"b-1||||none: {Performance}|invalid_utf8: ", described, StringComparison.Ordinal);
            Assert.EndsWith($"|none: {Performance}", described, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("{\"batch_id\":\"MARK\",\"events\":[EVENT]}")]
    [InlineData("{\"batch_id\":\"\\u0041MARK\",\"events\":[EVENT]}")]
    [InlineData("{\"MARK\":1,\"batch_id\":\"b\",\"events\":[EVENT]}")]
    [InlineData("{\"\\u0041MARK\":1,\"batch_id\":\"b\",\"events\":[EVENT]}")]
    [InlineData("{\"batch_id\":\"b\",\"events\":[EVENT],\"x\":\"MARK\"}")]
    [InlineData("{\"batch_id\":\"b\",\"metadata\":{\"tool\":\"\\nMARK\"},\"events\":[EVENT]}")]
    public async Task Invalid_UTF_8_in_the_envelope_rejects_the_whole_body(string body) =>
        Assert.StartsWith(
            "400 ",
            await ReadAsync(
                new MemoryStream(Marked(body.Replace("EVENT", Performance, StringComparison.Ordinal), [0xFF]))
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_batch_of_1000_events_is_accepted_and_one_of_1001_is_rejected()
    {
        Assert.Equal(1000, (await ReadAsync(Batch(Enumerable.Repeat(Performance, 1000)))).Split("|none").Length - 1);
        Assert.Equal("413 too_many_events", await ReadAsync(Batch(Enumerable.Repeat(Performance, 1001))));
    }

    [Fact]
    public async Task A_body_split_into_two_reads_at_any_byte_gives_the_same_result()
    {
        var body =
            $$"""{"batch_id":"b\u00e9😀","events":[{{Event("é漢😀")}}, {"bad":1} ,{{string.Join(',', Enumerable.Range(0, 10).Select(i => Event($"u\\u00e9{i}")))}}],"sent_at":"2024-01-01T00:00:00Z","metadata":{"tool":"t"} } """.Bytes();
        var whole = await ReadAsync(new MemoryStream(body));
        for (var cut = 1; cut < Math.Min(1024, body.Length); cut++)
            Assert.Equal(whole, await ReadAsync(new CutStream(body, cut)));
        foreach (var (encoding, sent) in ((string, byte[])[])[("gzip", Gzip(body)), ("br", Brotli(body))])
            for (var cut = 1; cut < sent.Length; cut++)
                Assert.Equal(whole, await ReadAsync(new CutStream(sent, cut), encoding));
    }

    [Fact]
    public async Task Changing_any_byte_never_causes_an_exception()
    {
        var random = CurrentTest.NewRandom();
        var events = Event("\\u0041é😀\\ud83d\\ude00") + "," + Performance;
        var body = (
            "{\"batch_id\":\"b\\u0041\",\"events\":["
            + events
            + "],\"metadata\":{\"to\\u006fl\":\"t\\u0042\"},\"sent_at\":\"2024-01-01T00:00:00Z\"}"
        ).Bytes();
        Assert.Contains("none", await ReadAsync(new MemoryStream(body)), StringComparison.Ordinal);
        for (var at = 0; at < body.Length; at++)
            foreach (
                var b in (byte[])
                    [
                        0,
                        1,
                        (byte)'"',
                        (byte)'\\',
                        (byte)'{',
                        (byte)'}',
                        (byte)'[',
                        (byte)'u',
                        (byte)'9',
                        0x7F,
                        0x80,
                        0xC3,
                        0xED,
                        0xFF,
                        (byte)random.Next(256),
                    ]
            )
            {
                var changed = (byte[])body.Clone();
                changed[at] = b;
                await ReadAsync(new MemoryStream(changed));
            }
    }

    static byte[] Marked(string text, byte[] bytes)
    {
        var at = Encoding.UTF8.GetByteCount(text[..text.IndexOf("MARK", StringComparison.Ordinal)]);
        var all = text.Bytes();
        return [.. all[..at], .. bytes, .. all[(at + 4)..]];
    }
}
