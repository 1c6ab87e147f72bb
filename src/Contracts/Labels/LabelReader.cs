using System.Runtime.InteropServices;

namespace Pipeline.Contracts.Labels;

/// <summary>Reads labels. Invalid labels cause a <see cref="FormatException"/> with a user-facing message.</summary>
static class LabelReader
{
    internal static readonly string[] Roles = ["annotation", "gold", "imported_gold", "model", "withdrawal"];

    /// <param name="data">The <c>data</c> object of a label event.</param>
    /// <returns>Null if the label is valid, or an error message.</returns>
    public static string? Check(ReadOnlySpan<byte> data)
    {
        try
        {
            if (!SingleChoiceLabel.TryParse(data, out _))
                Parse(data);
            return null;
        }
        catch (FormatException e)
        {
            return e.Message;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return "data must be a JSON object whose strings are valid Unicode.";
        }
    }

    /// <param name="data">The <c>data</c> object of a label event.</param>
    public static Label Read(ReadOnlySpan<byte> data) =>
        SingleChoiceLabel.TryParse(data, out var label) ? label.ToLabel() : Parse(data);

    static Label Parse(ReadOnlySpan<byte> data)
    {
        var reader = new Utf8JsonReader(data);
        using var document = JsonDocument.ParseValue(ref reader);
        JsonElement GetField(string name) => document.RootElement.TryGetProperty(name, out var value) ? value : default;
        string? ReadOptionalId(string name) => IsAbsent(GetField(name)) ? null : ReadId(GetField(name), $"data.{name}");

        var role = Array.IndexOf(Roles, ReadOptionalId("role") ?? Roles[0]);
        if (role < 0)
            throw Invalid("data.role", $"one of {string.Join(", ", Roles)}", GetField("role"));
        var partial = GetField("partial");
        if (!IsAbsent(partial) && partial.ValueKind is not (JsonValueKind.True or JsonValueKind.False))
            throw Invalid("data.partial", "true or false", partial);
        var label = new Label(ReadId(GetField("taskId"), "data.taskId"), ReadAnswers(GetField("answers")))
        {
            Role = (LabelRole)role,
            SubmissionId = ReadOptionalId("submissionId"),
            TaskHash = ReadOptionalId("taskHash"),
            IsPartial = partial.ValueKind == JsonValueKind.True,
        };
        return label is { TaskId: not Label.AnyTask } or { Role: LabelRole.Withdrawal, SubmissionId: not null }
            ? label
            : throw new FormatException(
                $"data.taskId can be {Label.AnyTask} only in a withdrawal with a submissionId."
            );
    }

    public static LabelAnswer[] ReadAnswers(JsonElement list)
    {
        var answers = ReadList(list, "data.answers", LabelLimits.AnswersMax, ReadAnswer);
        if (answers.Length > 1 && answers.DistinctBy(a => a.Question).Count() < answers.Length)
            throw new FormatException("data.answers names a question twice. Send one answer for each question.");
        return answers;
    }

    /// <summary>Reads a list of <c>[start, end, class]</c> or <c>[x, y, width, height, class]</c>.</summary>
    /// <param name="path">The list's path, for error messages.</param>
    public static LabelRegion[] ReadRegions(JsonElement list, AnswerKind kind, string path) =>
        ReadList(list, path, LabelLimits.ItemsMax, (item, itemPath) => ReadRegion(item, kind, itemPath));

    static LabelAnswer ReadAnswer(JsonElement json, string path)
    {
        const string Expected = "an object with question, one of choices, spans and boxes, and optionally notCompared";
        if (json.ValueKind != JsonValueKind.Object || !json.TryGetProperty("question", out var question))
            throw Invalid(path, Expected, json);
        var answer = new LabelAnswer(ReadId(question, $"{path}.question"), AnswerKind.Other);
        foreach (var field in json.EnumerateObject().Where(f => !f.NameEquals("question") && !IsAbsent(f.Value)))
        {
            var (value, fieldPath) = (field.Value, $"{path}.{field.Name}");
            LabelAnswer WithRegions(AnswerKind kind) =>
                answer with
                {
                    Kind = kind,
                    Regions = ReadRegions(value, kind, fieldPath),
                };
            answer = (field.Name, answer.Kind) switch
            {
                ("choices", AnswerKind.Other) => answer with
                {
                    Kind = AnswerKind.Choices,
                    Choices = ReadList(value, fieldPath, LabelLimits.ItemsMax, ReadClass),
                },
                ("spans", AnswerKind.Other) => WithRegions(AnswerKind.Spans),
                ("boxes", AnswerKind.Other) => WithRegions(AnswerKind.Boxes),
                ("notCompared", _) => answer with { NotCompared = ReadCount(value, fieldPath) },
                _ => throw Invalid(path, Expected, json),
            };
        }
        return answer;
    }

