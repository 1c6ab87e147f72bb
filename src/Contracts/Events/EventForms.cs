using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Pipeline.Contracts.Events;

/// <summary>
/// Converts unambiguous alternative notations to the canonical event format: quoted numbers and booleans, numeric ids,
/// other time formats, aliases of enum values, and empty strings. It edits a copy, so the sender's bytes are unchanged.
/// </summary>
static class EventForms
{
    /// <summary>Returns whether normalization might fix the error. It can't fix missing or duplicate fields.</summary>
    public static bool MayBeRead(EventFault fault) =>
        fault.Reason
            is FaultReason.WrongType
                or FaultReason.InvalidValue
                or FaultReason.InvalidLength
                or FaultReason.ControlCharacter
                or FaultReason.InvalidTimestamp
                or FaultReason.InvalidEventId
                // These can occur in descriptive fields such as metadata, which are then ignored.
                or FaultReason.InvalidString
                or FaultReason.NumberOutOfRange
                or FaultReason.TooDeep;

    /// <param name="parsed">The tokens of the known fields, from the first parse.</param>
    /// <returns>The error that remains after normalization, if any.</returns>
    public static EventFault Read(ReadOnlySpan<byte> body, ref ParsedEvent parsed, EventFault fault)
    {
        var edits = new Edits(body);
        if (!Rewrite(ref edits, parsed))
            return fault;
        var text = edits.Apply(parsed.Start, parsed.Length);
        var (start, length, tokens) = (parsed.Start, parsed.Length, parsed);
        fault = EventParser.ReadRewritten(text, ref parsed);
        if (fault.Exists)
            // The tokens of a rejected event must refer to the original bytes.
            parsed = tokens;
        else
            (parsed.Start, parsed.Length, parsed.Rewritten, parsed.Notes) = (start, length, text, edits.Notes);
        return fault;
    }

    /// <returns>False if the event type isn't recognized, so the rules for its data are unknown.</returns>
    static bool Rewrite(ref Edits edits, in ParsedEvent parsed)
    {
        var written = edits.TextOf(parsed.EventTypeToken);
        if (written is null || EventWords.Types.Find(written) is not { } type)
            return false;
        if (type != written)
            edits.Quote(parsed.EventTypeToken, NoteCodes.Word, "event_type", type);
        Key(ref edits, parsed.UserId, "user_id", required: true);
        Key(ref edits, parsed.ProjectId, "project_id", required: true);
        Key(ref edits, parsed.TaskId, "task_id", required: false);
        Key(ref edits, parsed.SessionId, "session_id", required: false);
        if (
            !Key(ref edits, parsed.Tool, "tool", required: false)
            && parsed.Tool.Kind is not (JsonTokenType.None or JsonTokenType.Null)
            && (parsed.Tool.Kind != JsonTokenType.String || edits.IsNoKey(parsed.Tool))
        )
            edits.LeaveOut(parsed.Tool, "tool");
        if (
            parsed.Metadata.Kind is not (JsonTokenType.None or JsonTokenType.Null)
            && !edits.IsReadableObject(parsed.Metadata)
        )
            edits.LeaveOut(parsed.Metadata, "metadata");
        Time(ref edits, parsed.TimestampToken);
        Id(ref edits, parsed.EventIdToken);
        foreach (var rule in FieldRule.Of(EventTypes.Parse(Encoding.ASCII.GetBytes(type))))
            if (!rule.Field.IsLenient())
                Field(ref edits, rule, parsed[rule.Field]);
        return true;
    }

    static void Field(ref Edits edits, FieldRule rule, Token token)
    {
        var name = rule.Field.Path();
        if (!rule.Required && rule.Kind != FieldKind.Text && token is { Kind: JsonTokenType.String, Length: 0 })
            edits.Put(token, NoteCodes.EmptyText, name, "null", null);
        else if (rule.Kind == FieldKind.Boolean)
            Boolean(ref edits, token, name);
        else if (rule.Kind is FieldKind.Number or FieldKind.Positive)
            Number(ref edits, token, name);
        else if (rule.Kind == FieldKind.Text)
            FreeText(ref edits, rule, token, name);
        else if (Key(ref edits, token, name, rule.Required))
            NumberAsWord(ref edits, rule, token, name);
        else if (rule.Words is not null && edits.TextOf(token) is { Length: > 0 } word)
            Word(ref edits, rule.Words, token, name, word);
    }

    /// <summary>
    /// Warns about a number in an enum field. C# serializes enums as numbers, whose meaning is unknown here.
    /// </summary>
    static void NumberAsWord(ref Edits edits, FieldRule rule, Token token, string name)
    {
        if (rule.Words is null || token.Kind != JsonTokenType.Number)
            return;
        var digits = Encoding.ASCII.GetString(edits.Raw(token));
        edits.Note(NoteCodes.UnknownWord, name, digits, digits);
    }

    static void Word(ref Edits edits, WordList words, Token token, string name, string word)
    {
        if (words.Find(word) is not { } known)
            edits.Note(NoteCodes.UnknownWord, name, word, word);
        else if (known != word)
            edits.Quote(token, NoteCodes.Word, name, known);
    }

