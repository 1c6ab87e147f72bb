using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using static Pipeline.Unit.Tests.Contracts.Events.EventText;

namespace Pipeline.Unit.Tests.Contracts.Events;

/// <summary>An independent copy of the contract's table of <c>data</c> fields.</summary>
public sealed class EventRulesTests
{
    /// <summary>
    /// Each row has the event type, the field, whether it is required, and its kind: key, text, number, positive,
    /// boolean or a list of values.
    /// </summary>
    public static TheoryData<string, string, bool, string> Rows =>
        new()
        {
            { "annotation", "type", true, "start create update modify complete delete save" },
            { "annotation", "annotationType", true, "key" },
            { "annotation", "duration", true, "positive" },
            { "annotation", "success", true, "boolean" },
            { "annotation", "objectId", false, "key" },
            { "annotation", "source", false, "manual model imported" },
            { "annotation", "error", false, "text" },
            { "task_status", "type", true, "start pause resume complete submit modify skip mark_valid mark_invalid" },
            { "task_status", "taskId", true, "key" },
            { "task_status", "duration", false, "number" },
            { "task_status", "success", false, "boolean" },
            { "task_status", "annotationCount", false, "number" },
            { "task_status", "error", false, "text" },
            { "tool_efficiency", "tool", true, "key" },
            { "tool_efficiency", "action", true, "key" },
            { "tool_efficiency", "duration", true, "number" },
            { "tool_efficiency", "success", true, "boolean" },
            { "user_interaction", "action", true, "key" },
            { "user_interaction", "element", false, "text" },
            { "user_interaction", "duration", false, "number" },
            { "user_interaction", "count", false, "number" },
            { "performance", "fps", false, "number" },
            { "performance", "memory_usage", false, "number" },
            { "performance", "cpu_usage", false, "number" },
            { "performance", "render_time", false, "number" },
            { "performance", "network_latency", false, "number" },
            { "performance", "load_time", false, "number" },
            { "error", "type", true, "key" },
            { "error", "message", true, "text" },
            { "error", "severity", false, "key" },
            { "error", "fingerprint", false, "key" },
        };

    static readonly string[] Samples = ["\"text\"", "\"\"", "5", "-5", "0.5", "true", "false", "{}", "[]"];

    [Theory, MemberData(nameof(Rows))]
    public void Each_data_field_is_validated_according_to_its_row(string type, string field, bool required, string kind)
    {
        var path = "data." + field;
        foreach (var absent in (string?[])[null, "null"])
        {
            if (required)
                AssertRejected(FaultReason.MissingField, path, Event(type, field, absent));
            else
                AssertAccepted(Event(type, field, absent));
        }
        foreach (var json in Samples)
            Assert.Equal(
                (
                    json,
                    new EventFault(
                        Expected(kind, required, json),
                        Expected(kind, required, json) == FaultReason.None ? null : path
                    )
                ),
                (json, Fault(Event(type, field, json)))
            );
    }

    public static IEnumerable<TheoryDataRow<string, string, bool, string>> RowsWithWords =>
        ((IEnumerable<TheoryDataRow<string, string, bool, string>>)Rows).Where(row => row.Data.Item4.Contains(' '));

    [Theory, MemberData(nameof(RowsWithWords))]
    public void Listed_values_are_recognized_and_other_values_get_a_note(
        string type,
        string field,
        bool required,
        string kind
    )
    {
        Assert.Equal(required, kind.Contains("start", StringComparison.Ordinal));
        foreach (var value in kind.Split(' '))
        {
            AssertAccepted(Event(type, field, $"\"{value}\""));
            AssertAccepted(Event(type, field, $"\"\\u{(int)value[0]:x4}{value[1..]}\""));
            Assert.Null(Valid(Event(type, field, $"\"{value}\"").Bytes()).Notes);
            Assert.Equal(
                NoteCodes.Word,
                Assert.Single(Valid(Event(type, field, $"\"{value.ToUpperInvariant()}\"").Bytes()).Notes!).Code
            );
        }
        Assert.Equal(
            NoteCodes.UnknownWord,
            Assert.Single(Valid(Event(type, field, "\"whatever\"").Bytes()).Notes!).Code
        );
        AssertRejected(FaultReason.InvalidLength, "data." + field, Event(type, field, $"\"{new string('x', 5000)}\""));
    }

    [Theory]
    [InlineData("performance")]
    [InlineData("backend_computation")]
    public void Data_may_be_empty_where_nothing_is_required(string type) => AssertAccepted(OfType(type, "{}"));

    [Fact]
    public void Free_form_data_is_not_validated() =>
        AssertAccepted(
            OfType(
                "backend_computation",
                """{"type":5,"duration":"x","success":[],"tool":{},"action":null,"fps":"fast"}"""
            )
        );

    [Fact]
    public void A_field_of_another_event_type_is_not_validated() =>
        AssertAccepted(OfType("performance", """{"duration":"long","success":1,"type":{}}"""));

    [Theory]
    [InlineData("-0", true)]
    [InlineData("-0.0", true)]
    [InlineData("0", true)]
    [InlineData("-1e-300", false)]
    [InlineData("-0.001", false)]
    public void An_annotations_duration_is_not_negative(string number, bool valid)
    {
        var text = With("data.duration", number);
        if (valid)
            AssertAccepted(text);
        else
            AssertRejected(FaultReason.InvalidValue, "data.duration", text);
    }

    static string Event(string type, string field, string? json) => With(OfType(type), "data." + field, json);

    static FaultReason Expected(string kind, bool required, string json)
    {
        var value = JsonNode.Parse(json)!.GetValueKind().ToString();
        // Many clients send an empty string instead of null.
        if (json == "\"\"")
            return kind == "text" || !required ? FaultReason.None
                : kind is "number" or "positive" or "boolean" ? FaultReason.WrongType
                : FaultReason.InvalidLength;
        return kind switch
        {
            "number" => value == "Number" ? FaultReason.None : FaultReason.WrongType,
            "positive" => value != "Number" ? FaultReason.WrongType
            : json.StartsWith('-') ? FaultReason.InvalidValue
            : FaultReason.None,
            "boolean" => value is "True" or "False" ? FaultReason.None : FaultReason.WrongType,
            "text" => required && (value is "Object" or "Array") ? FaultReason.WrongType : FaultReason.None,
            _ => value == "String" || (value == "Number" && !json.Contains('.', StringComparison.Ordinal))
                ? FaultReason.None
                : FaultReason.WrongType,
        };
    }
}
