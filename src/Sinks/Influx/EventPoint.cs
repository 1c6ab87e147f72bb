using System.Buffers.Binary;

namespace Pipeline.Sinks.Influx;

/// <summary>
/// Converts an event to a point of the measurement <c>efficiency_events</c>. The point depends only on the event and
/// its clock skew correction. Duplicates use the first copy's corrected time, so they overwrite the same point.
/// </summary>
static class EventPoint
{
    /// <summary>Values from outside the event's JSON: its id, the batch's tool and the clock skew correction.</summary>
    public readonly record struct Context(Guid EventId, ReadOnlyMemory<byte> BatchTool, long? CorrectionUs);

    /// <summary>Appends the event's line, without the line feed.</summary>
    /// <param name="body">The bytes that the event's tokens refer to.</param>
    /// <param name="contractOnly">
    /// Omits fields whose type the event contract doesn't enforce, because another client may already have written them
    /// with a different type.
    /// </param>
    /// <param name="customFields">Chooses among the fields that the contract doesn't define. Null allows all.</param>
    public static void Write(
        LineProtocol lines,
        in ParsedEvent parsed,
        ReadOnlySpan<byte> body,
        in Context context,
        bool contractOnly = false,
        FieldFilter? customFields = null
    )
    {
        lines.WriteRaw("efficiency_events"u8);
        WriteTag(lines, ",event_type="u8, parsed.EventTypeToken, body);
        WriteIdTag(lines, ",project_id="u8, parsed.ProjectId, body);
        if (parsed.Tool.Kind == JsonTokenType.String)
            WriteTag(lines, ",tool="u8, parsed.Tool, body);
        else if (!context.BatchTool.IsEmpty)
        {
            lines.WriteRaw(",tool="u8);
            lines.WriteTag(context.BatchTool.Span);
        }
        WriteIdTag(lines, ",user_id="u8, parsed.UserId, body);
        lines.WriteRaw(" count=1i,event_id=\""u8);
        lines.WriteGuid(context.EventId);
        lines.WriteRaw("\""u8);
        if (context.CorrectionUs is { } correctionUs)
        {
            lines.WriteRaw(",corrected_ms="u8);
            lines.WriteFloat(correctionUs / 1000.0);
        }
        WriteFields(lines, parsed.DataObject.Raw(body), contractOnly, customFields);
        lines.WriteRaw(" "u8);
        lines.WriteInteger(GetTimestamp(parsed.TimestampUs + (context.CorrectionUs ?? 0), context.EventId));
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
    public static Int128 GetTimestamp(long timestampUs, Guid id)
    {
        var ms = Math.DivRem(timestampUs, 1000, out var remainder) - (remainder < 0 ? 1 : 0);
        // A time that overflows int64 nanoseconds is written anyway. InfluxDB rejects the line, and the event is
        // dead-lettered.
        return ((Int128)ms * 1_000_000) + NanosecondsWithinMillisecond(id);
    }

    /// <summary>Writes an id in the normalized form that PostgreSQL stores and queries use.</summary>
    static void WriteIdTag(LineProtocol lines, ReadOnlySpan<byte> name, Token token, ReadOnlySpan<byte> body)
    {
        var text = GetText(token, body);
        lines.WriteRaw(name);
        // Most ids are ASCII without leading or trailing spaces, so they are already normalized.
        if (Ascii.IsValid(text) && text[0] != ' ' && text[^1] != ' ')
            lines.WriteTag(text);
        else
            lines.WriteTag(
                IdText.Normal(Encoding.UTF8.GetString(text)) is { Length: > 0 } id ? Encoding.UTF8.GetBytes(id) : text
            );
    }

    static void WriteTag(LineProtocol lines, ReadOnlySpan<byte> name, Token token, ReadOnlySpan<byte> body)
    {
        lines.WriteRaw(name);
        lines.WriteTag(GetText(token, body));
    }

    static ReadOnlySpan<byte> GetText(Token token, ReadOnlySpan<byte> body) =>
        token.Escaped ? Encoding.UTF8.GetBytes(JsonStrings.GetString(token, body)) : token.Raw(body);

    /// <summary>
    /// Writes the top-level numbers (as floats), booleans and low-cardinality strings of <c>data</c>. Nested values are
    /// stored only in PostgreSQL. The first write to a shard fixes a field's type, so if one client sends 1 and another
    /// sends true, the later client's field is dropped.
    /// </summary>
    static void WriteFields(LineProtocol lines, ReadOnlySpan<byte> data, bool contractOnly, FieldFilter? customFields)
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
            var field = DataFields.Parse(name);
            var isCustom =
                field == DataField.Unknown
                && reader.TokenType is JsonTokenType.Number or JsonTokenType.True or JsonTokenType.False
                && !IsReservedName(name);
            if (
                contractOnly
                    ? field == DataField.Unknown || field.IsLenient()
                    : isCustom && customFields?.Allows(name) == false
            )
            {
                reader.Skip();
                continue;
            }
            switch (reader.TokenType)
            {
                case JsonTokenType.Number:
                    WriteFieldName(
                        lines,
                        name,
                        addPrefix: isText || IsReservedName(name) || name.SequenceEqual("success"u8)
                    );
                    lines.WriteFloat(reader.ValueSpan);
                    break;
                case JsonTokenType.True or JsonTokenType.False:
                    WriteFieldName(lines, name, addPrefix: isText || IsReservedName(name) || IsNumericField(name));
                    lines.WriteRaw(reader.TokenType == JsonTokenType.True ? "true"u8 : "false"u8);
                    break;
                case JsonTokenType.String when isText:
                    WriteFieldName(lines, name, addPrefix: false);
                    WriteTextField(lines, ref reader);
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }
    }

    static void WriteTextField(LineProtocol lines, ref Utf8JsonReader reader)
    {
        if (!reader.ValueIsEscaped)
        {
            lines.WriteString(reader.ValueSpan);
            return;
        }
        var text = new byte[reader.ValueSpan.Length];
        lines.WriteString(text.AsSpan(0, reader.CopyString(text)));
    }

    /// <summary>
    /// Writes a field key. It gets the prefix <c>data_</c> if it would conflict with a built-in field, a tag or a known
    /// field of another type.
    /// </summary>
    static void WriteFieldName(LineProtocol lines, ReadOnlySpan<byte> name, bool addPrefix)
    {
        lines.WriteRaw(addPrefix ? ",data_"u8 : ","u8);
        if (name.IsEmpty)
            lines.WriteRaw("_"u8);
        lines.WriteFieldKey(name);
        lines.WriteRaw("="u8);
    }

    static bool IsTextField(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("type"u8) || name.SequenceEqual("action"u8) || name.SequenceEqual("annotationType"u8);

    /// <summary>
    /// Checks whether the contract defines the field as a number. If a boolean were written to it first, InfluxDB would
    /// reject every client's numbers.
    /// </summary>
    static bool IsNumericField(ReadOnlySpan<byte> name) =>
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

    static bool IsReservedName(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("count"u8)
        || name.SequenceEqual("event_id"u8)
        || name.SequenceEqual("corrected_ms"u8)
        || name.SequenceEqual("time"u8)
        || name.SequenceEqual("event_type"u8)
        || name.SequenceEqual("project_id"u8)
        || name.SequenceEqual("tool"u8)
        || name.SequenceEqual("user_id"u8);
}
