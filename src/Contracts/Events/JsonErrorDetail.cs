namespace Pipeline.Contracts.Events;

/// <summary>Builds error messages that show where an event has invalid JSON or an unsupported value.</summary>
static class JsonErrorDetail
{
    const int MaxDisplayBytes = 256;

    /// <returns>Null for other kinds of error, or if the position can't be found.</returns>
    public static string? Describe(FaultReason reason, ReadOnlySpan<byte> value, bool isHttp) =>
        reason switch
        {
            FaultReason.MalformedJson => DescribeMalformed(value, isHttp),
            FaultReason.NotFinite => DescribeNonFinite(value),
            FaultReason.NumberOutOfRange when FindFirstInvalidValue(value, reason) is (var path, var number) =>
                $"{path} is {number}, which is outside the range of a 64-bit float.",
            FaultReason.InvalidString when FindFirstInvalidValue(value, reason) is (var path, _) =>
                $"{path} contains \\u0000 or an unpaired surrogate, which PostgreSQL cannot store as text. Remove it.",
            _ => null,
        };

    static string? DescribeMalformed(ReadOnlySpan<byte> value, bool isHttp)
    {
        // With isFinalBlock: false, the reader returns false for truncated JSON and throws only for invalid JSON.
        var reader = new Utf8JsonReader(value, isFinalBlock: false, new JsonReaderState(EventParser.ReaderOptions));
        try
        {
            if (!reader.Read() || !reader.TrySkip())
                return $"The event is incomplete at byte {value.Length}: "
                    + (isHttp ? "it was truncated, or it spans more than one line." : "it was truncated.");
        }
        catch (JsonException e)
        {
            return $"The event is not valid JSON: line {e.LineNumber + 1}, byte {e.BytePositionInLine}.";
        }
        var end = (int)reader.BytesConsumed;
        var rest = value[end..].TrimStart(" \t\r\n"u8);
        if (rest.IsEmpty)
            return null;
        var position = value.Length - rest.Length;
        if (!isHttp)
            return $"Expected the end of the record after the event, at byte {position}, but found {FormatValue(rest)}.";
        return rest[0] == '{'
            ? $"A second event starts on the same line, at byte {position}. Put each event on its own line. "
                + "With curl, use --data-binary @file, because -d removes line breaks."
            : $"Expected the end of the line after the event, at byte {position}, but found {FormatValue(rest)}.";
    }

    static string? DescribeNonFinite(ReadOnlySpan<byte> value)
    {
        byte[] copy = [.. value];
        if (NonFinite.Replace(copy) is not [var first, ..])
            return null;
        var number = first.Length == 3 ? "NaN" : "Infinity";
        return $"{GetPath(copy, first.Start)} is {number}, which is not valid JSON. Send null or omit the field.";
    }

    static (string Path, string Text)? FindFirstInvalidValue(ReadOnlySpan<byte> value, FaultReason reason)
    {
        var reader = new Utf8JsonReader(value, EventParser.ReaderOptions);
        while (reader.Read())
        {
            var isInvalid = reader.TokenType switch
            {
                JsonTokenType.Number => reason == FaultReason.NumberOutOfRange
                    && !JsonNumbers.IsFinite(reader.ValueSpan),
                JsonTokenType.String or JsonTokenType.PropertyName => reason == FaultReason.InvalidString
                    && !JsonStrings.HasOnlyScalarEscapes(reader.ValueSpan),
                _ => false,
            };
            if (isInvalid)
                return (GetPath(value, (int)reader.TokenStartIndex), FormatValue(reader.ValueSpan));
        }
        return null;
    }

    /// <summary>Returns the dotted path of the value at a byte offset. Property names aren't unescaped.</summary>
    static string GetPath(ReadOnlySpan<byte> json, int start)
    {
        var names = new Stack<string>();
        var reader = new Utf8JsonReader(json, EventParser.ReaderOptions);
        while (reader.Read() && reader.TokenStartIndex <= start)
            if (reader.TokenType == JsonTokenType.PropertyName)
            {
                while (names.Count >= reader.CurrentDepth)
                    names.Pop();
                names.Push(FormatValue(reader.ValueSpan));
            }
        return names.Count == 0 ? "The event" : NearNames.Shown(string.Join('.', names.Reverse()));
    }

    static string FormatValue(ReadOnlySpan<byte> text) =>
        NearNames.Shown(Encoding.UTF8.GetString(text[..Math.Min(text.Length, MaxDisplayBytes)]));
}
