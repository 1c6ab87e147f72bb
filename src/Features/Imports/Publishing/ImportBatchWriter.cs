using System.Buffers;

namespace Pipeline.Features.Imports.Publishing;

/// <summary>
/// Serializes imported events as an ordinary batch, so that they take the same path as all other events.
/// </summary>
static class ImportBatchWriter
{
    const int TypicalEventBytes = 320;

    static Guid IdOf(string source, ImportedEvent e) => e.Encoded?.Id ?? EventIdentity.OfSource(source, e.SourceKey);

    /// <summary>All ids under which the event may be stored.</summary>
    public static Guid[] IdsOf(string source, ImportedEvent e) =>
        e.AlternateKey is { } other ? [IdOf(source, e), EventIdentity.OfSource(source, other)] : [IdOf(source, e)];

    public static ReadOnlyMemory<byte> Write(string source, IReadOnlyCollection<ImportedEvent> events)
    {
        var body = new ArrayBufferWriter<byte>((16 * 1024) + (events.Count * TypicalEventBytes));
        using var json = new Utf8JsonWriter(body);
        json.WriteStartObject();
        json.WriteStartObject("metadata");
        json.WriteString("tool", source);
        json.WriteEndObject();
        json.WriteStartArray("events");
        foreach (var e in events)
            Write(json, source, e);
        json.WriteEndArray();
        json.WriteEndObject();
        json.Flush();
        return body.WrittenMemory;
    }

    static void Write(Utf8JsonWriter json, string source, ImportedEvent e)
    {
        json.WriteStartObject();
        json.WriteString("event_id", IdOf(source, e));
        json.WriteString("event_type", e.Type.Name());
        json.WriteString("timestamp", e.At.UtcDateTime);
        json.WriteString("user_id", e.UserId);
        json.WriteString("project_id", e.ProjectId);
        if (e.TaskId is not null)
            json.WriteString("task_id", e.TaskId);
        json.WritePropertyName("data");
        if (e.Encoded is { } encoded)
            json.WriteRawValue(encoded.Data, skipInputValidation: true);
        else
            WriteData(json, e);
        json.WriteEndObject();
    }

    static void WriteData(Utf8JsonWriter json, ImportedEvent e)
    {
        json.WriteStartObject();
        foreach (var (name, value) in e.Data)
        {
            json.WritePropertyName(name);
            if (value is null)
                json.WriteNullValue();
            else
                value.WriteTo(json);
        }
        if (e.TotalMs is { } total)
            json.WriteNumber(DataField.TotalMs.Name(), total);
        json.WriteEndObject();
    }
}
