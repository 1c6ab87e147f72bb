using System.Buffers;

namespace Pipeline.Contracts.Labels;

/// <summary>Serializes labels in the JSON format that <see cref="LabelReader"/> parses.</summary>
static class LabelWriter
{
    /// <summary>Reused, because creating a writer takes longer than writing a label.</summary>
    [ThreadStatic]
    static (ArrayBufferWriter<byte> Buffer, Utf8JsonWriter Json)? _writer;

    /// <summary>Returns the <c>data</c> of a label event.</summary>
    public static byte[] ToUtf8(this Label label) => Serialize(label, WriteLabel);

    public static byte[] ToUtf8(IReadOnlyList<LabelAnswer> answers) => Serialize(answers, WriteAnswers);

    /// <summary>Returns the <c>data</c> of a label event.</summary>
    public static JsonObject ToJson(this Label label) => JsonNode.Parse(label.ToUtf8())!.AsObject();

    public static JsonArray ToJson(IEnumerable<LabelAnswer> answers) => JsonNode.Parse(ToUtf8([.. answers]))!.AsArray();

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

    static byte[] Serialize<T>(T value, Action<Utf8JsonWriter, T> write)
    {
        var (buffer, json) = _writer ?? (new(), new(Stream.Null));
        _writer = null;
        buffer.ResetWrittenCount();
        json.Reset(buffer);
        write(json, value);
        json.Flush();
        if (buffer.Capacity <= EventLimits.EventBytesMax)
            _writer = (buffer, json);
        return buffer.WrittenSpan.ToArray();
    }

    static void WriteLabel(Utf8JsonWriter json, Label label)
    {
        json.WriteStartObject();
        json.WriteString("taskId"u8, label.TaskId);
        json.WritePropertyName("answers"u8);
        WriteAnswers(json, label.Answers);
        if (label.Role != LabelRole.Annotation)
            json.WriteString("role"u8, LabelReader.Roles[(int)label.Role]);
        if (label.SubmissionId is not null)
            json.WriteString("submissionId"u8, label.SubmissionId);
        if (label.TaskHash is not null)
            json.WriteString("taskHash"u8, label.TaskHash);
        if (label.IsPartial)
            json.WriteBoolean("partial"u8, true);
        json.WriteEndObject();
    }

    /// <summary>The event ids of a table's labels are derived from these bytes, so they can never change.</summary>
    static void WriteAnswers(Utf8JsonWriter json, IReadOnlyList<LabelAnswer> answers)
    {
        json.WriteStartArray();
        foreach (var answer in answers)
        {
            json.WriteStartObject();
            json.WriteString("question"u8, answer.Question);
            if (answer.Kind == AnswerKind.Choices)
            {
                json.WriteStartArray("choices"u8);
                foreach (var choice in answer.Choices)
                    json.WriteStringValue(choice);
                json.WriteEndArray();
            }
            else if (answer.Kind != AnswerKind.Other)
            {
                json.WritePropertyName(answer.Kind.Name());
                ToJson(answer.Regions, answer.Kind).WriteTo(json);
            }
            if (answer.NotCompared > 0)
                json.WriteNumber("notCompared"u8, answer.NotCompared);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}
