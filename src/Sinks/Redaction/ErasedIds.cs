using System.Runtime.InteropServices;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.Redaction;

/// <summary>Copies parts of a stored event without the ids of erased people.</summary>
/// <param name="hides">See <see cref="Tombstones.Hides"/>.</param>
sealed class ErasedIds(Utf8JsonWriter json, Func<EventRow, string, FieldValue, bool> hides)
{
    /// <summary>Writes a field, unless it is erased.</summary>
    public void Copy(JsonProperty field, EventRow row, bool isNested)
    {
        // Only the path's last name, and whether it is nested, matter to an erasure.
        var path = isNested ? $".{field.Name}" : field.Name;
        if (IsErased(field.Value, row, path))
            return;
        json.WritePropertyName(field.Name);
        Copy(field.Value, row, path);
    }

    /// <summary>Writes a value. An array's element has the array's path.</summary>
    public void Copy(JsonElement value, EventRow row, string path)
    {
        if (value.ValueKind == JsonValueKind.Array)
        {
            json.WriteStartArray();
            foreach (var item in value.EnumerateArray().Where(item => !IsErased(item, row, path)))
                Copy(item, row, path);
            json.WriteEndArray();
        }
        else if (value.ValueKind == JsonValueKind.Object)
        {
            json.WriteStartObject();
            foreach (var field in value.EnumerateObject())
                Copy(field, row, isNested: true);
            json.WriteEndObject();
        }
        else
            value.WriteTo(json);
    }

    bool IsErased(JsonElement value, EventRow row, string path)
    {
        // An object in place of a person's id may describe the person, and no erasure would find it.
        if (value.ValueKind is not (JsonValueKind.String or JsonValueKind.Number))
            return value.ValueKind == JsonValueKind.Object && PersonFields.HoldsId(path);
        var reader = new Utf8JsonReader(JsonMarshal.GetRawUtf8Value(value));
        reader.Read();
        return hides(row, path, FieldValue.Read(ref reader, position: 0));
    }
}