    /// <returns>True if the token was replaced.</returns>
    static bool Key(ref Edits edits, Token token, string name, bool required)
    {
        // Convert only integers. Fractions and exponents have several spellings, which would become different ids.
        if (token.Kind == JsonTokenType.Number && edits.Raw(token).IndexOfAny(".eE"u8) < 0)
            edits.Quote(token, NoteCodes.NumberAsText, name, Encoding.ASCII.GetString(edits.Raw(token)));
        else if (!required && token is { Kind: JsonTokenType.String, Length: 0 })
            edits.Put(token, NoteCodes.EmptyText, name, "null", null);
        else
            return false;
        return true;
    }

    static void Number(ref Edits edits, Token token, string name)
    {
        if (edits.TextOf(token)?.Trim() is { Length: > 0 } text && IsJsonNumber(text))
            edits.Put(token, NoteCodes.NumberInText, name, text, text);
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

    static void Boolean(ref Edits edits, Token token, string name)
    {
        var text =
            token.Kind == JsonTokenType.Number
                ? Encoding.ASCII.GetString(edits.Raw(token))
                : edits.TextOf(token)?.Trim().ToLowerInvariant();
        if (text is "true" or "1" or "false" or "0")
            edits.Put(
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
    static void FreeText(ref Edits edits, FieldRule rule, Token token, string name)
    {
        if (token.Kind is JsonTokenType.Number or JsonTokenType.True or JsonTokenType.False)
            edits.Quote(token, NoteCodes.NumberAsText, name, Encoding.ASCII.GetString(edits.Raw(token)));
        else if (token.Kind is JsonTokenType.StartObject or JsonTokenType.StartArray && !rule.Required)
            edits.LeaveOut(token, name);
    }

    static void Time(ref Edits edits, Token token)
    {
        var text =
            token.Kind == JsonTokenType.Number ? edits.Raw(token) : Encoding.UTF8.GetBytes(edits.TextOf(token) ?? "");
        if (!Rfc3339.TryParse(text, out _) && TimeForms.TryParse(text, out var us))
            edits.Quote(token, NoteCodes.Time, "timestamp", TimeForms.Write(us));
    }

    static void Id(ref Edits edits, Token token)
    {
        if (edits.TextOf(token)?.Trim() is not { } text)
            return;
        if (text.Length == 0)
            edits.Put(token, NoteCodes.EmptyText, "event_id", "null", null);
        else if (
            Guid.TryParse(
                text.StartsWith("urn:uuid:", StringComparison.OrdinalIgnoreCase) ? text[9..] : text,
                CultureInfo.InvariantCulture,
                out var id
            )
            && id != Guid.Empty
            && !string.Equals($"{id}", text, StringComparison.OrdinalIgnoreCase)
        )
            edits.Quote(token, NoteCodes.Id, "event_id", $"{id}");
    }

    /// <summary>Collects token replacements and the warnings that describe them.</summary>
    ref struct Edits(ReadOnlySpan<byte> body)
    {
        const int ShownCharactersMax = 64;

        readonly ReadOnlySpan<byte> _body = body;
        readonly List<(int Start, int End, byte[] Text)> _edits = [];

        public List<ReadingNote> Notes { get; } = [];

        public readonly ReadOnlySpan<byte> Raw(Token token) => token.Raw(_body);

        /// <returns>The unescaped string, or null if the token isn't a valid string or is too long for a key.</returns>
        public readonly string? TextOf(Token token)
        {
            Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
            return
                token.Kind == JsonTokenType.String
                && IsText(token)
                && JsonStrings.TryDecodeKey(token, _body, scratch, out var text)
                ? Encoding.UTF8.GetString(text)
                : null;
        }

        public readonly bool IsNoKey(Token token) => !IsText(token) || JsonStrings.CheckKey(token, _body, "").Exists;

        public readonly bool IsReadableObject(Token token) =>
            token.Kind == JsonTokenType.StartObject && EventParser.IsReadable(_body[token.Start..EndOf(token)]);

        /// <summary>
        /// Checks the escapes before decoding, because the JSON reader throws on an unpaired surrogate.
        /// </summary>
        readonly bool IsText(Token token) => JsonStrings.HasOnlyScalarEscapes(Raw(token));

        public readonly void Note(string code, string field, string sent, string? readAs) =>
            Notes.Add(
                new ReadingNote(code, field, sent.Length <= ShownCharactersMax ? sent : NearNames.Shown(sent), readAs)
            );

        public readonly void Quote(Token token, string code, string field, string text) =>
            Put(token, code, field, JsonSerializer.Serialize(text), text);

        public readonly void LeaveOut(Token token, string field) => Put(token, NoteCodes.LeftOut, field, "null", null);

        public readonly void Put(Token token, string code, string field, string json, string? readAs)
        {
            var (start, end) =
                token.Kind == JsonTokenType.String
                    ? (token.Start - 1, token.Start + token.Length + 1)
                    : (token.Start, EndOf(token));
            _edits.Add((start, end, Encoding.UTF8.GetBytes(json)));
            Note(
                code,
                field,
                Encoding.UTF8.GetString(_body[start..Math.Min(end, start + (ShownCharactersMax * 4))]),
                readAs
            );
        }

        /// <summary>
        /// Returns the offset after a value. The token of an object or array covers only its first byte.
        /// </summary>
        readonly int EndOf(Token token)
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
            using var text = new MemoryStream(length + 64);
            var at = start;
            foreach (var (from, to, edit) in _edits)
            {
                text.Write(_body[at..from]);
                text.Write(edit);
                at = to;
            }
            text.Write(_body[at..(start + length)]);
            return text.ToArray();
        }
    }
}
