namespace Pipeline.Contracts.Labels;

/// <summary>Describes the fields of a label event for docs/reference/event-types.md and the JSON Schema.</summary>
static class LabelSchema
{
    public static readonly EventField Answers = new(
        "answers",
        FieldKind.Text,
        true,
        "One answer for each question. It may be empty.",
        """[{"question":"animal","choices":["cat"]}]"""
    )
    {
        Structure = "array",
    };

    /// <summary>The fields of <c>data</c> besides <c>taskId</c>.</summary>
    public static readonly EventField[] Fields =
    [
        Answers,
        new(
            "role",
            FieldKind.Key,
            false,
            "What the label is used for. Defaults to `annotation`.",
            "\"annotation\"",
            new WordList(null, [.. LabelReader.Roles.Select(role => new EventWord(role))])
        ),
        new(
            "submissionId",
            FieldKind.Key,
            false,
            "Labels with the same id are versions of one submission. It must not name the person.",
            "\"annotation-31\""
        ),
        new(
            "taskHash",
            FieldKind.Key,
            false,
            "A hash of the task's data, which matches the tasks of linked projects.",
            "\"9f86d081884c7d65\""
        ),
        new("partial", FieldKind.Boolean, false, "Whether the label covers only the questions that it names.", "false"),
    ];

    public static JsonNode BuildAnswerSchema() =>
        JsonNode.Parse(
            $$"""
            {
                "type": "object", "required": ["question"], "additionalProperties": false,
                "description": "Has at most one of choices, spans and boxes.",
                "properties": {
                    "question": { "type": "string", "minLength": 1, "maxLength": {{EventLimits.KeyCharactersMax}} },
                    "choices": {
                        "type": "array", "maxItems": {{LabelLimits.ItemsMax}},
                        "items": { "type": "string", "maxLength": {{LabelLimits.ClassCharactersMax}} }
                    },
                    "spans": {{BuildRegionsSchema("[start, end, class]", 2)}},
                    "boxes": {{BuildRegionsSchema("[x, y, width, height, class]", 4)}},
                    "notCompared": { "type": "integer", "minimum": 0, "maximum": 1000000 }
                }
            }
            """
        )!;

    static string BuildRegionsSchema(string format, int coordinateCount) =>
        $$"""
            {
                "type": "array", "maxItems": {{LabelLimits.ItemsMax}},
                "items": {
                    "type": "array", "description": "{{format}}. The class is optional.",
                    "minItems": {{coordinateCount}}, "maxItems": {{coordinateCount
                + 1}}, "items": { "type": ["number", "string"] }
                }
            }
            """;
}
