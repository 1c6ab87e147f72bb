using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using Pipeline.Contracts.Events;
using Pipeline.Contracts.Ids;

namespace Pipeline.Sinks.Influx;

/// <summary>
/// Converts an event to a point of the measurement <c>efficiency_events</c>. The point depends only on the event and
/// its clock skew correction. Duplicates use the first copy's corrected time, so they overwrite the same point.
/// </summary>
static class EventPoint
{
    /// <summary>Values from outside the event's JSON: its id, the batch's tool and the clock skew correction.</summary>
    public readonly record struct Context(Guid EventId, ReadOnlyMemory<byte> BatchTool, long? CorrectedUs);

    /// <summary>Appends the event's line, without the line feed.</summary>
    /// <param name="body">The bytes that the event's tokens refer to.</param>
    /// <param name="contractOnly">
    /// Omits fields whose type the event contract doesn't enforce, because another client may already have written them
    /// with a different type.
    /// </param>
    public static void Write(
        LineProtocol lines,
        in ParsedEvent parsed,
        ReadOnlySpan<byte> body,
        in Context context,
        bool contractOnly = false
    )
    {
        lines.Raw("efficiency_events"u8);
        Tag(lines, ",event_type="u8, parsed.EventTypeToken, body);
        Id(lines, ",project_id="u8, parsed.ProjectId, body);
        if (parsed.Tool.Kind == JsonTokenType.String)
            Tag(lines, ",tool="u8, parsed.Tool, body);
        else if (!context.BatchTool.IsEmpty)
        {
            lines.Raw(",tool="u8);
            lines.Tag(context.BatchTool.Span);
        }
        Id(lines, ",user_id="u8, parsed.UserId, body);
        lines.Raw(" count=1i,event_id=\""u8);
        lines.Id(context.EventId);
        lines.Raw("\""u8);
        if (context.CorrectedUs is { } corrected)
        {
            lines.Raw(",corrected_ms="u8);
            lines.Float(corrected / 1000.0);
        }
        Fields(lines, parsed.DataObject.Raw(body), contractOnly);
        lines.Raw(" "u8);
        lines.Integer(Timestamp(parsed.TimestampUs + (context.CorrectedUs ?? 0), context.EventId));
    }

