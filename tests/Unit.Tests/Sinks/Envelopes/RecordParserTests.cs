using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Envelopes;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Ledger;
using Pipeline.Sinks.Redaction;
using static Pipeline.Helpers.Samples.Wrapped;

namespace Pipeline.Unit.Tests.Sinks.Envelopes;

public sealed class RecordParserTests
{
    const string Fields = """
        "user_id": "zoë", "project_id": "streets", "data": {"type": "create", "annotationType": "box", "duration": 5000, "success": true}
        """;

    const string Event = $$"""
        {"event_id": "0190a2c4-5b1e-7c3d-8a5f-0123456789ab", "event_type": "annotation", "timestamp": "2026-12-01T10:00:00Z", {{Fields}}}
        """;

    const string WithoutId = $$"""{"event_type": "annotation", "timestamp": "2026-12-01T10:00:00Z", {{Fields}}}""";

    /// <summary>An event without an id, type or time.</summary>
    const string Partial = $"{{{Fields}}}";

    static readonly KeyValuePair<string, byte[]?>[] BinaryMode = Headers(
        ("ce_specversion", "1.0"),
        ("ce_id", "1"),
        ("ce_source", "/tool"),
        ("ce_type", "annotation"),
        ("ce_time", "2026-07-06T09:00:00Z")
    );

    static readonly Dictionary<string, byte[]> Forms = new()
    {
        ["Confluent"] = Framed(Event),
        ["schema id 0"] = [0, 0, 0, 0, 0, .. Bytes(Event)],
        ["schema id that reads as a brace"] = [0, 0, 1, 0x86, (byte)'{', .. Bytes(Event)],
        ["Confluent GUID"] = [1, .. Enumerable.Repeat((byte)0xF7, 16), .. Bytes(Event)],
        ["Apicurio 2"] = [0, 0, 0, 0, 0, 0, 0, 0, (byte)'{', .. Bytes(Event)],
        ["AWS Glue"] = [3, 0, .. Enumerable.Repeat((byte)0xF7, 16), .. Bytes(Event)],
        ["CloudEvent"] = Bytes(CloudEvent(Event)),
        ["CloudEvent with a byte order mark"] = Bytes("\uFEFF\n" + CloudEvent(Event)),
        ["CloudEvent with a string"] = Bytes(CloudEvent(Quoted(Event))),
        ["CloudEvent with Base64"] = Bytes(CloudEventBase64(Event)),
        ["Connect"] = Bytes($$"""{"schema": {"type": "struct"}, "payload": {{Event}}}"""),
        ["Connect without a schema"] = Bytes($$"""{"payload": {{Event}}, "schema": null}"""),
        ["Connect with a string"] = Bytes(Connect(Quoted(Event), "string")),
        ["Connect with bytes"] = Bytes(Connect(Base64(Event), "bytes")),
        ["framed CloudEvent"] = Framed(CloudEvent(Event)),
        ["framed Connect around a CloudEvent"] = Framed(Connect(Quoted(CloudEvent(Event)), "string")),
    };

    public static TheoryData<string> FormNames => [.. Forms.Keys];

    [Theory]
    [MemberData(nameof(FormNames))]
    public void A_complete_event_comes_out_of_its_envelope_byte_for_byte(string form) =>
        Assert.Equal(Bytes(Event), Accepted(Forms[form]).Event);

    [Fact]
    public void A_plain_event_is_parsed_without_allocating()
    {
        var (value, parsed) = (Bytes(Event), default(ParsedEvent));
        Assert.True(RecordParser.TryParsePlain(value, ref parsed));
        var allocated = Enumerable
            .Range(0, 10)
            .Min(_ =>
            {
                var before = GC.GetAllocatedBytesForCurrentThread();
                RecordParser.TryParsePlain(value, ref parsed);
                return GC.GetAllocatedBytesForCurrentThread() - before;
            });
        Assert.Equal(0, allocated);
    }

    [Fact]
    public void A_valid_plain_event_ignores_CloudEvents_headers_and_fields_that_are_named_like_an_envelope()
    {
        var value = Bytes(WithoutId.Insert(1, """ "specversion":"1.0","schema":null,"payload":{},"""));
        Assert.Same(value, Accepted(value, BinaryMode).Event);
    }

