namespace Pipeline.Contracts.Events;

/// <summary>
/// Converts unambiguous alternative notations to the canonical event format: quoted numbers and booleans, numeric ids,
/// other time formats, aliases of enum values, and empty strings. It edits a copy, so the sender's bytes are unchanged.
/// </summary>
static class EventNormalizer
{
    /// <summary>Returns whether normalization might fix the error. It can't fix missing or duplicate fields.</summary>
    public static bool IsPossiblyFixable(EventFault fault) =>
        fault.Reason
            is FaultReason.WrongType
                or FaultReason.InvalidValue
                or FaultReason.InvalidLength
                or FaultReason.ControlCharacter
                or FaultReason.InvalidTimestamp
                or FaultReason.InvalidEventId
                // These are fixable in descriptive fields such as metadata, because those fields can be ignored.
                or FaultReason.InvalidString
                or FaultReason.NumberOutOfRange
                or FaultReason.TooDeep;

    /// <param name="parsed">The tokens of the known fields, from the first parse.</param>
    /// <returns>The error that remains after normalization, if any.</returns>
    public static EventFault NormalizeAndParse(ReadOnlySpan<byte> body, ref ParsedEvent parsed, EventFault fault)
    {
        var edits = new Edits(body);
        if (!TryCollectEdits(ref edits, parsed))
            return fault;
        var normalized = edits.Apply(parsed.Start, parsed.Length);
        var (start, length, original) = (parsed.Start, parsed.Length, parsed);
        fault = EventParser.ParseNormalized(normalized, ref parsed);
        if (fault.Exists)
            // The tokens of a rejected event must refer to the original bytes.
            parsed = original;
        else
            (parsed.Start, parsed.Length, parsed.Rewritten, parsed.Notes) = (start, length, normalized, edits.Warnings);
        return fault;
    }

    /// <returns>False if the event type isn't recognized, so the rules for its data are unknown.</returns>
    static bool TryCollectEdits(ref Edits edits, in ParsedEvent parsed)
    {
        var sentType = edits.GetString(parsed.EventTypeToken);
        if (sentType is null || EventWords.Types.Find(sentType) is not { } type)
            return false;
        if (type != sentType)
            edits.ReplaceWithString(parsed.EventTypeToken, NoteCodes.Word, "event_type", type);
        NormalizeKey(ref edits, parsed.UserId, "user_id", required: true);
        NormalizeKey(ref edits, parsed.ProjectId, "project_id", required: true);
        NormalizeKey(ref edits, parsed.TaskId, "task_id", required: false);
        NormalizeKey(ref edits, parsed.SessionId, "session_id", required: false);
        if (
            !NormalizeKey(ref edits, parsed.Tool, "tool", required: false)
            && parsed.Tool.Kind is not (JsonTokenType.None or JsonTokenType.Null)
            && (parsed.Tool.Kind != JsonTokenType.String || edits.IsInvalidKey(parsed.Tool))
        )
            edits.Omit(parsed.Tool, "tool");
        if (
            parsed.Metadata.Kind is not (JsonTokenType.None or JsonTokenType.Null)
            && !edits.IsValidObject(parsed.Metadata)
        )
            edits.Omit(parsed.Metadata, "metadata");
        NormalizeTimestamp(ref edits, parsed.TimestampToken);
        NormalizeEventId(ref edits, parsed.EventIdToken);
        foreach (var rule in FieldRule.GetRules(EventTypes.Parse(Encoding.ASCII.GetBytes(type))))
            if (!rule.IsLenient)
                NormalizeField(ref edits, rule, parsed[rule.Field]);
        return true;
    }

    static void NormalizeField(ref Edits edits, FieldRule rule, Token token)
    {
        var name = rule.Field.Path();
        if (!rule.Required && rule.Kind != FieldKind.Text && token is { Kind: JsonTokenType.String, Length: 0 })
            edits.Replace(token, NoteCodes.EmptyText, name, "null", null);
        else if (rule.Kind == FieldKind.Boolean)
            NormalizeBoolean(ref edits, token, name);
        else if (rule.Kind is FieldKind.Number or FieldKind.Positive)
            NormalizeNumber(ref edits, token, name);
        else if (rule.Kind == FieldKind.Text)
            NormalizeFreeText(ref edits, rule, token, name);
        else if (NormalizeKey(ref edits, token, name, rule.Required))
            WarnIfNumericEnum(ref edits, rule, token, name);
        else if (rule.AllowedValues is not null && edits.GetString(token) is { Length: > 0 } value)
            NormalizeEnumValue(ref edits, rule.AllowedValues, token, name, value);
    }

