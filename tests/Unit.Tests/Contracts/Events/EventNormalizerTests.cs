using System.Text;
using System.Text.Json;
using Pipeline.Contracts.Events;
using static Pipeline.Unit.Tests.Contracts.Events.EventText;

namespace Pipeline.Unit.Tests.Contracts.Events;

/// <summary>
/// Alternative formats that other clients send. Unambiguous ones are normalized, and ambiguous ones are rejected.
/// </summary>
public sealed class EventNormalizerTests
{
    [Theory]
    [InlineData("user_id", "42", "\"42\"", "number_as_text")]
    [InlineData("user_id", "9007199254740993", "\"9007199254740993\"", "number_as_text")]
    [InlineData("project_id", "-7", "\"-7\"", "number_as_text")]
    [InlineData("data.objectId", "5", "\"5\"", "number_as_text")]
    [InlineData("data.duration", "\"5000\"", "5000", "number_in_text")]
    [InlineData("data.duration", "\" 5000.5 \"", "5000.5", "number_in_text")]
    [InlineData("data.duration", "\"5e3\"", "5e3", "number_in_text")]
    [InlineData("data.success", "1", "true", "boolean_form")]
    [InlineData("data.success", "0", "false", "boolean_form")]
    [InlineData("data.success", "\"True\"", "true", "boolean_form")]
    [InlineData("data.success", "\"false\"", "false", "boolean_form")]
    [InlineData("event_type", "\"ANNOTATION\"", "\"annotation\"", "word_form")]
    [InlineData("event_type", "\"EventType.ANNOTATION\"", "\"annotation\"", "word_form")]
    [InlineData("data.type", "\"Created\"", "\"create\"", "word_form")]
    [InlineData("data.type", "\"annotation_save\"", "\"save\"", "word_form")]
    [InlineData("data.type", "\"annotationDeleted\"", "\"delete\"", "word_form")]
    [InlineData("data.type", "\"image_load\"", "\"start\"", "word_form")]
    [InlineData("data.source", "\"AI\"", "\"model\"", "word_form")]
    [InlineData("data.error", "404", "\"404\"", "number_as_text")]
    [InlineData(
        "event_id",
        "\"{0190A2C4-5b1e-7c3d-8a5f-0123456789ab}\"",
        "\"0190a2c4-5b1e-7c3d-8a5f-0123456789ab\"",
        "id_form"
    )]
    [InlineData(
        "event_id",
        "\"0190a2c45b1e7c3d8a5f0123456789ab\"",
        "\"0190a2c4-5b1e-7c3d-8a5f-0123456789ab\"",
        "id_form"
    )]
    public void An_alternative_format_is_normalized_with_a_note(string field, string sent, string readAs, string code)
    {
        var value = With(field, sent).Bytes();
        var parsed = Valid(value);
        using var read = JsonDocument.Parse(parsed.Rewritten!);
        Assert.Equal(
            readAs,
            field.Split('.').Aggregate(read.RootElement, (at, name) => at.GetProperty(name)).GetRawText()
        );
        Assert.Equal((code, field), (Assert.Single(parsed.Notes!).Code, parsed.Notes![0].Field));
        // The rest of the event is unchanged, and Start and Length still refer to the original bytes.
        Assert.Equal(With(field, readAs), Encoding.UTF8.GetString(parsed.Rewritten!));
        Assert.Equal((0, value.Length), (parsed.Start, parsed.Length));
    }

    [Theory]
    [InlineData("user_id", "42.0", FaultReason.WrongType)]
    [InlineData("user_id", "4e1", FaultReason.WrongType)]
    [InlineData("data.duration", "\"5,000\"", FaultReason.WrongType)]
    [InlineData("data.duration", "\"1.234,5\"", FaultReason.WrongType)]
    [InlineData("data.duration", "\"5s\"", FaultReason.WrongType)]
    [InlineData("data.duration", "\"NaN\"", FaultReason.WrongType)]
    [InlineData("data.duration", "\"0x10\"", FaultReason.WrongType)]
    [InlineData("data.duration", "\"007\"", FaultReason.WrongType)]
    [InlineData("data.duration", "\"-5\"", FaultReason.InvalidValue)]
    [InlineData("data.duration", "\"1e400\"", FaultReason.NumberOutOfRange)]
    [InlineData("data.duration", "true", FaultReason.WrongType)]
    [InlineData("data.success", "2", FaultReason.WrongType)]
    [InlineData("data.success", "\"ok\"", FaultReason.WrongType)]
    [InlineData("timestamp", "\" 0001-01-01T00:00:00+23:59\"", FaultReason.InvalidTimestamp)]
    [InlineData("timestamp", "\" 9999-12-31T23:59:59-23:59\"", FaultReason.InvalidTimestamp)]
    [InlineData("event_id", "5", FaultReason.WrongType)]
    [InlineData("event_id", "\"evt-5\"", FaultReason.InvalidEventId)]
    internal void An_ambiguous_or_invalid_value_is_rejected(string field, string sent, FaultReason reason) =>
        Assert.Equal(reason, Fault(With(field, sent)).Reason);