    [Theory]
    [InlineData("")]
    [InlineData(""" "event_id":null,"event_type":null,"timestamp":null,""")]
    [InlineData(""" "event_\u0069d":"","timestamp":"",""")]
    public void CloudEvents_attributes_supply_the_id_type_and_time_in_both_modes(string empty)
    {
        var partial = Partial.Insert(1, empty);
        var expected = (
            EventIdentity.FromCloudEvent("/tool", "1"),
            EventType.Annotation,
            new DateTimeOffset(2026, 7, 6, 9, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds() * 1000
        );
        (byte[] Event, ParsedEvent Parsed)[] copies =
        [
            Accepted(Bytes(CloudEvent(partial))),
            Accepted(Bytes(CloudEventBase64(partial))),
            Accepted(Bytes(CloudEvent(Connect(partial)))),
            Accepted(Bytes(partial), BinaryMode),
            Accepted(Framed(partial), BinaryMode),
        ];
        Assert.All(copies, c => Assert.Equal(expected, (c.Parsed.EventId, c.Parsed.Type, c.Parsed.TimestampUs)));
        Assert.All(copies, c => Assert.True(JsonComparison.AreEquivalent(copies[0].Event, c.Event)));
    }

    [Fact]
    public void The_id_of_a_CloudEvent_depends_on_its_source_and_id_and_never_changes()
    {
        Guid IdOf(string id, string source) =>
            Accepted(Bytes(CloudEvent(WithoutId, id, source: source))).Parsed.EventId;
        Assert.Equal(Guid.Parse("fb6db5dd-2e79-8e3d-a7da-a5394ef4b99b"), IdOf("1", "/tool"));
        Assert.Distinct([IdOf("1", "/tool"), IdOf("2", "/tool"), IdOf("1", "/other"), IdOf("l1", "/too")]);
        Assert.Equal(Guid.Empty, IdOf("", "/tool"));
    }

    [Fact]
    public void A_Connect_payload_with_epoch_timestamps_and_null_fields_equals_the_plain_event()
    {
        var payload = JsonNode.Parse(Event)!;
        payload["timestamp"] = new DateTimeOffset(2026, 12, 1, 10, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        foreach (var field in (string[])["task_id", "session_id", "tool", "metadata"])
            payload[field] = null;
        foreach (var field in (string[])["objectId", "source", "error", "taskId"])
            payload["data"]![field] = null;
        Assert.True(JsonComparison.AreEquivalent(Bytes(Event), Accepted(Bytes(Connect(payload.ToJsonString()))).Event));
    }

    [Fact]
    public void The_size_limit_applies_to_the_event_and_not_to_its_envelope()
    {
        var large = new string('x', EventLimits.EventBytesMax);
        Accepted(Bytes(Connect(Event, large)));
        Assert.Equal("too_large", Rejected(Framed(Event.Insert(1, $"\"x\":\"{large}\","))).Fingerprint);
    }

    static readonly (string Fingerprint, string ExpectedText, byte[]? Value)[] Rejections =
    [
        ("unsupported_format:binary", "Avro", [.. Frame, .. Avro]),
        ("unsupported_format:binary", "Avro", [.. Frame, 0, 0, 2, 0, 0, .. Avro]),
        ("unsupported_format:binary", "Avro", [.. Frame, (byte)'{', .. Avro]),
        ("unsupported_format:binary", "Avro", [0xC3, 1, 1, 2, 3, 4, 5, 6, 7, 8, .. Avro]),
        ("unsupported_format:binary", "Avro", [.. "Obj\u0001"u8, 4, 22, .. "avro.schema"u8]),
        ("unsupported_format:binary", "Avro", [3, 0, .. new byte[16], .. Avro]),
        ("unsupported_format:glue_zlib", "AWS Glue", [3, 5, .. new byte[16], 0x78, 0x9C, 3, 0, 0, 0, 0, 1]),
        ("unsupported_format:binary", "Protobuf", Protobuf),
        ("unsupported_format:binary", "Protobuf", [.. Frame, 0, .. Protobuf]),
        ("unsupported_format:binary", "Protobuf", [.. Frame, 4, 2, 0, .. Protobuf]),
        ("unsupported_format:binary", "Protobuf", [0, 0, 0, 0, 0, 0, 0, 0, 7, 7, 0x0A, 5, .. "Event"u8, .. Protobuf]),
        ("unsupported_format:debezium", "Debezium", Bytes(Debezium("c", "null", Event))),
        ("unsupported_format:debezium", "Debezium", Bytes(Connect(Debezium("d", Event, "null")))),
        ("unsupported_format:debezium", "Debezium", Framed("""{"source":{},"op":"t"}""")),
        ("unsupported_format:debezium", "Debezium", Bytes(CloudEvent(Connect("""{"before":null,"after":{}}""")))),
        ("unsupported_format:batch", "batch", Bytes($$"""{"batch_id":"b","events":[{{Event}}]}""")),
        ("not_an_object:array", "array", Bytes($"[{Event}]")),
        ("not_an_object:array", "array", Framed($"[{CloudEvent(Event)}]")),
        ("malformed_json", "Schema Registry frame", Framed("plain text")),
        ("malformed_json:null_record", "null record", null),
        ("not_an_object:null_record", "null record", Bytes("null\n")),
        ("malformed_json:null_record", "null record", Bytes("""{"schema":null,"payload":null}""")),
        ("malformed_json:null_record", "empty", Bytes(CloudEvent("null"))),
        ("malformed_json", "Schema Registry frame", Framed(Event[..^1])),
        ("malformed_json", "CloudEvent", Bytes(CloudEvent("\"%%\"", member: "data_base64"))),
        ("missing_field:event_type", "Kafka Connect", Bytes(Connect(Partial))),
        ("missing_field:user_id", "CloudEvent", Bytes(CloudEvent("""{"type":"create"}"""))),
        ("missing_field:event_type", "CloudEvent", Bytes(CloudEvent(Partial).Replace(".annotation", ".other"))),
        // These are not envelopes.
        ("missing_field:event_type", "", Bytes($$"""{"schema":null,"payload":{{Event}},"payload":null}""")),
        ("missing_field:event_type", "", Bytes($$"""{"user_id":"ann","schema":null,"payload":{{Event}}}""")),
        ("malformed_json", "", Bytes(Connect(Event) + "{}")),
        ("unsupported_format:binary", "Avro", Avro),
        ("malformed_json", "", Bytes("plain text")),
        ("unsupported_format:binary", "UTF-8", Encoding.BigEndianUnicode.GetBytes("""{"user_id":"ann"}""")),
        ("unsupported_format:binary", "UTF-8", Encoding.Unicode.GetBytes("""{"user_id":"ann"}""")),
    ];

    public static TheoryData<int> RejectionIndexes => [.. Enumerable.Range(0, Rejections.Length)];

    [Theory]
    [MemberData(nameof(RejectionIndexes))]
    public void A_rejected_record_names_its_cause(int index)
    {
        var (fingerprint, expectedText, value) = Rejections[index];
        var deadLetter = Rejected(value);
        Assert.Equal(fingerprint, deadLetter.Fingerprint);
        Assert.Equal(expectedText == "", deadLetter.Message is null);
        Assert.Contains(expectedText, deadLetter.Message ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void The_ledger_keeps_the_id_of_a_dead_letter_in_an_envelope()
    {
        Guid[] expected = [EventIdentity.FromCloudEvent("/tool", "1")];
        var position = new DeadLetterPosition("events-postgres", "topic", 0, 0);
        Assert.Equal(
            expected,
            DeadLetterIds.GetCandidateIds(position, "switched_off", Bytes(CloudEventBase64(Partial)), [])
        );
        Assert.Equal(expected, DeadLetterIds.GetCandidateIds(position, "switched_off", Bytes(Partial), BinaryMode));
    }

    [Fact]
    public Task Any_record_is_a_valid_plain_event_or_has_a_fault_and_erasure_can_read_it() =>
        Fuzz.BytesAsync(
            [.. Forms.Values, Bytes(CloudEvent(Partial)), Bytes(Partial)],
            value =>
            {
                ParsedEvent parsed = default,
                    again = default;
                var read = RecordParser.Parse(value, BinaryMode, ref parsed);
                var user = DeadLetterUser.From("missing_field", null, value, BinaryMode);
                DeadLetterUser.FindUserIds("missing_field", value);
                Assignees.RemoveFromRecord(value, _ => true);
                if (read.Fault.Exists)
                    return false;
                // The stored row is parsed again without its envelope and its headers.
                Assert.Equal(EventFault.None, EventParser.Parse(read.Event, ref again));
                Assert.Equal((parsed.EventId, parsed.TimestampUs), (again.EventId, again.TimestampUs));
                Assert.Equal(JsonStrings.GetString(again.UserId, again.Text(read.Event)), user.UserId);
                return true;
            },
            inputs: 3000
        );

    [Fact]
    public Task Any_bytes_can_be_checked_for_an_unsupported_format() =>
        Fuzz.BytesAsync(
            Rejections
                .Where(r => r.Fingerprint.StartsWith("unsupported", StringComparison.Ordinal))
                .Select(r => r.Value!),
            value => UnsupportedFormat.Detect(Envelope.Open(value, [])) is not null,
            inputs: 3000
        );

    static (byte[] Event, ParsedEvent Parsed) Accepted(byte[] value, KeyValuePair<string, byte[]?>[]? headers = null)
    {
        ParsedEvent parsed = default;
        var read = RecordParser.Parse(value, headers ?? [], ref parsed);
        Assert.Equal(EventFault.None, read.Fault);
        return (read.Event, parsed);
    }

    static DeadLetter Rejected(byte[]? value, KeyValuePair<string, byte[]?>[]? headers = null)
    {
        ParsedEvent parsed = default;
        var read = RecordParser.Parse(value, headers ?? [], ref parsed);
        return new DeadLetter
        {
            Offset = 0,
            Tenant = "default",
            Fault = read.Fault,
            Message = read.Message,
            Headers = [],
            LoggedAtUs = 0,
        };
    }

    static KeyValuePair<string, byte[]?>[] Headers(params (string Name, string Value)[] headers) =>
        [.. headers.Select(h => new KeyValuePair<string, byte[]?>(h.Name, Bytes(h.Value)))];

    static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
