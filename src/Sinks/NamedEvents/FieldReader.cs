using Pipeline.Hosting.Http;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Sinks.NamedEvents;

/// <param name="Text">The text of a number or string. Equal numbers have equal texts.</param>
/// <param name="Start">The position of the value in the event's data.</param>
readonly record struct FieldValue(JsonTokenType Kind, string? Text, int Start);

/// <summary>Reads the fields of named events that can be queried. A nested field's name is its dotted path.</summary>
sealed class FieldReader
{
    /// <summary>The limits of nested fields. Each repeats its whole path, so a row could be far larger than its event.</summary>
    const int DepthMax = 5,
        NestedFieldsMax = 1000,
        NestedNameCharactersMax = 32_000;

    /// <summary>Larger numbers are texts, and smaller ones are 0. PostgreSQL fails if a sum or mean is out of range.</summary>
    const double MagnitudeMax = 1e280,
        MagnitudeMin = 1e-280;

    /// <summary>Integers up to this length keep their digits, so that large ids stay distinct as groups.</summary>
    const int IntegerDigitsMax = 40;

    readonly Queue<(string Path, int Start, int Depth)> _objects = [];

    /// <summary>The last event's fields that aren't null.</summary>
    public Dictionary<string, FieldValue> Fields { get; private set; } = [];

    /// <summary>
    /// If a field is repeated, its last value counts. If two fields have the same path, the less deeply nested one
    /// counts, even if it is null.
    /// </summary>
    /// <returns>False if the event's nested fields exceed a limit, and some were left out.</returns>
    public bool Read(NamedEvent named)
    {
        // Clearing takes as long as the dictionary is large, so one wide event must not slow down the others.
        if (Fields.Capacity > NestedFieldsMax)
            Fields = [];
        Fields.Clear();
        if (!ReadObject(named.Data, 0, "", Fields, skipped: named.NameField.Name()))
            return true;
        var isComplete = AddNestedFields(named.Data);
        foreach (var (name, value) in Fields)
            if (value.Kind == JsonTokenType.Null)
                Fields.Remove(name);
        return isComplete;
    }

    /// <summary>Adds one level after the other.</summary>
    bool AddNestedFields(ReadOnlySpan<byte> data)
    {
        _objects.Clear();
        foreach (var (name, value) in Fields)
            EnqueueIfObject(name, value, depth: 1);
        var (count, characters) = (0, 0);
        while (_objects.TryDequeue(out var parent))
        {
            Dictionary<string, FieldValue> children = [];
            ReadObject(data, parent.Start, $"{parent.Path}.", children);
            foreach (var (path, value) in children)
            {
                if (++count > NestedFieldsMax || (characters += path.Length) > NestedNameCharactersMax)
                    return false;
                Fields.TryAdd(path, value);
                EnqueueIfObject(path, value, parent.Depth + 1);
            }
        }
        return true;
    }

    /// <summary>An object in place of a person's id may describe the person, and no erasure would find it.</summary>
    void EnqueueIfObject(string path, FieldValue value, int depth)
    {
        if (value.Kind == JsonTokenType.StartObject && depth < DepthMax && !PersonFields.HoldsId(path))
            _objects.Enqueue((path, value.Start, depth));
    }

    /// <returns>Whether a field is an object or null. Most events have neither, and need no second pass.</returns>
    static bool ReadObject(
        ReadOnlySpan<byte> data,
        int start,
        string prefix,
        Dictionary<string, FieldValue> fields,
        string? skipped = null
    )
    {
        var reader = new Utf8JsonReader(data[start..], EventParser.ReaderOptions);
        var hasObjectOrNull = false;
        reader.Read();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = prefix + reader.GetString();
            reader.Read();
            var (kind, position) = (reader.TokenType, start + (int)reader.TokenStartIndex);
            hasObjectOrNull |= kind is JsonTokenType.StartObject or JsonTokenType.Null;
            if (name != skipped && IdRules.IsValid(name))
                fields[name] = kind switch
                {
                    JsonTokenType.Number => ReadNumber(reader.ValueSpan, position),
                    JsonTokenType.String => new(kind, NamedEvent.Shorten(reader.GetString()!), position),
                    _ => new(kind, null, position),
                };
            reader.Skip();
        }
        return hasObjectOrNull;
    }

    static FieldValue ReadNumber(ReadOnlySpan<byte> token, int position)
    {
        if (token.Length <= IntegerDigitsMax && !token.ContainsAny(".eE"u8))
            return new(
                JsonTokenType.Number,
                token.SequenceEqual("-0"u8) ? "0" : Encoding.ASCII.GetString(token),
                position
            );
        var number = JsonNumbers.ToDouble(token);
        var text = Math.Abs(number) < MagnitudeMin ? "0" : number.ToString(CultureInfo.InvariantCulture);
        return new(Math.Abs(number) <= MagnitudeMax ? JsonTokenType.Number : JsonTokenType.String, text, position);
    }
}
