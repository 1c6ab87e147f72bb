using System.Text;
using System.Text.Json;
using Pipeline.Contracts;
using Pipeline.Contracts.Analysis;
using Pipeline.Contracts.Events;
using Pipeline.Contracts.Ids;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Unit.Tests.Contracts.Events;

namespace Pipeline.Unit.Tests.Contracts;

/// <summary>The contract's parsers never throw, and other parsers read accepted input the same way.</summary>
public sealed class FuzzTests
{
    /// <summary>Events in the canonical format and in the alternative formats of other clients.</summary>
    static readonly string[] Events =
    [
        EventText.Annotation,
        .. EventText.DataOf.Keys.Select(type => EventText.OfType(type)),
        """{"event_type":"Annotation","timestamp":1704067200500,"user_id":7,"project_id":"é","tool":{"name":"x"},"data":{"type":"CREATED","annotationType":"box","duration":"12.5","success":1,"error":{"code":5}}}""",
        """ {"event_type":"perform\u0061nce","timestamp":"2024-01-01 00:00:00,5 +0100","event_id":"urn:uuid:0190a2c4-5b1e-7c3d-8a5f-0123456789ab","user_id":"\ud83d\ude00","project_id":"p","metadata":[1],"data":{"fps":"60"}} """,
    ];

    [Fact]
    public Task An_accepted_event_reads_the_same_with_JsonDocument() => Fuzz.Utf8Async(Events, value =>
        {
            var parsed = default(ParsedEvent);
            var fault = EventParser.Parse(value, ref parsed);
            if (fault.Exists)
            {
                Assert.NotEmpty(FaultDetail.Of(fault, value));
                return false;
            }
            var text = parsed.Text(value).ToArray();
            var own = parsed.Rewritten ?? value[parsed.Start..(parsed.Start + parsed.Length)];
            using var json = JsonDocument.Parse(own);
            Assert.Equal(
                (parsed.UserId.Text(text), parsed.ProjectId.Text(text)),
                (
                    json.RootElement.GetProperty("user_id").GetString(),
                    json.RootElement.GetProperty("project_id").GetString()
                )
            );
            var again = default(ParsedEvent);
            Assert.Equal(EventFault.None, EventParser.Parse(own, ref again));
            Assert.Equal(
                (parsed.Type, parsed.EventId, parsed.TimestampUs),
                (again.Type, again.EventId, again.TimestampUs)
            );
            return true;
        });

    [Fact]
    public Task A_parsed_time_round_trips() =>
        Fuzz.TextAsync(
            [
                "2024-01-01T00:00:00Z",
                "2024-06-30T23:59:60.123456789+05:45",
                " 2024-01-01 00:00:00,5 +0800 ",
                "2024-01-01T09:30+01[Europe/Berlin]",
                "1704067200",
                "1704067200500.25",
                "1.7e18",
            ],
            text =>
            {
                if (!TimeForms.TryParse(Encoding.UTF8.GetBytes(text), out var us))
                    return false;
                Assert.True(Rfc3339.TryParse(Encoding.ASCII.GetBytes(TimeForms.Write(us)), out var again));
                Assert.Equal(us, again);
                return true;
            },
            inputs: 5000
        );

    [Fact]
    public Task A_parsed_ingest_header_round_trips() =>
        Fuzz.Utf8Async(
            ["1;1704067200123;team%3B1;b%25%C3%A9;999;1704067199000;pc-tool;1.0.0", "1;1;;;;;;"],
            value =>
            {
                var isRead = IngestHeader.TryParse(value, out var header);
                Assert.Equal(isRead, new IngestHeader.Parser().TryParse(value, out _));
                if (!isRead)
                    return false;
                Assert.True(IngestHeader.TryParse(header!.Encode(), out var again));
                Assert.Equal(header, again);
                Assert.DoesNotContain(header.Encode(), b => b is < 0x20 or >= 0x7F);
                return true;
            },
            inputs: 5000
        );