    /// <summary>
    /// Derives the sub-millisecond part of the timestamp from the event id. Duplicates always overwrite each other,
    /// while two different events in the same series and millisecond collide with a probability of one in a million.
    /// </summary>
    public static long NanosecondsWithinMillisecond(Guid id)
    {
        Span<byte> bytes = stackalloc byte[16];
        id.TryWriteBytes(bytes, bigEndian: true, out _);
        return (long)(BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]) % 1_000_000);
    }

    /// <summary>Returns the point's time in Unix nanoseconds.</summary>
    public static Int128 Timestamp(long timestampUs, Guid id)
    {
        var ms = Math.DivRem(timestampUs, 1000, out var rest) - (rest < 0 ? 1 : 0);
        // A time that overflows int64 nanoseconds is written anyway. InfluxDB rejects the line, and the event is
        // dead-lettered.
        return ((Int128)ms * 1_000_000) + NanosecondsWithinMillisecond(id);
    }

    /// <summary>Writes an id in the normalized form that PostgreSQL stores and queries use.</summary>
    static void Id(LineProtocol lines, ReadOnlySpan<byte> name, Token token, ReadOnlySpan<byte> body)
    {
        var text = TextOf(token, body);
        lines.Raw(name);
        // Most ids are ASCII without leading or trailing spaces, so they are already normalized.
        if (Ascii.IsValid(text) && text[0] != ' ' && text[^1] != ' ')
            lines.Tag(text);
        else
            lines.Tag(
                IdText.Normal(Encoding.UTF8.GetString(text)) is { Length: > 0 } id ? Encoding.UTF8.GetBytes(id) : text
            );
    }

    static void Tag(LineProtocol lines, ReadOnlySpan<byte> name, Token token, ReadOnlySpan<byte> body)
    {
        lines.Raw(name);
        lines.Tag(TextOf(token, body));
    }

    static ReadOnlySpan<byte> TextOf(Token key, ReadOnlySpan<byte> body) =>
        key.Escaped ? Encoding.UTF8.GetBytes(JsonStrings.GetString(key, body)) : key.Raw(body);

    /// <summary>
    /// Writes the top-level numbers (as floats), booleans and low-cardinality strings of <c>data</c>. Nested values are
    /// stored only in PostgreSQL. The first write to a shard fixes a field's type, so if one client sends 1 and another
    /// sends true, the later client's field is dropped.
    /// </summary>
    static void Fields(LineProtocol lines, ReadOnlySpan<byte> data, bool contractOnly)
    {
        var reader = new Utf8JsonReader(data, EventParser.ReaderOptions);
        reader.Read();
        Span<byte> scratch = stackalloc byte[512];
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name =
                reader.ValueIsEscaped && reader.ValueSpan.Length <= scratch.Length
                    ? scratch[..reader.CopyString(scratch)]
                    : reader.ValueSpan;
            var isText = IsTextField(name);
            reader.Read();
            if (
                contractOnly
                && DataFields.Parse(name) is var field
                && (field == DataField.Unknown || field.IsLenient())
            )
            {
                reader.Skip();
                continue;
            }
            switch (reader.TokenType)
            {
                case JsonTokenType.Number:
                    FieldName(lines, name, ours: isText || IsOurs(name) || name.SequenceEqual("success"u8));
                    lines.Float(reader.ValueSpan);
                    break;
                case JsonTokenType.True or JsonTokenType.False:
                    FieldName(lines, name, ours: isText || IsOurs(name) || IsNumberOfTheContract(name));
                    lines.Raw(reader.TokenType == JsonTokenType.True ? "true"u8 : "false"u8);
                    break;
                case JsonTokenType.String when isText:
                    FieldName(lines, name, ours: false);
                    TextField(lines, ref reader);
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }
    }

    static void TextField(LineProtocol lines, ref Utf8JsonReader reader)
    {
        if (!reader.ValueIsEscaped)
        {
            lines.Text(reader.ValueSpan);
            return;
        }
        var text = new byte[reader.ValueSpan.Length];
        lines.Text(text.AsSpan(0, reader.CopyString(text)));
    }

    /// <summary>
    /// Writes a field key. It gets the prefix <c>data_</c> if it would conflict with a built-in field, a tag or a known
    /// field of another type.
    /// </summary>
    static void FieldName(LineProtocol lines, ReadOnlySpan<byte> name, bool ours)
    {
        lines.Raw(ours ? ",data_"u8 : ","u8);
        if (name.IsEmpty)
            lines.Raw("_"u8);
        lines.FieldKey(name);
        lines.Raw("="u8);
    }

    static bool IsTextField(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("type"u8) || name.SequenceEqual("action"u8) || name.SequenceEqual("annotationType"u8);

    /// <summary>
    /// Checks whether the contract defines the field as a number. If a boolean were written to it first, InfluxDB would
    /// reject every client's numbers.
    /// </summary>
    static bool IsNumberOfTheContract(ReadOnlySpan<byte> name) =>
        DataFields.Parse(name)
            is DataField.Duration
                or DataField.AnnotationCount
                or DataField.Fps
                or DataField.MemoryUsage
                or DataField.CpuUsage
                or DataField.RenderTime
                or DataField.NetworkLatency
                or DataField.LoadTime
                or DataField.IdleMs
                or DataField.TotalMs;

    static bool IsOurs(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("count"u8)
        || name.SequenceEqual("event_id"u8)
        || name.SequenceEqual("corrected_ms"u8)
        || name.SequenceEqual("time"u8)
        || name.SequenceEqual("event_type"u8)
        || name.SequenceEqual("project_id"u8)
        || name.SequenceEqual("tool"u8)
        || name.SequenceEqual("user_id"u8);
}
