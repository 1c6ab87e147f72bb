using System.Buffers;

namespace Pipeline.Sinks.Postgres.Events.Ledger;

/// <summary>
/// Compares two events by their JSON values. It ignores white space, key order, escaping and number format, and the
/// notation of timestamps, ids and other fields that accept several forms. A null field of the event contract equals a
/// missing field.
/// </summary>
static class JsonComparison
{
    static readonly JsonDocumentOptions Options = new() { MaxDepth = EventLimits.DepthMax + 2 };

    static readonly string[] OptionalFields = ["event_id", "task_id", "session_id", "tool", "metadata"];

    public static bool AreEquivalent(byte[] left, byte[] right)
    {
        ParsedEvent a = default,
            b = default;
        if (EventParser.Parse(left, ref a).Exists || EventParser.Parse(right, ref b).Exists)
            return JsonEquals(left, right);
        return a.TimestampUs == b.TimestampUs
            && a.EventId == b.EventId
            && JsonEquals(Normalize(a, left), Normalize(b, right));
    }

    static bool JsonEquals(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right)
    {
        using var a = JsonDocument.Parse(left, Options);
        using var b = JsonDocument.Parse(right, Options);
        try
        {
            return JsonElement.DeepEquals(a.RootElement, b.RootElement);
        }
        catch (ArgumentOutOfRangeException)
        {
            // DeepEquals can't compare a number whose exponent exceeds 32 bits. Treat the events as different, so that
            // the later one is kept as a dead letter.
            return false;
        }
    }

    /// <summary>Removes null optional fields, and the timestamp and id, which are compared separately.</summary>
    static ReadOnlyMemory<byte> Normalize(in ParsedEvent parsed, byte[] value)
    {
        using var json = JsonDocument.Parse(parsed.Rewritten ?? value, Options);
        var buffer = new ArrayBufferWriter<byte>(value.Length);
        using (var writer = new Utf8JsonWriter(buffer, new JsonWriterOptions { SkipValidation = true }))
        {
            writer.WriteStartObject();
            foreach (
                var field in json
                    .RootElement.EnumerateObject()
                    .Where(f =>
                        f.Name is not ("timestamp" or "event_id") && !IsAbsent(f, OptionalFields.Contains(f.Name))
                    )
            )
            {
                if (field.Name != "data")
                {
                    field.WriteTo(writer);
                    continue;
                }
                writer.WriteStartObject(field.Name);
                foreach (
                    var dataField in field
                        .Value.EnumerateObject()
                        .Where(f =>
                            !IsAbsent(
                                f,
                                DataFields.Parse(System.Text.Encoding.UTF8.GetBytes(f.Name))
                                    is not (DataField.Unknown or DataField.Name)
                            )
                        )
                )
                    dataField.WriteTo(writer);
                writer.WriteEndObject();
            }
            writer.WriteEndObject();
        }
        return buffer.WrittenMemory;
    }

    static bool IsAbsent(JsonProperty field, bool isOptional) =>
        isOptional && field.Value.ValueKind == JsonValueKind.Null;
}