    [Fact]
    public async Task Parsed_redrive_and_attempt_headers_round_trip()
    {
        await Fuzz.Utf8Async(
            ["1;AAAAAAAAAAAAAAAAAAAAAQ;3;7;0190a2c4-5b1e-7c3d-8a5f-0123456789ab"],
            value =>
            {
                if (!RedriveHeader.TryParse(value, out var header))
                    return false;
                Assert.Equal(value, header.Encode());
                return true;
            },
            inputs: 5000
        );
        await Fuzz.Utf8Async(
            ["1704067200123", "-1"],
            value =>
            {
                if (!AttemptHeader.TryParse(value, out var ms))
                    return false;
                Assert.True(AttemptHeader.TryParse(AttemptHeader.Encode(ms), out var again));
                Assert.Equal(ms, again);
                return true;
            },
            inputs: 5000
        );
    }

    [Fact]
    public Task Id_normalization_is_idempotent() =>
        Fuzz.TextAsync(
            ["José García", "Jose\u0301 Garci\u0301a", "\u1112\u1161\u11ab\uac00", "a\u0323\u0307\u0301", "क\u093c"],
            text =>
            {
                var id = IdText.Normal(text);
                Assert.Equal(id, IdText.Normal(id));
                Assert.Equal(id, id.Trim(' '));
                return true;
            },
            inputs: 5000
        );

    static readonly string[] Requests =
    [
        """{"request_id":"r","algorithm":"mean","parameters":{"a":[1,{"b":null}]},"priority":"high","input":{"values":[1,2.5,null,-3e2]},"options":{"prefer_native":false,"timeout_ms":5000},"timeout_seconds":30}""",
        """{"algorithm":"correlation","input":{"columns":{"a":[1,2],"b":[3,null]}}}""",
        """{"algorithm":"a","input":{"f64le":"AAAAAAAA8D8AAAAAAAAAQA=="}}""",
        """{"algorithm":"a","input":{"texts":["é","\ud83d\ude00"]}}""",
        """{"algorithm":"a","input":{"events":{"metric":"events","user_id":"u","from":"2024-01-01T00:00:00Z","to":"2024-01-02T00:00:00+01:00","bucket":"day","tz":"Europe/Berlin"}}}""",
    ];

    [Fact]
    public Task An_analysis_request_is_parsed_or_rejected_with_a_path() => Fuzz.Utf8Async(Requests, value =>
        {
            if (AnalysisRequestReader.Read(value, out var request) is { } fault)
            {
                Assert.NotEmpty(fault.Message);
                Assert.True(fault.Path.Length == 0 || fault.Path[0] == '/', fault.Path);
                return false;
            }
            using var json = JsonDocument.Parse(value);
            Assert.Equal(json.RootElement.GetProperty("algorithm").GetString(), request!.Algorithm);
            return true;
        });

    [Fact]
    public async Task Analysis_batches_and_results_are_parsed_or_rejected()
    {
        await Fuzz.Utf8Async([$$"""{"requests":[{{string.Join(" , ", Requests)}}]}"""], value =>
        {
            if (AnalysisBatchReader.Read(value, out var requests) is not null)
                return false;
            foreach (var request in requests)
                JsonDocument.Parse(value[request]).Dispose();
            return true;
        });
        await Fuzz.Utf8Async(
            [
                """{"request_id":"r","status":"completed","result":{"value":1e3},"metadata":{"engine":"native","duration_ms":1.5}}""",
                """{"request_id":"r","status":"abandoned","error":{"code":"timeout","message":"late","path":"/a"}}""",
            ],
            value =>
            {
                if (AnalysisResultReader.Read(value, out var result) is { } problem)
                {
                    Assert.NotEmpty(problem);
                    return false;
                }
                Assert.NotNull(result!.State == TaskState.Completed ? result.Result : result.ErrorCode);
                return true;
            }
        );
    }
}
