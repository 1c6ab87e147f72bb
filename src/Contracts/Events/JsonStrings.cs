using System.Text;
using System.Text.Json;

namespace Pipeline.Contracts.Events;

/// <summary>Validates and unescapes strings in UTF-8 JSON.</summary>
public static class JsonStrings
{
    /// <summary>The size of the longest valid key, which has 128 code points of four bytes each.</summary>
    public const int DecodedKeyBytesMax = EventLimits.KeyCharactersMax * 4;

    /// <summary>
    /// The size of a fully escaped key. A surrogate pair (\uXXXX\uXXXX) takes 12 bytes per code point.
    /// </summary>
    const int EscapedKeyBytesMax = EventLimits.KeyCharactersMax * 12;

    /// <summary>
    /// Validates a string that is part of a key. It must have 1 to 128 code points and no control characters.
    /// </summary>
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
            || CodePoints(text) > EventLimits.KeyCharactersMax
        )
            return new EventFault(FaultReason.InvalidLength, field);
        return text.IndexOfAnyInRange((byte)0, (byte)0x1F) >= 0 || text.Contains((byte)0x7F)
            ? new EventFault(FaultReason.ControlCharacter, field)
            : EventFault.None;
    }

    /// <summary>
    /// Gets the unescaped UTF-8 text of a string token. Only tokens with escapes are copied to
    /// <paramref name="scratch"/>.
    /// </summary>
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
        if (token.Length > EscapedKeyBytesMax)
            return false;
        Span<byte> unescaped = stackalloc byte[EscapedKeyBytesMax];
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
        for (var at = json.IndexOf((byte)'\\'); at >= 0 && at + 1 < json.Length; )
        {
            var next = at + 2;
            if (json[at + 1] == 'u')
            {
                if (!TryHex(json, at + 2, out var unit) || unit == 0 || (unit & 0xFC00) == 0xDC00)
                    return false;
                next = at + 6;
                if ((unit & 0xFC00) == 0xD800)
                {
                    if (
                        next + 6 > json.Length
                        || json[next] != '\\'
                        || json[next + 1] != 'u'
                        || !TryHex(json, next + 2, out var low)
                        || (low & 0xFC00) != 0xDC00
                    )
                        return false;
                    next += 6;
                }
            }
            var step = json[next..].IndexOf((byte)'\\');
            at = step < 0 ? -1 : next + step;
        }
        return true;
    }

    /// <summary>
    /// Returns whether the reader's current property has the given name. Unlike <c>ValueTextEquals</c>, it doesn't
    /// throw on an unpaired surrogate.
    /// </summary>
    public static bool IsNamed(ref Utf8JsonReader reader, ReadOnlySpan<byte> name) =>
        (!reader.ValueIsEscaped || HasOnlyScalarEscapes(reader.ValueSpan)) && reader.ValueTextEquals(name);

    static bool TryHex(ReadOnlySpan<byte> json, int start, out int unit)
    {
        unit = 0;
        return start + 4 <= json.Length
            && System.Buffers.Text.Utf8Parser.TryParse(json.Slice(start, 4), out unit, out var used, 'x')
            && used == 4;
    }

    static int CodePoints(ReadOnlySpan<byte> utf8)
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
