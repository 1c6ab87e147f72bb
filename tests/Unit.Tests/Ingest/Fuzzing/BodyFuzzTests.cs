using System.Text;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Helpers.Samples;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Unit.Tests.Ingest.Fuzzing;

/// <summary>Any request body is either parsed or rejected, and its in-flight bytes are released.</summary>
public sealed class BodyFuzzTests
{
    static readonly string Events = string.Join(
        ',',
        Event("\\u0041é😀\\ud83d\\ude00", "0190a2c4-5b1e-7c3d-8a5f-0123456789ab"),
        Performance,
        """{"event_type":"Error","timestamp":1704067200,"user_id":7,"project_id":"p","data":{"type":"t","message":5}}"""
    );

    static readonly string[] Batches =
    [
        $$"""{"batch_id":"b\u0041","events":[{{Events}}],"metadata":{"to\u006fl":"t","version":2,"dropped":3},"sent_at":"2024-01-01T00:00:00Z"}""",
        $$"""{"sent_at":1704067200500,"events":[{{Performance}}, {{Performance.Replace("60", "NaN", StringComparison.Ordinal)}}]}""",
    ];

    static async Task<bool> IsAcceptedAsync(byte[] body, string? encoding, Dictionary<string, string>? ndjson = null) =>
        (await ReadAsync(new MemoryStream(body), encoding, ndjson: ndjson)).Contains(
            "|none: ",
            StringComparison.Ordinal
        );

    [Fact]
    public Task Any_batch_is_parsed_or_rejected() =>
        Fuzz.StreamAsync(Batches.Select(b => b.Bytes()), body => IsAcceptedAsync(body, null), inputs: 500);

    [Fact]
    public Task Any_NDJSON_body_is_parsed_or_rejected() =>
        Fuzz.StreamAsync(
            [$"{Performance}\r\n\n{Event("é")}\n".Bytes(), $"{Performance}\r{Performance}".Bytes()],
            body => IsAcceptedAsync(body, null, new() { ["batch_id"] = "b", ["tool"] = "t" }),
            inputs: 500
        );

    [Theory]
    [InlineData("gzip")]
    [InlineData("br")]
    public Task Any_compressed_batch_is_parsed_or_rejected(string encoding) =>
        Fuzz.StreamAsync(Batches.Select(b => encoding == "br" ? Brotli(b.Bytes()) : Gzip(b.Bytes())), body =>
            IsAcceptedAsync(body, encoding)
        );
}
