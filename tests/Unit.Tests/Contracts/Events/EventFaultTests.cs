using System.Text;
using Pipeline.Contracts.Events;
using static Pipeline.Unit.Tests.Contracts.Events.EventText;

namespace Pipeline.Unit.Tests.Contracts.Events;

public sealed class EventFaultTests
{
    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("{")]
    [InlineData("nul")]
    [InlineData("{} {}")]
    [InlineData("{},")]
    [InlineData("{'a':1}")]
    [InlineData("{\"a\":1,}")]
    [InlineData("{\"a\":01}")]
    [InlineData("{\"a\":\"\n\"}")]
    [InlineData("{\"a\":\"\\x\"}")]
    [InlineData("{\"a\":\"\\u12\"}")]
    [InlineData("/* c */ {}")]
    [InlineData("{\"a\":nan}")]
    [InlineData("\ufeff\ufeff{}")]
    public void Invalid_JSON_is_rejected_as_malformed(string text) =>
        AssertRejected(FaultReason.MalformedJson, null, text);

    [Theory]
    [InlineData("5")]
    [InlineData("null")]
    [InlineData("\"{}\"")]
    [InlineData("[{}]")]
    [InlineData("true")]
    public void Only_an_object_is_an_event(string text) => AssertRejected(FaultReason.NotAnObject, null, text);

    [Fact]
    public void Invalid_UTF_8_is_rejected_in_values_and_in_names()
    {
        var value = Annotation.Bytes();
        byte[][] wrong =
        [
            [0xFF],
            [0xC0, 0x80],
            [0xED, 0xA0, 0x80],
            [0xF4, 0x90, 0x80, 0x80],
            [0xE2, 0x82],
        ];
        foreach (
            var at in (int[])
                [
                    Annotation.IndexOf("user-1", StringComparison.Ordinal),
                    Annotation.IndexOf("extra", StringComparison.Ordinal),
                ]
        )
        foreach (var bytes in wrong)
            Assert.Equal(new EventFault(FaultReason.InvalidUtf8), Fault([.. value[..at], .. bytes, .. value[at..]]));
    }

    [Theory]
    [InlineData("event_type", "\"\\u0000\"")]
    [InlineData("user_id", "\"a\\ud800\"")]
    [InlineData("user_id", "\"a\\udc00b\"")]
    [InlineData("user_id", "\"\\ud800\\ud800\"")]
    [InlineData("user_id", "\"\\ud800\\n\"")]
    [InlineData("user_id", "\"\\uDBFFx\"")]
    [InlineData("data.extra", "\"\\u0000\"")]
    [InlineData("data.extra", "{\"\\udfff\":1}")]
    [InlineData("unknown", "\"\\\\\\u0000\"")]
    public void Unpaired_surrogates_and_NUL_are_rejected(string field, string json) =>
        AssertRejected(FaultReason.InvalidString, null, With(field, json));

    [Fact]
    public void A_field_name_with_an_unpaired_surrogate_is_rejected() =>
        AssertRejected(
            FaultReason.InvalidString,
            null,
            Annotation.Replace("\"metadata\"", "\"\\ud800data\"", StringComparison.Ordinal)
        );

    [Theory]
    [InlineData("\"\\\\u0000\"")]
    [InlineData("\"\\\\ud800\"")]
    [InlineData("\"\\\\\\\\u0000\"")]
    [InlineData("\"\\ud83d\\ude00\"")]
    [InlineData("\"\\uD83D\\uDE00\"")]
    [InlineData("\"\\ufffe\"")]
    public void Escapes_that_only_resemble_unpaired_surrogates_or_NUL_are_accepted(string json)
    {
        AssertAccepted(With("user_id", json));
        AssertAccepted(With("data.extra", json));
    }

    [Theory]
    [InlineData("1e400")]
    [InlineData("-1e400")]
    [InlineData("1E309")]
    [InlineData("179769313486231580793728971405301e277")]
    public void A_number_outside_the_range_of_a_double_is_rejected_in_any_field(string number)
    {
        foreach (var field in (string[])["data.duration", "data.extra", "unknown"])
            AssertRejected(FaultReason.NumberOutOfRange, null, With(field, number));
        AssertRejected(FaultReason.NumberOutOfRange, null, With("data.extra", $$"""{"a":[{"b":{{number}}}]}"""));
    }

    [Fact]
    public void A_long_number_is_validated_by_its_value_and_not_its_length()
    {
        AssertRejected(FaultReason.NumberOutOfRange, null, With("data.extra", new string('9', 400)));
        AssertAccepted(With("data.extra", new string('9', 308)));
        AssertAccepted(With("data.extra", "0." + new string('1', 400)));
        AssertAccepted(With("data.extra", "1e308"));
        AssertAccepted(With("data.extra", "1e-400"));
        AssertAccepted(With("data.extra", "-0"));
    }

    [Theory]
    [InlineData("event_type")]
    [InlineData("user_id")]
    [InlineData("project_id")]
    [InlineData("task_id")]
    [InlineData("session_id")]
    [InlineData("tool")]
    [InlineData("timestamp")]
    [InlineData("event_id")]
    [InlineData("data")]
    [InlineData("metadata")]
    public void A_duplicate_top_level_field_is_rejected(string field)
    {
        var name = $"\"{field}\":";
        AssertRejected(FaultReason.DuplicateField, field, Annotation.Insert(1, $"{name}null,"));
        AssertRejected(
            FaultReason.DuplicateField,
            field,
            Annotation.Insert(1, $"\"\\u{(int)field[0]:x4}{field[1..]}\":[{{}}],")
        );
    }

    [Theory]
    [InlineData("type")]
    [InlineData("duration")]
    [InlineData("success")]
    [InlineData("fps")]
    [InlineData("fingerprint")]
    public void A_duplicate_data_field_is_rejected(string field) =>
        AssertRejected(
            FaultReason.DuplicateField,
            "data." + field,
            With("data", $$"""{"{{field}}":1,"x":{},"{{field}}":1}""")
        );

    [Theory]
    [InlineData("event_type")]
    [InlineData("user_id")]
    [InlineData("project_id")]
    [InlineData("timestamp")]
    [InlineData("data")]
    public void A_required_field_that_is_absent_or_null_is_missing(string field)
    {
        AssertRejected(FaultReason.MissingField, field, With(field, null));
        AssertRejected(FaultReason.MissingField, field, With(field, "null"));
    }

    [Theory]
    [InlineData("event_type")]
    [InlineData("user_id")]
    [InlineData("project_id")]
    [InlineData("task_id")]
    [InlineData("session_id")]
    [InlineData("timestamp")]
    [InlineData("event_id")]
    public void A_string_field_rejects_booleans_floats_objects_and_arrays(string field)
    {
        foreach (var json in (string[])["true", "false", "{}", "[]", "[\"a\"]", "1.5e3"])
            AssertRejected(FaultReason.WrongType, field, With(field, json));
    }

    [Fact]
    public void Data_must_be_an_object()
    {
        foreach (var json in (string[])["5", "true", "\"\"", "[]", "\"{}\""])
            AssertRejected(FaultReason.WrongType, "data", With("data", json));
    }

    [Theory]
    [InlineData("\"annotations\"")]
    [InlineData("\"other\"")]
    public void An_unknown_event_type_is_rejected(string json) =>
        AssertRejected(FaultReason.InvalidValue, "event_type", With("event_type", json));

    [Theory]
    [InlineData("\"2024-01-01\"")]
    [InlineData("\"2024-01-01T00:00:00\"")]
    [InlineData("\"2024-02-30T00:00:00Z\"")]
    [InlineData("\"now\"")]
    [InlineData("\"\"")]
    public void An_invalid_timestamp_is_rejected(string json) =>
        AssertRejected(FaultReason.InvalidTimestamp, null, With("timestamp", json));

    [Fact]
    public void A_very_long_timestamp_is_rejected() =>
        AssertRejected(
            FaultReason.InvalidTimestamp,
            null,
            With("timestamp", $"\"2024-01-01T00:00:00.{new string('1', 5000)}Z\"")
        );

    [Theory]
    [InlineData("\"00000000-0000-0000-0000-000000000000\"")]
    [InlineData("\"0190a2c4-5b1e-7c3d-8a5f-0123456789ag\"")]
    [InlineData("\"0190a2c4-5b1e-7c3d-8a5f-0123456789a\"")]
    public void An_event_id_must_be_a_non_zero_UUID(string json) =>
        AssertRejected(FaultReason.InvalidEventId, null, With("event_id", json));

    [Fact]
    public void An_uppercase_event_id_is_the_same_id() =>
        Assert.Equal(
            Guid.Parse("0190a2c4-5b1e-7c3d-8a5f-0123456789ab"),
            Valid(With("event_id", "\"0190A2C4-5B1E-7C3D-8A5F-0123456789AB\"").Bytes()).EventId
        );

    [Fact]
    public void An_event_at_the_size_limit_is_accepted_and_one_byte_more_is_rejected()
    {
        var padding = EventLimits.EventBytesMax - Encoding.UTF8.GetByteCount(With("data.extra", "\"\""));
        AssertAccepted(With("data.extra", $"\"{new string('x', padding)}\""));
        AssertRejected(FaultReason.TooLarge, null, With("data.extra", $"\"{new string('x', padding + 1)}\""));
    }

    [Fact]
    public void Every_fault_reason_has_a_unique_code_and_a_message()
    {
        var reasons = Enum.GetValues<FaultReason>()
            .Where(r => r != FaultReason.None)
            .Select(r => new EventFault(r, "field"))
            .ToList();
        Assert.Equal(reasons.Count, reasons.Select(r => r.Code).Distinct().Count());
        Assert.All(reasons, r => Assert.Matches("^[a-z0-9_]+$", r.Code));
        Assert.All(reasons, r => Assert.EndsWith(".", r.Detail));
        Assert.DoesNotContain(reasons, r => r.Code == EventFault.None.Code);
    }
}
