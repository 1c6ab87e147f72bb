using System.Text;
using System.Text.Json;
using Pipeline.Contracts.Events;

namespace Pipeline.Unit.Tests.Contracts.Events;

/// <summary>
/// Generates the part of <c>docs/reference/event-types.md</c> that comes from the validation rules: each event type
/// with its fields, allowed values and an example, and the table of synonyms.
/// </summary>
static class EventPage
{
    const string Begin = "<!-- written from the rules: PIPELINE_WRITE_PAGES=1 ./dev test Contracts -->\n",
        End = "<!-- rules end -->";

    static readonly JsonSerializerOptions Plain = new()
    {
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static string With(string page)
    {
        var (from, to) = (page.IndexOf(Begin, StringComparison.Ordinal), page.IndexOf(End, StringComparison.Ordinal));
        return from < 0 || to < from
            ? throw new InvalidOperationException($"The page lacks {Begin.Trim()} or {End}.")
            : page[..(from + Begin.Length)] + Rules() + page[to..];
    }

    static string Rules()
    {
        var text = new StringBuilder("\n## The event\n\n");
        Table(text, EventFields.Own);
        foreach (var type in Enum.GetValues<EventType>().Where(t => t != EventType.None))
        {
            text.Append($"\n## {type.Name()}\n\n");
            if (type == EventType.Label)
                text.Append("[Labels](../rules/valid-events.md#labels) explains answers, withdrawals and limits.\n\n");
            if (EventFields.Of(type).Any())
                Table(text, EventFields.Of(type));
            else
                text.Append("`data` is free and may be empty.\n");
            text.Append($"\n```json\n{EventSchema.Example(type).ToJsonString(Plain)}\n```\n");
        }
        text.Append("\n## Synonyms\n\n| Field | Value | Also accepted |\n| --- | --- | --- |\n");
        foreach (
            var (field, words) in ((string, WordList)[])
                [
                    ("`type` of annotation", EventWords.Annotation),
                    ("`type` of task_status", EventWords.Task),
                    ("`source`", EventWords.Source),
                ]
        )
        foreach (var word in words.Words)
            text.Append($"| {field} | `{word.Word}` | {string.Join(", ", word.Forms.Select(f => $"`{f}`"))} |\n");
        return text.Append('\n').ToString();
    }

    static void Table(StringBuilder text, IEnumerable<EventField> fields)
    {
        text.Append("| field | | type | meaning | example |\n| --- | --- | --- | --- | --- |\n");
        foreach (var field in fields)
            text.Append(
                $"| `{field.Name}` | {(field.Required ? "required" : "")} | {TypeOf(field)} | {field.Meaning} | `{field.Example}` |\n"
            );
    }

    static string TypeOf(EventField field) =>
        field.Words is { } words
            ? string.Join(", ", words.Names.Select(n => $"`{n}`"))
            : field.Structure
                ?? field.Format switch
                {
                    "date-time" => "RFC 3339",
                    "uuid" => "UUID",
                    _ => null,
                }
                ?? field.Kind switch
                {
                    FieldKind.Number => "number",
                    FieldKind.Positive => "number ≥ 0",
                    FieldKind.Boolean => "boolean",
                    FieldKind.Text => "text of any length",
                    _ => $"text, 1–{EventLimits.KeyCharactersMax} characters",
                };
}

[Lint]
public sealed class EventPageTests
{
    [Fact]
    public void The_event_types_page_matches_the_validation_rules()
    {
        const string Page = "docs/reference/event-types.md";
        GeneratedFile.AssertCurrent(Page, EventPage.With(File.ReadAllText(Repository.PathOf(Page))), "EventPage");
    }

    [Fact]
    public void Every_example_of_the_page_is_a_valid_event_in_the_strict_form()
    {
        foreach (var type in Enum.GetValues<EventType>().Where(t => t != EventType.None))
            Assert.Null(EventText.Valid(EventSchema.Example(type).ToJsonString().Bytes()).Notes);
    }

    [Fact]
    public void The_schema_marks_required_and_optional_fields()
    {
        var schema = EventSchema.Document();
        Assert.Equal(
            ["event_type", "timestamp", "user_id", "project_id", "data"],
            schema["required"]!.AsArray().Select(r => r!.GetValue<string>())
        );
        Assert.Equal("""["string","null"]""", schema["properties"]!["task_id"]!["type"]!.ToJsonString());
        var annotation = schema["oneOf"]![0]!["properties"]!["data"]!;
        Assert.Equal(
            ["type", "annotationType", "duration", "success"],
            annotation["required"]!.AsArray().Select(r => r!.GetValue<string>())
        );
        Assert.Equal(
            EventWords.Annotation.Names,
            annotation["properties"]!["type"]!["enum"]!.AsArray().Select(w => w!.GetValue<string>())
        );
        Assert.Equal(0, annotation["properties"]!["duration"]!["minimum"]!.GetValue<int>());
    }
}