    [Theory]
    [InlineData("task_id")]
    [InlineData("session_id")]
    [InlineData("tool")]
    [InlineData("event_id")]
    [InlineData("data.objectId")]
    [InlineData("data.source")]
    public void An_empty_string_in_an_optional_field_becomes_null(string field)
    {
        var parsed = Valid(With(field, "\"\"").Bytes());
        Assert.Equal(
            (NoteCodes.EmptyText, field, null),
            (Assert.Single(parsed.Notes!).Code, parsed.Notes![0].Field, parsed.Notes[0].ReadAs)
        );
        using var read = JsonDocument.Parse(parsed.Rewritten!);
        Assert.Equal(
            JsonValueKind.Null,
            field.Split('.').Aggregate(read.RootElement, (at, name) => at.GetProperty(name)).ValueKind
        );
    }

    [Theory]
    [InlineData("tool", "{\"name\":\"x\"}")]
    [InlineData("tool", "\"a\\nb\"")]
    [InlineData("metadata", "[1,[2]]")]
    [InlineData("metadata", "\"2.1\"")]
    [InlineData("metadata", "{\"a\":\"x\\u0000\"}")]
    [InlineData("metadata", "{\"a\":\"\\ud800\"}")]
    [InlineData("metadata", "{\"a\":[1e999]}")]
    [InlineData("tool", "\"\\ud800\"")]
    [InlineData("data.error", "{\"code\":[5]}")]
    public void An_invalid_descriptive_field_is_dropped_and_the_event_is_accepted(string field, string sent) =>
        Assert.Equal(
            (NoteCodes.LeftOut, field),
            (
                Assert.Single(Valid(With(field, sent).Bytes()).Notes!).Code,
                Valid(With(field, sent).Bytes()).Notes![0].Field
            )
        );

    /// <summary>The event and its metadata object each count as one level.</summary>
    [Theory]
    [InlineData(62, 0)]
    [InlineData(63, 1)]
    public void Metadata_that_is_too_deep_is_left_out(int levels, int notes) =>
        Assert.Equal(
            notes,
            Valid(
                With("metadata", $"{{\"a\":{new string('[', levels)}{new string(']', levels)}}}").Bytes()
            ).Notes?.Count
                ?? 0
        );

    /// <summary>C# serializes enum members as numbers by default.</summary>
    [Fact]
    public void A_number_in_an_enum_field_is_an_unknown_word()
    {
        var value = With("data.type", "1").Bytes();
        var parsed = Valid(value);
        Assert.Equal(EventAction.Other, EventActions.Of(parsed, parsed.Text(value)));
        Assert.Equal([NoteCodes.NumberAsText, NoteCodes.UnknownWord], parsed.Notes!.Select(n => n.Code));
    }

    [Theory]
    [InlineData("delete", TaskAction.Delete, EventAction.Prepare)]
    [InlineData("task_deleted", TaskAction.Delete, EventAction.Prepare)]
    [InlineData("Reopened", TaskAction.Reopen, EventAction.Prepare)]
    [InlineData("prefill", TaskAction.Prefill, EventAction.Prepare)]
    [InlineData("resubmit", TaskAction.Resubmit, EventAction.Modify)]
    internal void A_task_word_is_read_as_its_own_action(string word, TaskAction task, EventAction counted)
    {
        var value = OfType("task_status", $$"""{"type":"{{word}}","taskId":"t"}""").Bytes();
        var parsed = Valid(value);
        Assert.Equal(task, TaskActions.Of(parsed, parsed.Text(value)));
        Assert.Equal(counted, EventActions.Of(parsed, parsed.Text(value)));
    }

    [Theory]
    [InlineData("save")]
    [InlineData("update")]
    public void An_annotation_action_is_an_unknown_word_in_a_task_event(string word)
    {
        var value = OfType("task_status", $$"""{"type":"{{word}}","taskId":"t"}""").Bytes();
        var parsed = Valid(value);
        Assert.Equal(
            (EventAction.Other, NoteCodes.UnknownWord),
            (EventActions.Of(parsed, parsed.Text(value)), Assert.Single(parsed.Notes!).Code)
        );
    }

