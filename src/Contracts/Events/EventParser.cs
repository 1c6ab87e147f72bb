using System.Text.Unicode;
using Pipeline.Contracts.Labels;

namespace Pipeline.Contracts.Events;

/// <summary>
/// Parses and validates one event. Ingest and the processors share this code, so an accepted event never fails
/// validation later. An event in the canonical format is parsed in one pass. If that fails,
/// <see cref="EventNormalizer"/> tries to normalize the event and parses it again.
/// </summary>
static class EventParser
{
    /// <summary>
    /// The JSON reader's depth limit. It is far above <see cref="EventLimits.DepthMax"/>, so that a deeply nested event
    /// is rejected without failing the whole batch.
    /// </summary>
    public const int ReaderDepthMax = 1_000_000;

    public static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = ReaderDepthMax };

    static readonly byte[] ByteOrderMark = [0xEF, 0xBB, 0xBF];

    /// <summary>Parses a Kafka record value as one event. Invalid input doesn't throw.</summary>
    public static EventFault Parse(ReadOnlySpan<byte> value, ref ParsedEvent parsed)
    {
        parsed = default;
        if (value.Length > EventLimits.EventBytesMax)
            return new EventFault(FaultReason.TooLarge);
        if (!Utf8.IsValid(value))
            return new EventFault(FaultReason.InvalidUtf8);
        // Replace the byte order mark with spaces, so that token offsets still match the original value.
        if (value.StartsWith(ByteOrderMark))
            return ParseCopy(
                [.. "   "u8, .. value[ByteOrderMark.Length..]],
                ref parsed,
                new ReadingNote(NoteCodes.ByteOrderMark, "", "U+FEFF", null)
            );
        try
        {
            return ParseSingleEvent(value, ref parsed);
        }
        catch (JsonException)
        {
            byte[] copy = [.. value];
            return NonFinite.Replace(copy).Count > 0 && ParseCopy(copy, ref parsed).Reason != FaultReason.MalformedJson
                ? new EventFault(FaultReason.NotFinite)
                : new EventFault(FaultReason.MalformedJson);
        }
    }

    static EventFault ParseSingleEvent(ReadOnlySpan<byte> value, ref ParsedEvent parsed)
    {
        var reader = new Utf8JsonReader(value, ReaderOptions);
        if (!reader.Read())
            return new EventFault(FaultReason.MalformedJson);
        var fault = ReadEvent(ref reader, value, ref parsed);
        return reader.Read() ? new EventFault(FaultReason.MalformedJson) : fault;
    }

    static EventFault ParseCopy(byte[] copy, ref ParsedEvent parsed, ReadingNote? warning = null)
    {
        var fault = Parse(copy, ref parsed);
        parsed.Rewritten ??= copy;
        if (warning is not null)
            parsed.Notes = [warning, .. parsed.Notes ?? []];
        return fault;
    }

    /// <summary>
    /// Parses the event that starts at the reader's current token. Leaves the reader on the event's last token even if
    /// the event is invalid, so the caller can continue with the batch. The input must be valid UTF-8.
    /// </summary>
    /// <exception cref="JsonException">The input is not valid JSON.</exception>
    public static EventFault ReadEvent(ref Utf8JsonReader reader, ReadOnlySpan<byte> body, ref ParsedEvent parsed)
    {
        var fault = ReadEvent(ref reader, body, ref parsed, allowUnknownValues: false);
        return fault.Exists && EventNormalizer.IsPossiblyFixable(fault)
            ? EventNormalizer.NormalizeAndParse(body, ref parsed, fault)
            : fault;
    }

    internal static EventFault ParseNormalized(byte[] text, ref ParsedEvent parsed)
    {
        var reader = new Utf8JsonReader(text, ReaderOptions);
        reader.Read();
        return ReadEvent(ref reader, text, ref parsed, allowUnknownValues: true);
    }

    static EventFault ReadEvent(
        ref Utf8JsonReader reader,
        ReadOnlySpan<byte> body,
        ref ParsedEvent parsed,
        bool allowUnknownValues
    )
    {
        parsed = default;
        parsed.Start = (int)reader.TokenStartIndex;
        EventFault fault;
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            reader.Skip();
            fault = new EventFault(FaultReason.NotAnObject);
        }
        else
        {
            fault = ReadFields(ref reader, ref parsed);
        }
        parsed.Length = (int)reader.BytesConsumed - parsed.Start;
        if (fault.Exists)
            return fault;
        var bytes = body.Slice(parsed.Start, parsed.Length);
        if (bytes.Length > EventLimits.EventBytesMax)
            return new EventFault(FaultReason.TooLarge);
        if (!JsonStrings.HasOnlyScalarEscapes(bytes))
            return new EventFault(FaultReason.InvalidString);
        return CheckFields(ref parsed, body, allowUnknownValues);
    }

    static EventFault ReadFields(ref Utf8JsonReader reader, ref ParsedEvent parsed)
    {
        var fault = EventFault.None;
        var maxDepth = reader.CurrentDepth + EventLimits.DepthMax - 1;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            ref var slot = ref GetTokenSlot(ref parsed, ref reader, out var name);
            reader.Read();
            if (name is null)
                KeepFirstFault(ref fault, SkipAndValidate(ref reader, maxDepth));
            else if (slot.Exists)
                KeepFirstFault(ref fault, SkipDuplicateField(ref reader, name, maxDepth));
            else if (name == "data" && reader.TokenType == JsonTokenType.StartObject)
                KeepFirstFault(ref fault, ReadData(ref reader, ref slot, ref parsed.Data, maxDepth));
            else
            {
                slot = GetCurrentToken(ref reader);
                KeepFirstFault(ref fault, SkipAndValidate(ref reader, maxDepth));
            }
        }
        return fault;
    }

    static EventFault ReadData(ref Utf8JsonReader reader, ref Token dataToken, ref DataTokens data, int maxDepth)
    {
        var fault = EventFault.None;
        var start = (int)reader.TokenStartIndex;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var field = ReadDataFieldName(ref reader);
            reader.Read();
            if (field != DataField.Unknown)
            {
                ref var slot = ref data[(int)field];
                if (slot.Exists && !field.IsLenient())
                    KeepFirstFault(ref fault, new EventFault(FaultReason.DuplicateField, field.Path()));
                slot = GetCurrentToken(ref reader);
            }
            KeepFirstFault(ref fault, SkipAndValidate(ref reader, maxDepth));
        }
        dataToken = new Token(start, (int)reader.BytesConsumed - start, JsonTokenType.StartObject, Escaped: false);
        return fault;
    }

    static DataField ReadDataFieldName(ref Utf8JsonReader reader)
    {
        if (!reader.ValueIsEscaped)
            return DataFields.Parse(reader.ValueSpan);
        Span<byte> name = stackalloc byte[256];
        return TryUnescape(ref reader, name, out var length) ? DataFields.Parse(name[..length]) : DataField.Unknown;
    }

    static bool TryUnescape(scoped ref Utf8JsonReader reader, scoped Span<byte> name, out int length)
    {
        length = 0;
        // CopyString throws on an unpaired surrogate. Treat the name as unknown, since a later check rejects the event.
        if (reader.ValueSpan.Length > name.Length || !JsonStrings.HasOnlyScalarEscapes(reader.ValueSpan))
            return false;
        length = reader.CopyString(name);
        return true;
    }

    /// <summary>
    /// Returns a reference to the token in <paramref name="parsed"/> for the reader's current property. If the property
    /// is unknown, <paramref name="name"/> is null and the reference must not be used.
    /// </summary>
    static ref Token GetTokenSlot(ref ParsedEvent parsed, scoped ref Utf8JsonReader reader, out string? name)
    {
        scoped var text = reader.ValueSpan;
        if (reader.ValueIsEscaped)
        {
            Span<byte> scratch = stackalloc byte[256];
            text = TryUnescape(ref reader, scratch, out var length) ? scratch[..length] : default;
        }
        switch (text.Length)
        {
            case 4 when text.SequenceEqual("data"u8):
                name = "data";
                return ref parsed.DataObject;
            case 4 when text.SequenceEqual("tool"u8):
                name = "tool";
                return ref parsed.Tool;
            case 7 when text.SequenceEqual("user_id"u8):
                name = "user_id";
                return ref parsed.UserId;
            case 7 when text.SequenceEqual("task_id"u8):
                name = "task_id";
                return ref parsed.TaskId;
            case 8 when text.SequenceEqual("event_id"u8):
                name = "event_id";
                return ref parsed.EventIdToken;
            case 8 when text.SequenceEqual("metadata"u8):
                name = "metadata";
                return ref parsed.Metadata;
            case 9 when text.SequenceEqual("timestamp"u8):
                name = "timestamp";
                return ref parsed.TimestampToken;
            case 10 when text.SequenceEqual("event_type"u8):
                name = "event_type";
                return ref parsed.EventTypeToken;
            case 10 when text.SequenceEqual("project_id"u8):
                name = "project_id";
                return ref parsed.ProjectId;
            case 10 when text.SequenceEqual("session_id"u8):
                name = "session_id";
                return ref parsed.SessionId;
            default:
                name = null;
                return ref parsed.Metadata;
        }
    }

    /// <summary>Skips a value, validating its numbers and depth, and leaves the reader on its last token.</summary>
    /// <param name="maxDepth">The depth limit for objects and arrays, counted from the reader's root.</param>
    static EventFault SkipAndValidate(ref Utf8JsonReader reader, int maxDepth)
    {
        if (reader.TokenType == JsonTokenType.Number)
            return JsonNumbers.IsFinite(reader.ValueSpan)
                ? EventFault.None
                : new EventFault(FaultReason.NumberOutOfRange);
        if (reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
            return EventFault.None;
        var fault = EventFault.None;
        var depth = reader.CurrentDepth;
        do
        {
            if (
                reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray
                && reader.CurrentDepth > maxDepth
            )
                KeepFirstFault(ref fault, new EventFault(FaultReason.TooDeep));
            else if (reader.TokenType == JsonTokenType.Number && !JsonNumbers.IsFinite(reader.ValueSpan))
                KeepFirstFault(ref fault, new EventFault(FaultReason.NumberOutOfRange));
        } while (reader.Read() && reader.CurrentDepth > depth);
        return fault;
    }

    /// <summary>Returns whether a value's escapes, numbers and depth are valid for a top-level field.</summary>
    internal static bool IsValidFieldValue(ReadOnlySpan<byte> value)
    {
        var reader = new Utf8JsonReader(value, ReaderOptions);
        reader.Read();
        // Subtract one level for the event object, and one because the reader's depth is zero-based.
        return JsonStrings.HasOnlyScalarEscapes(value) && !SkipAndValidate(ref reader, EventLimits.DepthMax - 2).Exists;
    }

    static EventFault SkipDuplicateField(ref Utf8JsonReader reader, string name, int maxDepth)
    {
        SkipAndValidate(ref reader, maxDepth);
        return new EventFault(FaultReason.DuplicateField, name);
    }

    static Token GetCurrentToken(ref Utf8JsonReader reader)
    {
        var quoteLength = reader.TokenType == JsonTokenType.String ? 1 : 0;
        return new Token(
            (int)reader.TokenStartIndex + quoteLength,
            reader.ValueSpan.Length,
            reader.TokenType,
            reader.ValueIsEscaped
        );
    }

    static void KeepFirstFault(ref EventFault fault, EventFault newFault)
    {
        if (!fault.Exists)
            fault = newFault;
    }

    static EventFault CheckFields(ref ParsedEvent parsed, ReadOnlySpan<byte> body, bool allowUnknownValues)
    {
        var fault = CheckKey(parsed.EventTypeToken, body, "event_type", required: true);
        if (fault.Exists)
            return fault;
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        if (
            !JsonStrings.TryDecodeKey(parsed.EventTypeToken, body, scratch, out var type)
            || (parsed.Type = EventTypes.Parse(type)) == EventType.None
        )
            return new EventFault(FaultReason.InvalidValue, "event_type");
        if (
            (fault = CheckKey(parsed.UserId, body, "user_id", required: true)).Exists
            || (fault = CheckKey(parsed.ProjectId, body, "project_id", required: true)).Exists
            || (fault = CheckKey(parsed.TaskId, body, "task_id", required: false)).Exists
            || (fault = CheckKey(parsed.SessionId, body, "session_id", required: false)).Exists
            || (fault = CheckKey(parsed.Tool, body, "tool", required: false)).Exists
            || (fault = CheckTimestamp(ref parsed, body, scratch)).Exists
            || (fault = CheckEventId(ref parsed, body, scratch)).Exists
            || (fault = CheckObject(parsed.DataObject, "data", required: true)).Exists
            || (fault = CheckObject(parsed.Metadata, "metadata", required: false)).Exists
        )
            return fault;
        fault = FieldRule.Check(parsed.Type, parsed.Data, body, allowUnknownValues);
        return
            parsed.Type == EventType.Label
            && !fault.Exists
            && LabelReader.Check(parsed.DataObject.Raw(body)) is not null
            ? new EventFault(FaultReason.InvalidLabel, "data")
            : fault;
    }

    static EventFault CheckKey(Token token, ReadOnlySpan<byte> body, string field, bool required) =>
        token.Kind switch
        {
            JsonTokenType.String => JsonStrings.CheckKey(token, body, field),
            JsonTokenType.None or JsonTokenType.Null => required
                ? new EventFault(FaultReason.MissingField, field)
                : EventFault.None,
            _ => new EventFault(FaultReason.WrongType, field),
        };

    static EventFault CheckObject(Token token, string field, bool required) =>
        token.Kind switch
        {
            JsonTokenType.StartObject => EventFault.None,
            JsonTokenType.None or JsonTokenType.Null => required
                ? new EventFault(FaultReason.MissingField, field)
                : EventFault.None,
            _ => new EventFault(FaultReason.WrongType, field),
        };

    static EventFault CheckTimestamp(ref ParsedEvent parsed, ReadOnlySpan<byte> body, Span<byte> scratch)
    {
        var token = parsed.TimestampToken;
        if (token.Kind is JsonTokenType.None or JsonTokenType.Null)
            return new EventFault(FaultReason.MissingField, "timestamp");
        if (token.Kind != JsonTokenType.String)
            return new EventFault(FaultReason.WrongType, "timestamp");
        return
            JsonStrings.TryDecodeKey(token, body, scratch, out var text)
            && Rfc3339.TryParse(text, out parsed.TimestampUs)
            ? EventFault.None
            : new EventFault(FaultReason.InvalidTimestamp);
    }

    static EventFault CheckEventId(ref ParsedEvent parsed, ReadOnlySpan<byte> body, Span<byte> scratch)
    {
        var token = parsed.EventIdToken;
        if (token.Kind is JsonTokenType.None or JsonTokenType.Null)
            return EventFault.None;
        if (token.Kind != JsonTokenType.String)
            return new EventFault(FaultReason.WrongType, "event_id");
        var isValid =
            JsonStrings.TryDecodeKey(token, body, scratch, out var text)
            && text.Length == 36
            && System.Buffers.Text.Utf8Parser.TryParse(text, out parsed.EventId, out var bytesConsumed, 'D')
            && bytesConsumed == 36
            && parsed.EventId != Guid.Empty;
        return isValid ? EventFault.None : new EventFault(FaultReason.InvalidEventId);
    }
}
