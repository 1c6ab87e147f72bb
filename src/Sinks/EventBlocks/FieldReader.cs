using Pipeline.Hosting.Http;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.EventBlocks;

/// <summary>Reads the fields of events that can be queried. A nested field's name is its dotted path.</summary>
sealed class FieldReader(Tombstones tombstones)
{
    /// <summary>The limits of nested fields. Each repeats its whole path, so a row could be far larger than its event.</summary>
    const int DepthMax = 5,
        NestedFieldsMax = 1000,
        NestedNameCharactersMax = 32_000;

    readonly Queue<(string Path, int Start, int Depth)> _objects = [];
    readonly string?[] _names = new string?[127],
        _texts = new string?[127];
    bool _isWorkEvent;

    /// <summary>The last event's fields that aren't null.</summary>
    public Dictionary<string, FieldValue> Fields { get; private set; } = [];

    /// <summary>Reads the fields, with the duration that the metrics use and without the ids of erased people.</summary>
    /// <returns>False if the event's nested fields exceed a limit, and some were left out.</returns>
    public bool Read(EventRow row)
    {
        _isWorkEvent = row.Data!.Name == "";
        var isComplete = Read(row.Data.Json, skipped: EventData.GetNameField(row.Type)?.Name());
        if (row.Type.HasDuration())
        {
            if (FieldValue.Of(row.DurationMs, position: 0) is { } duration)
                Fields[DataField.Duration.Name()] = duration;
            else
                Fields.Remove(DataField.Duration.Name());
        }
        if (row.IsRedacted)
            Fields.Remove(DataField.Assignee.Name());
        if (tombstones.MayCover(row))
            foreach (var (name, value) in Fields)
                if (tombstones.Hides(row, name, value))
                    Fields.Remove(name);
        return isComplete;
    }

    /// <summary>
    /// If a field is repeated, its last value counts. If two fields have the same path, the less deeply nested one
    /// counts, even if it is null.
    /// </summary>
    bool Read(ReadOnlySpan<byte> data, string? skipped)
    {
        // Clearing takes as long as the dictionary is large, so one wide event must not slow down the others.
        if (Fields.Capacity > NestedFieldsMax)
            Fields = [];
        Fields.Clear();
        if (!ReadObject(data, 0, "", Fields, skipped))
            return true;
        var isComplete = AddNestedFields(data);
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
            _objects.Enqueue((path, value.Position, depth));
    }

    /// <returns>Whether a field is an object or null. Most events have neither, and need no second pass.</returns>
    bool ReadObject(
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
            var name = prefix + GetString(ref reader, _names);
            reader.Read();
            var (kind, position) = (reader.TokenType, start + (int)reader.TokenStartIndex);
            hasObjectOrNull |= kind is JsonTokenType.StartObject or JsonTokenType.Null;
            if (name != skipped && IdRules.IsValid(name))
                fields[name] = ReadValue(ref reader, name, position);
            reader.Skip();
        }
        return hasObjectOrNull;
    }

    FieldValue ReadValue(ref Utf8JsonReader reader, string name, int position)
    {
        if (reader.TokenType == JsonTokenType.String)
            return FieldValue.Of(FieldValue.Shorten(GetString(ref reader, _texts)), position);
        var value = FieldValue.Read(ref reader, position);
        // Numbers of work events are readable, but another person's id mustn't be.
        return _isWorkEvent && value.Kind == JsonTokenType.Number && PersonFields.HoldsId(name)
            ? FieldValue.Of(value.Label!, position)
            : value;
    }

    /// <summary>Most names and texts repeat. Sharing their strings spares the garbage collector, which would copy each.</summary>
    static string GetString(ref Utf8JsonReader reader, string?[] recent)
    {
        if (reader.ValueIsEscaped || reader.ValueSpan is not [var first, .., var last] bytes)
            return reader.GetString()!;
        ref var known = ref recent[((31 * ((31 * bytes.Length) + first)) + last) % recent.Length];
        return known is not null && Ascii.Equals(bytes, known) ? known : known = reader.GetString()!;
    }
}