    [Theory]
    [InlineData("annotation_save", EventAction.Save)]
    [InlineData("image_load", EventAction.Load)]
    [InlineData("text_load", EventAction.Load)]
    [InlineData("point_cloud_loading", EventAction.Load)]
    [InlineData("text_search", EventAction.Other)]
    internal void The_actions_of_Xtreme1_count_as_saves_and_loads(string action, EventAction expected)
    {
        var value = OfType("tool_efficiency", $$"""{"tool":"t","action":"{{action}}","duration":5,"success":true}""")
            .Bytes();
        var parsed = Valid(value);
        Assert.Equal(expected, EventActions.Of(parsed, parsed.Text(value)));
    }

    [Theory]
    [InlineData("true", double.NaN)]
    [InlineData("false", 0)]
    [InlineData("null", 0)]
    public void A_duration_that_is_marked_as_unknown_is_not_read(string mark, double expected)
    {
        var value = OfType(
                "annotation",
                $$"""{"type":"create","annotationType":"box","duration":"0","success":true,"durationUnknown":{{mark}}}"""
            )
            .Bytes();
        var parsed = Valid(value);
        Assert.Equal(expected, parsed.DurationMs(parsed.Text(value)));
    }

    [Theory]
    [InlineData("\"AI\"", ObjectSource.Model)]
    [InlineData("\"sam-2\"", ObjectSource.Other)]
    [InlineData("\"\"", ObjectSource.None)]
    [InlineData("null", ObjectSource.None)]
    internal void An_unknown_source_is_Other_and_an_empty_source_is_None(string json, ObjectSource source)
    {
        var value = With("data.source", json).Bytes();
        var parsed = Valid(value);
        Assert.Equal(source, EventActions.SourceOf(parsed, parsed.Text(value)));
    }

    [Fact]
    public void An_unknown_word_is_kept_with_a_note_and_free_text_gets_no_note()
    {
        var value = With("data.type", "\"Ended\"").Bytes();
        var parsed = Valid(value);
        Assert.Equal(EventAction.Other, EventActions.Of(parsed, parsed.Text(value)));
        Assert.Equal(
            new ReadingNote(NoteCodes.UnknownWord, "data.type", "Ended", "Ended"),
            Assert.Single(parsed.Notes!)
        );
        Assert.Null(
            Valid(
                OfType("tool_efficiency", """{"tool":"brush","action":"SAVE it","duration":1,"success":true}""").Bytes()
            ).Notes
        );
    }

    [Fact]
    public void Every_synonym_maps_to_exactly_one_word()
    {
        foreach (var list in (WordList[])[EventWords.Types, EventWords.Annotation, EventWords.Task, EventWords.Source])
        foreach (var word in list.Words)
        foreach (var form in word.Forms.Append(word.Word))
        foreach (
            var written in (string[])
                [form, form.ToUpperInvariant(), form.Replace('_', '-'), $"{list.Prefix}_{form}".TrimStart('_')]
        )
            Assert.Equal((written, word.Word), (written, list.Find(written)));
        foreach (
            var ambiguous in (string[])
                ["end", "stop", "cancel", "rejected", "accepted", "in_progress", "closed", "", "annotation"]
        )
            Assert.Null(EventWords.Annotation.Find(ambiguous) ?? EventWords.Task.Find(ambiguous));
    }

    [Theory]
    [InlineData("2024-01-01 00:00:00Z", 0)]
    [InlineData("2024-01-01T08:00:00+0800", 0)]
    [InlineData("2024-01-01T00:00:00.123456+0000", 123_456)]
    [InlineData("2024-01-01 08:00:00,5 +08", 500_000)]
    [InlineData("2024-01-01 00:00:00 UTC", 0)]
    [InlineData("2023-12-31T19:00-05:00", 0)]
    [InlineData("2024-01-01T01:00:00+01:00[Europe/Paris]", 0)]
    [InlineData("1704067200", 0)]
    [InlineData("1704067200.25", 250_000)]
    [InlineData("1.7040672E9", 0)]
    [InlineData("1704067200123", 123_000)]
    [InlineData("1704067200123456", 123_456)]
    [InlineData("1704067200123456789", 123_456)]
    public void A_time_in_another_notation_is_the_same_instant(string text, long us)
    {
        Assert.Equal(1_704_067_200_000_000 + us, Valid(With("timestamp", $"\"{text}\"").Bytes()).TimestampUs);
        if (!text.Contains(':', StringComparison.Ordinal))
            Assert.Equal(1_704_067_200_000_000 + us, Valid(With("timestamp", text).Bytes()).TimestampUs);
    }

