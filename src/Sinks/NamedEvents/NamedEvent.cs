using Pipeline.Hosting.Http;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Sinks.NamedEvents;

/// <summary>An event that can be queried by name: a custom event, or an interaction that isn't a heartbeat.</summary>
/// <param name="NameField">The field of <paramref name="Data"/> that holds the name.</param>
/// <param name="Data">The JSON of <c>data</c>. It may refer to pooled memory.</param>
sealed record NamedEvent(string Name, DataField NameField, ArraySegment<byte> Data)
{
    /// <summary>A longer text is cut here, and ends with an ellipsis.</summary>
    public const int TextCharactersMax = 256;

    /// <summary>The limits of nested fields. Each stores its whole path, so the row can be far larger than the event.</summary>
    const int DepthMax = 5,
        NestedFieldsMax = 1000;

    /// <summary>Larger numbers are texts, and smaller ones are 0. PostgreSQL fails if a sum or mean is out of range.</summary>
    const double MagnitudeMax = 1e280,
        MagnitudeMin = 1e-280;

    /// <summary>Integers up to this length keep their digits, so that large ids stay distinct as groups.</summary>
    const int IntegerDigitsMax = 40;

    /// <summary>The version of the sending tool, from the event's batch.</summary>
    public string? Version { get; init; }

    public string? SessionId { get; init; }

    /// <summary>
    /// Reads the fields that aren't null. A nested field's name is its dotted path. If a field is repeated, its last
    /// value counts. If two fields have the same path, the less deeply nested one counts.
    /// </summary>
    /// <param name="isComplete">False if the event has more nested fields than the limit.</param>
    /// <returns>Each field's token type, and the text of a number or string. Equal numbers have equal texts.</returns>
    public Dictionary<string, FieldValue> ReadFields(out bool isComplete)
    {
        var fields = ReadObject(Data, "");
        fields.Remove(NameField.Name());
        isComplete = AddNestedFields(fields);
        foreach (var (name, value) in fields)
            if (value.Kind == JsonTokenType.Null)
                fields.Remove(name);
        return fields;
    }

    /// <summary>Adds one level after the other.</summary>
    static bool AddNestedFields(Dictionary<string, FieldValue> fields)
    {
        Queue<(string Path, ArraySegment<byte> Json, int Depth)>? objects = null;
        foreach (var (name, value) in fields)
            Enqueue(name, value, depth: 1);
        var countMax = fields.Count + NestedFieldsMax;
        while (objects?.TryDequeue(out var parent) == true)
            foreach (var (path, value) in ReadObject(parent.Json, $"{parent.Path}."))
            {
                if (fields.Count == countMax)
                    return false;
                fields.TryAdd(path, value);
                Enqueue(path, value, parent.Depth + 1);
            }
        return true;

        // An object in place of a person's id may describe the person, and no erasure would find it.
        void Enqueue(string path, FieldValue value, int depth)
        {
            if (value.Kind == JsonTokenType.StartObject && depth < DepthMax && !PersonFields.HoldsId(path))
                (objects ??= []).Enqueue((path, value.Json, depth));
        }
    }

    static Dictionary<string, FieldValue> ReadObject(ArraySegment<byte> json, string prefix)
    {
        Dictionary<string, FieldValue> fields = [];
        var reader = new Utf8JsonReader(json, EventParser.ReaderOptions);
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = prefix + reader.GetString();
            reader.Read();
            var (kind, start) = (reader.TokenType, (int)reader.TokenStartIndex);
            if (IdRules.IsValid(name))
                fields[name] = kind switch
                {
                    JsonTokenType.Number => ReadNumber(reader.ValueSpan),
                    JsonTokenType.String => new(kind, Shorten(reader.GetString()!)),
                    _ => new(kind, null, json[start..]),
                };
            reader.Skip();
        }
        return fields;
    }

    public static string Shorten(string text) =>
        text.Length > TextCharactersMax && text.EnumerateRunes().Skip(TextCharactersMax).Any()
            ? $"{string.Concat(text.EnumerateRunes().Take(TextCharactersMax))}…"
            : text;

    static FieldValue ReadNumber(ReadOnlySpan<byte> token)
    {
        var number = JsonNumbers.ToDouble(token);
        var text =
            Math.Abs(number) < MagnitudeMin ? "0"
            : token.Length <= IntegerDigitsMax && !token.ContainsAny(".eE"u8) ? Encoding.ASCII.GetString(token)
            : number.ToString(CultureInfo.InvariantCulture);
        return new(Math.Abs(number) <= MagnitudeMax ? JsonTokenType.Number : JsonTokenType.String, text);
    }
}

/// <param name="Json">For an object, the event's bytes from the object's start.</param>
readonly record struct FieldValue(JsonTokenType Kind, string? Text, ArraySegment<byte> Json = default);
