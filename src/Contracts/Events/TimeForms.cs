namespace Pipeline.Contracts.Events;

/// <summary>
/// Parses RFC 3339 and other unambiguous time formats. A date and time without a UTC offset is rejected, because it
/// could be local time or UTC.
/// </summary>
static class TimeForms
{
    /// <summary>A description of the accepted formats, for error messages.</summary>
    public const string Wanted = "RFC 3339 with an offset, like 2024-01-01T00:00:00Z, or unix seconds or milliseconds";

    const int MaxLength = 64;

    /// <summary>
    /// The years 2000 to 9999 in Unix seconds. This range doesn't overlap with the same years in ms, µs or ns, so a
    /// number's magnitude identifies its unit. Much earlier dates would be ambiguous.
    /// </summary>
    const long MinSeconds = 946_684_800,
        MaxSeconds = 253_402_300_799;

    /// <summary>Parses a time. Fails if the UTC offset moves the time outside the years 1 to 9999.</summary>
    /// <param name="text">An unescaped string or a raw JSON number.</param>
    public static bool TryParse(ReadOnlySpan<byte> text, out long unixMicroseconds)
    {
        text = text.Trim(" \t"u8);
        return (
                Rfc3339.TryParse(text, out unixMicroseconds)
                || (
                    text.Length is > 0 and <= MaxLength
                    && (
                        TryParseUnixTime(text, out unixMicroseconds)
                        || TryParseRfc3339Variant(text, out unixMicroseconds)
                    )
                )
            ) && IsInDateTimeRange(unixMicroseconds);
    }

    /// <summary>Formats a result of <see cref="TryParse"/> as RFC 3339.</summary>
    public static string Write(long unixMicroseconds) =>
        UnixTime.FromUs(unixMicroseconds).ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);

    static bool IsInDateTimeRange(long us) =>
        us >= DateTime.MinValue.ToUnixUs() && us < (MaxSeconds + 1) * Rfc3339.MicrosecondsPerSecond;

    static bool TryParseUnixTime(ReadOnlySpan<byte> text, out long us)
    {
        us = 0;
        if (
            !decimal.TryParse(
                text,
                NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent,
                CultureInfo.InvariantCulture,
                out var number
            )
        )
            return false;
        for (var (unitsPerSecond, i) = (1m, 0); i < 4; unitsPerSecond *= 1000, i++)
            if (number >= MinSeconds * unitsPerSecond && number <= MaxSeconds * unitsPerSecond)
            {
                us = (long)(number / unitsPerSecond * Rfc3339.MicrosecondsPerSecond);
                return true;
            }
        return false;
    }

    /// <summary>
    /// Parses variants of RFC 3339: a space instead of the T, no seconds, a decimal comma, the offsets <c>+0800</c>,
    /// <c>+08</c> and <c>UTC</c>, and a time zone name in brackets after the offset (RFC 9557).
    /// </summary>
    static bool TryParseRfc3339Variant(ReadOnlySpan<byte> bytes, out long us)
    {
        us = 0;
        if (!Ascii.IsValid(bytes))
            return false;
        var text = Encoding.ASCII.GetString(bytes);
        if (text.EndsWith(']') && text.IndexOf('[', StringComparison.Ordinal) is > 0 and var zoneStart)
            text = text[..zoneStart];
        if (
            text.Length < 17
            || text[10] is not ('T' or 't' or ' ')
            || text.AsSpan(11).IndexOfAny("+-ZzUuGg") is not (> 0 and var length)
        )
            return false;
        var offsetStart = 11 + length;
        var time = text[11..offsetStart].Replace(',', '.').Trim();
        return NormalizeOffset(text[offsetStart..].Trim()) is { } offset
            && Rfc3339.TryParse(
                Encoding.ASCII.GetBytes($"{text[..10]}T{(time.Length == 5 ? time + ":00" : time)}{offset}"),
                out us
            );
    }

    static string? NormalizeOffset(string text) =>
        text.Length switch
        {
            1 or 3 when text.ToUpperInvariant() is "Z" or "UTC" or "GMT" => "Z",
            3 when text[0] is '+' or '-' => text + ":00",
            5 when text[0] is '+' or '-' => $"{text[..3]}:{text[3..]}",
            6 => text,
            _ => null,
        };
}
