namespace Pipeline.Hosting.Http;

/// <summary>Parses and formats the RFC 3339 times of query parameters.</summary>
static class QueryTime
{
    /// <summary>The range of years 1 to 9999. A UTC offset can push a well-formed time slightly outside it.</summary>
    public const long CalendarStartUs = -62_135_596_800_000_000,
        CalendarEndUs = 253_402_300_800_000_000;

    public static bool TryRead(string text, out long unixUs) =>
        TimeForms.TryParse(Encoding.UTF8.GetBytes(RestorePlusSign(text)), out unixUs)
        && unixUs is >= CalendarStartUs and < CalendarEndUs;

    /// <summary>Restores a UTC offset's plus sign, which arrives as a space if it wasn't URL-encoded.</summary>
    public static string RestorePlusSign(string text)
    {
        var space = text.LastIndexOf(' ');
        return
            space > 0
            && space + 1 < text.Length
            && char.IsAsciiDigit(text[space + 1])
            && text.AsSpan(0, space).Contains(':')
            ? $"{text[..space]}+{text[(space + 1)..]}"
            : text;
    }

    public static string Format(DateTime utc) =>
        utc.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFF'Z'", CultureInfo.InvariantCulture);

    /// <param name="acceptsDate">Whether the endpoint also accepts a date without a time.</param>
    public static Problem Invalid(string name, bool acceptsDate = false) =>
        new(
            400,
            "invalid_time",
            $"{name} must be an RFC 3339 time such as "
                + $"2024-01-01T00:00:00Z{(acceptsDate ? ", or a date such as 2024-01-01" : "")}."
        )
        {
            Parameter = name,
        };

    /// <remarks>The message shows both times, because the caller has usually swapped them.</remarks>
    public static Problem ReversedRange(string code, DateTime from, DateTime to) =>
        new(400, code, $"from must be earlier than to, but from is {Format(from)} and to is {Format(to)}.")
        {
            Parameter = "from",
        };
}