    /// <summary>Warns about an enum sent as a number (the C# default), whose meaning is unknown.</summary>
    static void WarnIfNumericEnum(ref Edits edits, FieldRule rule, Token token, string name)
    {
        if (rule.AllowedValues is null || token.Kind != JsonTokenType.Number)
            return;
        var digits = Encoding.ASCII.GetString(edits.GetRawBytes(token));
        edits.AddWarning(NoteCodes.UnknownWord, name, digits, digits);
    }

    static void NormalizeEnumValue(ref Edits edits, WordList allowedValues, Token token, string name, string value)
    {
        if (allowedValues.Find(value) is not { } canonical)
            edits.AddWarning(NoteCodes.UnknownWord, name, value, value);
        else if (canonical != value)
            edits.ReplaceWithString(token, NoteCodes.Word, name, canonical);
    }

    /// <returns>True if the token was replaced.</returns>
    static bool NormalizeKey(ref Edits edits, Token token, string name, bool required)
    {
        // Convert only integers. Fractions and exponents have several spellings, which would become different ids.
        if (token.Kind == JsonTokenType.Number && edits.GetRawBytes(token).IndexOfAny(".eE"u8) < 0)
            edits.ReplaceWithString(
                token,
                NoteCodes.NumberAsText,
                name,
                Encoding.ASCII.GetString(edits.GetRawBytes(token))
            );
        else if (!required && token is { Kind: JsonTokenType.String, Length: 0 })
            edits.Replace(token, NoteCodes.EmptyText, name, "null", null);
        else
            return false;
        return true;
    }

    static void NormalizeNumber(ref Edits edits, Token token, string name)
    {
        if (edits.GetString(token)?.Trim() is { Length: > 0 } text && IsJsonNumber(text))
            edits.Replace(token, NoteCodes.NumberInText, name, text, text);
    }

    static bool IsJsonNumber(string text)
    {
        if (text[0] != '-' && !char.IsAsciiDigit(text[0]))
            return false;
        try
        {
            var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text));
            return reader.Read() && reader.TokenType == JsonTokenType.Number && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    static void NormalizeBoolean(ref Edits edits, Token token, string name)
    {
        var text =
            token.Kind == JsonTokenType.Number
                ? Encoding.ASCII.GetString(edits.GetRawBytes(token))
                : edits.GetString(token)?.Trim().ToLowerInvariant();
        if (text is "true" or "1" or "false" or "0")
            edits.Replace(
                token,
                NoteCodes.Boolean,
                name,
                text is "true" or "1" ? "true" : "false",
                text is "true" or "1" ? "true" : "false"
            );
    }

    /// <summary>
    /// Converts a number or boolean to a string. An object or array in an optional field is ignored, because no metric
    /// uses free text.
    /// </summary>
    static void NormalizeFreeText(ref Edits edits, FieldRule rule, Token token, string name)
    {
        if (token.Kind is JsonTokenType.Number or JsonTokenType.True or JsonTokenType.False)
            edits.ReplaceWithString(
                token,
                NoteCodes.NumberAsText,
                name,
                Encoding.ASCII.GetString(edits.GetRawBytes(token))
            );
        else if (token.Kind is JsonTokenType.StartObject or JsonTokenType.StartArray && !rule.Required)
            edits.Omit(token, name);
    }

    static void NormalizeTimestamp(ref Edits edits, Token token)
    {
        var text =
            token.Kind == JsonTokenType.Number
                ? edits.GetRawBytes(token)
                : Encoding.UTF8.GetBytes(edits.GetString(token) ?? "");
        if (!Rfc3339.TryParse(text, out _) && TimeForms.TryParse(text, out var us))
            edits.ReplaceWithString(token, NoteCodes.Time, "timestamp", TimeForms.Write(us));
    }