    static LabelRegion ReadRegion(JsonElement json, AnswerKind kind, string path)
    {
        var (coordinateCount, expected) =
            kind == AnswerKind.Spans ? (2, "[start, end, class]") : (4, "[x, y, width, height, class]");
        if (json.ValueKind != JsonValueKind.Array || json.GetArrayLength() - coordinateCount is not (0 or 1))
            throw Invalid(path, expected, json);
        double ReadCoordinate(int i) =>
            EnsureInRange(json[i].ValueKind == JsonValueKind.Number ? json[i].GetDouble() : double.NaN);
        double EnsureInRange(double number) =>
            Math.Abs(number) <= LabelLimits.CoordinateMax
                ? number
                : throw Invalid(path, $"{expected}, with numbers from -1e12 to 1e12", json);
        var className =
            json.GetArrayLength() > coordinateCount
                ? ReadClass(json[coordinateCount], $"{path}[{coordinateCount}]")
                : "";
        if (kind != AnswerKind.Spans)
            return new LabelRegion(
                ReadCoordinate(0),
                ReadCoordinate(1),
                ReadCoordinate(2),
                ReadCoordinate(3),
                className
            );
        var span = LabelRegion.Span(ReadCoordinate(0), ReadCoordinate(1), className);
        // The span's end is stored as X + Width, which rounding can push out of range.
        EnsureInRange(span.X + span.Width);
        return span;
    }

    static T[] ReadList<T>(JsonElement json, string path, int maxCount, Func<JsonElement, string, T> readItem) =>
        json.ValueKind != JsonValueKind.Array ? throw Invalid(path, "a list", json)
        : json.GetArrayLength() > maxCount
            ? throw new FormatException($"{path} has {json.GetArrayLength()} items, but the limit is {maxCount}.")
        : [.. json.EnumerateArray().Select((item, i) => readItem(item, $"{path}[{i}]"))];

    static int ReadCount(JsonElement json, string path) =>
        json.ValueKind == JsonValueKind.Number && json.TryGetInt32(out var count) && count is >= 0 and <= 1_000_000
            ? count
            : throw Invalid(path, "a whole number from 0 to 1000000", json);

    static string ReadId(JsonElement json, string path) => ReadText(json, path, 1, EventLimits.KeyCharactersMax);

    static string ReadClass(JsonElement json, string path) =>
        ReadText(json, path, 0, LabelLimits.ClassCharactersMax, normalize: true);

    static string ReadText(JsonElement json, string path, int minLength, int maxLength, bool normalize = false)
    {
        var text = json.ValueKind switch
        {
            // Normalize before checking the length, because normalization can make a string longer.
            JsonValueKind.String when normalize => IdText.Normal(json.GetString()!),
            JsonValueKind.String => json.GetString(),
            JsonValueKind.Number when JsonMarshal.GetRawUtf8Value(json) is var raw && raw.ContainsAny(".eE"u8) =>
                FormatNumber(raw),
            JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => json.GetRawText(),
            _ => null,
        };
        return
            text?.Length >= minLength
            && (text.Length <= maxLength || text.EnumerateRunes().Count() <= maxLength)
            && !text.Any(char.IsControl)
            ? text
            : throw Invalid(
                path,
                $"a number, or a string of {minLength} to {maxLength} characters without control characters",
                json
            );
    }

    /// <summary>Formats 1.0 as 1, because pandas writes integers as floats if a column has missing values.</summary>
    internal static string? FormatNumber(ReadOnlySpan<byte> json) =>
        JsonNumbers.ToDouble(json) switch
        {
            0 => "0",
            double.PositiveInfinity or double.NegativeInfinity => null,
            var number => number.ToString(double.IsInteger(number) ? "F0" : "R", CultureInfo.InvariantCulture),
        };

    static bool IsAbsent(JsonElement json) => json.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null;

    static FormatException Invalid(string path, string expected, JsonElement sentValue) =>
        new(
            $"{path} must be {expected}; {(IsAbsent(sentValue) ? "nothing" : NearNames.Shown(sentValue.GetRawText()))} was sent."
        );
}
