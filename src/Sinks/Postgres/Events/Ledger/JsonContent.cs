using System.Buffers;
using System.Text.Json;
using Pipeline.Contracts.Events;

namespace Pipeline.Sinks.Postgres.Events.Ledger;

/// <summary>
/// Whether two events say the same: equal JSON values, whatever the white space, key order, escapes or way to write a
/// number, and whatever the notation of a time, an id, or another field that the contract reads in several forms. A
/// field of the contract that is null is absent.
/// </summary>
static class JsonContent
{
    static readonly JsonDocumentOptions Options = new() { MaxDepth = EventLimits.DepthMax + 2 };

    static readonly string[] Optional = ["event_id", "task_id", "session_id", "tool", "metadata"];

    public static bool Same(byte[] one, byte[] other)
    {
        ParsedEvent a = default,
            b = default;
        if (EventParser.Parse(one, ref a).Exists || EventParser.Parse(other, ref b).Exists)
            return SameJson(one, other);
        return a.TimestampUs == b.TimestampUs && a.EventId == b.EventId && SameJson(Plain(a, one), Plain(b, other));
    }

    static bool SameJson(ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other)
    {
        using var a = JsonDocument.Parse(one, Options);
        using var b = JsonDocument.Parse(other, Options);
        try
        {
            return JsonElement.DeepEquals(a.RootElement, b.RootElement);
        }
        catch (ArgumentOutOfRangeException)
        {
            // An exponent of more than 32 bits (the number is 0 as a float) is not compared. The later event is kept as
            // a dead letter.
            return false;
        }
    }

    /// <summary>The event without its time and its id, which were compared, and without what is absent.</summary>
    static ReadOnlyMemory<byte> Plain(in ParsedEvent parsed, byte[] value)
    {
        using var json = JsonDocument.Parse(parsed.Rewritten ?? value, Options);
        var text = new ArrayBufferWriter<byte>(value.Length);
        using (var writer = new Utf8JsonWriter(text, new JsonWriterOptions { SkipValidation = true }))
        {
            writer.WriteStartObject();
            foreach (
                var field in json
                    .RootElement.EnumerateObject()
                    .Where(f => f.Name is not ("timestamp" or "event_id") && !IsAbsent(f, Optional.Contains(f.Name)))
            )
            {
                if (field.Name != "data")
                {
                    field.WriteTo(writer);
                    continue;
                }
                writer.WriteStartObject(field.Name);
                foreach (
                    var inner in field
                        .Value.EnumerateObject()
                        .Where(f =>
                            !IsAbsent(
                                f,
                                DataFields.Parse(System.Text.Encoding.UTF8.GetBytes(f.Name)) != DataField.Unknown
                            )
                        )
                )
                    inner.WriteTo(writer);
                writer.WriteEndObject();
            }
            writer.WriteEndObject();
        }
        return text.WrittenMemory;
    }

    static bool IsAbsent(JsonProperty field, bool isOptional) =>
        isOptional && field.Value.ValueKind == JsonValueKind.Null;
}
