namespace Pipeline.Contracts.Labels;

/// <summary>Serializes labels in the JSON format that <see cref="LabelReader"/> parses.</summary>
public static class LabelWriter
{
    /// <summary>Returns the <c>data</c> of a label event.</summary>
    public static JsonObject ToJson(this Label label)
    {
        var data = new JsonObject { ["taskId"] = label.TaskId, ["answers"] = ToJson(label.Answers) };
        if (label.Role != LabelRole.Annotation)
            data["role"] = LabelReader.Roles[(int)label.Role];
        if (label.SubmissionId is not null)
            data["submissionId"] = label.SubmissionId;
        if (label.TaskHash is not null)
            data["taskHash"] = label.TaskHash;
        if (label.IsPartial)
            data["partial"] = true;
        return data;
    }

    public static JsonArray ToJson(IEnumerable<LabelAnswer> answers) => [.. answers.Select(AnswerToJson)];

    public static JsonArray ToJson(IEnumerable<LabelRegion> regions, AnswerKind kind) =>
        [
            .. regions.Select(
                JsonNode (r) =>
                    kind == AnswerKind.Spans
                        ? new JsonArray(r.X, r.X + r.Width, r.Class)
                        : new JsonArray(r.X, r.Y, r.Width, r.Height, r.Class)
            ),
        ];

    public static string Name(this AnswerKind kind) =>
        kind switch
        {
            AnswerKind.Choices => "choices",
            AnswerKind.Spans => "spans",
            AnswerKind.Boxes => "boxes",
            _ => "other",
        };

    static JsonNode AnswerToJson(LabelAnswer answer)
    {
        var json = new JsonObject { ["question"] = answer.Question };
        if (answer.Kind == AnswerKind.Choices)
            json["choices"] = new JsonArray([.. answer.Choices.Select(choice => (JsonNode)choice)]);
        else if (answer.Kind != AnswerKind.Other)
            json[answer.Kind.Name()] = ToJson(answer.Regions, answer.Kind);
        if (answer.NotCompared > 0)
            json["notCompared"] = answer.NotCompared;
        return json;
    }
}
