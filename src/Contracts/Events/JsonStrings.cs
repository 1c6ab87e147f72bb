namespace Pipeline.Contracts.Events;

/// <summary>Validates and unescapes strings in UTF-8 JSON. Here, a key is an identifier such as a user id.</summary>
static class JsonStrings
{
    /// <summary>The size of the longest valid key, which has 128 code points of four bytes each.</summary>
    public const int DecodedKeyBytesMax = EventLimits.KeyCharactersMax * 4;

    /// <summary>The size of a fully escaped key, at 12 bytes (\uXXXX\uXXXX) per code point.</summary>
    const int MaxEscapedKeyBytes = EventLimits.KeyCharactersMax * 12;

    /// <summary>Checks that an identifier has 1 to 128 code points and no control characters.</summary>
    public static EventFault CheckKey(Token token, ReadOnlySpan<byte> body, string field) =>
        token is { Escaped: false, Length: > 0 and <= EventLimits.KeyCharactersMax }
        && !token.Raw(body).ContainsAnyExceptInRange((byte)' ', (byte)'~')
            ? EventFault.None
            : DecodeAndCheckKey(token, body, field);

    static EventFault DecodeAndCheckKey(Token token, ReadOnlySpan<byte> body, string field)
    {
        Span<byte> scratch = stackalloc byte[DecodedKeyBytesMax];
        if (
            !TryDecodeKey(token, body, scratch, out var text)
            || text.IsEmpty
            || CountCodePoints(text) > EventLimits.KeyCharactersMax
        )
            return new EventFault(FaultReason.InvalidLength, field);
        return text.IndexOfAnyInRange((byte)0, (byte)0x1F) >= 0 || text.Contains((byte)0x7F)
            ? new EventFault(FaultReason.ControlCharacter, field)
            : EventFault.None;
    }

    /// <summary>Gets a string token's unescaped UTF-8 text. Copies the text only if it has escapes.</summary>
    /// <returns>False if the text is too long for a key.</returns>
    public static bool TryDecodeKey(
        Token token,
        ReadOnlySpan<byte> body,
        Span<byte> scratch,
        out ReadOnlySpan<byte> text
    )
    {
        text = token.Raw(body);
        return token.Escaped ? TryUnescapeKey(token, body, scratch, ref text) : text.Length <= DecodedKeyBytesMax;
    }

    static bool TryUnescapeKey(Token token, ReadOnlySpan<byte> body, Span<byte> scratch, ref ReadOnlySpan<byte> text)
    {
        if (token.Length > MaxEscapedKeyBytes)
            return false;
        Span<byte> unescaped = stackalloc byte[MaxEscapedKeyBytes];
        // The reader can only unescape a complete token, so include the quotes.
        var reader = new Utf8JsonReader(body.Slice(token.Start - 1, token.Length + 2));
        reader.Read();
        var written = reader.CopyString(unescaped);
        if (written > DecodedKeyBytesMax)
            return false;
        unescaped[..written].CopyTo(scratch);
        text = scratch[..written];
        return true;
    }

    /// <summary>
    /// Returns whether every escape is a Unicode scalar value other than U+0000. UTF-8 can't encode unpaired surrogates
    /// and PostgreSQL text can't contain U+0000, so an event with either could be stored but not queried.
    /// </summary>
    public static bool HasOnlyScalarEscapes(ReadOnlySpan<byte> json)
    {
        for (var index = json.IndexOf((byte)'\\'); index >= 0 && index + 1 < json.Length; )
        {
            var next = index + 2;
            if (json[index + 1] == 'u')
            {
                if (!TryParseHex(json, index + 2, out var codeUnit) || codeUnit == 0 || (codeUnit & 0xFC00) == 0xDC00)
                    return false;
                next = index + 6;
                if ((codeUnit & 0xFC00) == 0xD800)
                {
                    if (
                        next + 6 > json.Length
                        || json[next] != '\\'
                        || json[next + 1] != 'u'
                        || !TryParseHex(json, next + 2, out var low)
                        || (low & 0xFC00) != 0xDC00
                    )
                        return false;
                    next += 6;
                }
            }
            var distance = json[next..].IndexOf((byte)'\\');
            index = distance < 0 ? -1 : next + distance;
        }
        return true;
    }

    /// <summary>
    /// Returns whether the reader's current property has the given name. Unlike <c>ValueTextEquals</c>, it doesn't
    /// throw on an unpaired surrogate.
    /// </summary>
    public static bool IsNamed(ref Utf8JsonReader reader, ReadOnlySpan<byte> name) =>
        (!reader.ValueIsEscaped || HasOnlyScalarEscapes(reader.ValueSpan)) && reader.ValueTextEquals(name);

    static bool TryParseHex(ReadOnlySpan<byte> json, int start, out int codeUnit)
    {
        codeUnit = 0;
        return start + 4 <= json.Length
            && System.Buffers.Text.Utf8Parser.TryParse(json.Slice(start, 4), out codeUnit, out var bytesConsumed, 'x')
            && bytesConsumed == 4;
    }

    static int CountCodePoints(ReadOnlySpan<byte> utf8)
    {
        var count = 0;
        foreach (var b in utf8)
            if ((b & 0xC0) != 0x80)
                count++;
        return count;
    }

    /// <summary>Decodes a key that has already been validated.</summary>
    public static string GetString(Token token, ReadOnlySpan<byte> body)
    {
        Span<byte> scratch = stackalloc byte[DecodedKeyBytesMax];
        return TryDecodeKey(token, body, scratch, out var text)
            ? Encoding.UTF8.GetString(text)
            : throw new ArgumentException("not a checked key", nameof(token));
    }
}