    static void NormalizeEventId(ref Edits edits, Token token)
    {
        if (edits.GetString(token)?.Trim() is not { } text)
            return;
        if (text.Length == 0)
            edits.Replace(token, NoteCodes.EmptyText, "event_id", "null", null);
        else if (
            Guid.TryParse(
                text.StartsWith("urn:uuid:", StringComparison.OrdinalIgnoreCase) ? text[9..] : text,
                CultureInfo.InvariantCulture,
                out var id
            )
            && id != Guid.Empty
            && !string.Equals($"{id}", text, StringComparison.OrdinalIgnoreCase)
        )
            edits.ReplaceWithString(token, NoteCodes.Id, "event_id", $"{id}");
    }

    /// <summary>Collects token replacements and the warnings that describe them.</summary>
    ref struct Edits(ReadOnlySpan<byte> body)
    {
        const int MaxDisplayLength = 64;

        readonly ReadOnlySpan<byte> _body = body;
        readonly List<(int Start, int End, byte[] Text)> _edits = [];

        public List<ReadingNote> Warnings { get; } = [];

        public readonly ReadOnlySpan<byte> GetRawBytes(Token token) => token.Raw(_body);

        /// <returns>The unescaped string, or null if the token isn't a valid string or is too long for an id.</returns>
        public readonly string? GetString(Token token)
        {
            Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
            return
                token.Kind == JsonTokenType.String
                && HasValidEscapes(token)
                && JsonStrings.TryDecodeKey(token, _body, scratch, out var text)
                ? Encoding.UTF8.GetString(text)
                : null;
        }

        public readonly bool IsInvalidKey(Token token) =>
            !HasValidEscapes(token) || JsonStrings.CheckKey(token, _body, "").Exists;

        public readonly bool IsValidObject(Token token) =>
            token.Kind == JsonTokenType.StartObject
            && EventParser.IsValidFieldValue(_body[token.Start..FindEnd(token)]);

        /// <summary>Call this before decoding, because the JSON reader throws on an unpaired surrogate.</summary>
        readonly bool HasValidEscapes(Token token) => JsonStrings.HasOnlyScalarEscapes(GetRawBytes(token));

        public readonly void AddWarning(string code, string field, string sent, string? readAs) =>
            Warnings.Add(
                new ReadingNote(code, field, sent.Length <= MaxDisplayLength ? sent : NearNames.Shown(sent), readAs)
            );

        public readonly void ReplaceWithString(Token token, string code, string field, string text) =>
            Replace(token, code, field, JsonSerializer.Serialize(text), text);

        public readonly void Omit(Token token, string field) => Replace(token, NoteCodes.LeftOut, field, "null", null);

        public readonly void Replace(Token token, string code, string field, string json, string? readAs)
        {
            var (start, end) =
                token.Kind == JsonTokenType.String
                    ? (token.Start - 1, token.Start + token.Length + 1)
                    : (token.Start, FindEnd(token));
            _edits.Add((start, end, Encoding.UTF8.GetBytes(json)));
            AddWarning(
                code,
                field,
                Encoding.UTF8.GetString(_body[start..Math.Min(end, start + (MaxDisplayLength * 4))]),
                readAs
            );
        }

        /// <summary>Returns a value's end offset. An object or array token covers only its first byte.</summary>
        readonly int FindEnd(Token token)
        {
            if (token.Kind is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
                return token.Start + token.Length;
            var reader = new Utf8JsonReader(_body[token.Start..], EventParser.ReaderOptions);
            reader.Read();
            reader.Skip();
            return token.Start + (int)reader.BytesConsumed;
        }

        public readonly byte[] Apply(int start, int length)
        {
            _edits.Sort((a, b) => a.Start.CompareTo(b.Start));
            using var output = new MemoryStream(length + 64);
            var position = start;
            foreach (var (from, to, replacement) in _edits)
            {
                output.Write(_body[position..from]);
                output.Write(replacement);
                position = to;
            }
            output.Write(_body[position..(start + length)]);
            return output.ToArray();
        }
    }
}