    [Theory]
    [InlineData("2024-01-01 00:00:00")]
    [InlineData("2024-01-01")]
    [InlineData("01/02/2024 00:00:00Z")]
    [InlineData("2024-01-01 25:00:00Z")]
    [InlineData("2024-01-01 00:00:00 EST")]
    // This could be seconds in 1985 or milliseconds in 1970.
    [InlineData("500000000")]
    [InlineData("-1704067200")]
    [InlineData("20240101")]
    [InlineData("NaN")]
    public void An_ambiguous_or_invalid_time_is_not_parsed(string text) =>
        Assert.False(TimeForms.TryParse(text.Bytes(), out _));

    [Fact]
    public void A_byte_order_mark_is_skipped_and_positions_stay_correct()
    {
        var value = ("\ufeff" + Annotation).Bytes();
        var parsed = Valid(value);
        Assert.Equal(("user-1", 3), (parsed.UserId.Text(parsed.Text(value).ToArray()), parsed.Start));
        Assert.Equal(Annotation.Trim(), Encoding.UTF8.GetString(value.AsSpan(parsed.Start, parsed.Length)));
    }

    [Theory]
    [InlineData("data.iou", "NaN", "data.iou is NaN, which is not valid JSON. Send null or omit the field.")]
    [InlineData(
        "data.box",
        "{\"a\":[1,2],\"b\":[0,-Infinity]}",
        "data.box.b is Infinity, which is not valid JSON. Send null or omit the field."
    )]
    public void The_error_for_NaN_or_Infinity_names_the_field(string field, string json, string detail)
    {
        var value = With(field, json).Bytes();
        Assert.Equal(FaultReason.NotFinite, Fault(value).Reason);
        Assert.Equal(detail, FaultDetail.Of(Fault(value), value));
        AssertAccepted(With(field, "\"NaN, \\\" Infinity\""));
    }

    [Theory]
    [InlineData("{\"a\":1", "The event is incomplete at byte 6: it was truncated, or it spans more than one line.")]
    [InlineData("{\"a\":1},", "Expected the end of the line after the event, at byte 7, but found ,.")]
    [InlineData(
        "{\"a\":1}{\"a\":2}",
        "A second event starts on the same line, at byte 7. Put each event on its own line. With curl, use --data-binary @file, because -d removes line breaks."
    )]
    [InlineData("{'a':1}", "The event is not valid JSON: line 1, byte 1.")]
    [InlineData("{\"a\":{\"b\":[1e999]}}", "a.b is 1e999, which is outside the range of a 64-bit float.")]
    [InlineData(
        "{\"a\":{\"b\":\"\\u0000\"}}",
        "a.b contains \\u0000 or an unpaired surrogate, which PostgreSQL cannot store as text. Remove it."
    )]
    public void The_error_for_invalid_content_gives_its_position_or_field(string json, string detail) =>
        Assert.Equal(detail, FaultDetail.Of(Fault(json), json.Bytes()));

    [Theory]
    [InlineData("data.duration", "-1", "data.duration must be a number, 0 or more; -1 was sent.")]
    [InlineData("data.duration", "\"5,000\"", "data.duration must be a number, 0 or more; \"5,000\" was sent.")]
    [InlineData("data.success", "\"ok\"", "data.success must be true or false; \"ok\" was sent.")]
    [InlineData(
        "timestamp",
        "\"2024-01-01 00:00:00\"",
        "timestamp must be RFC 3339 with an offset, like 2024-01-01T00:00:00Z, or unix seconds or milliseconds; \"2024-01-01 00:00:00\" was sent."
    )]
    [InlineData("event_type", "\"perfomance\"", "event_type must be one of performance, ")]
    [InlineData(
        "user_id",
        "true",
        "user_id must be a string of 1 to 128 characters without control characters, or an integer; true was sent."
    )]
    [InlineData("user_id", null, "user_id is required: a string of 1 to 128 characters")]
    public void The_error_names_the_field_the_sent_value_and_the_expected_format(
        string field,
        string? sent,
        string detail
    ) =>
        Assert.StartsWith(
            detail,
            FaultDetail.Of(Fault(With(field, sent)), With(field, sent).Bytes()),
            StringComparison.Ordinal
        );

    [Fact]
    public void The_error_for_a_missing_field_suggests_a_similarly_named_field()
    {
        var value = With("data", """{"type":"create","annotation_type":"box","duration":1,"success":true}""").Bytes();
        Assert.EndsWith(
            "Did you mean to rename the field annotation_type?",
            FaultDetail.Of(Fault(value), value),
            StringComparison.Ordinal
        );
    }
}
