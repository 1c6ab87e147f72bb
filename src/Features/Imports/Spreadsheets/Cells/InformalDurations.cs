using System.Text.RegularExpressions;

namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>
/// Durations with a unit in another language, such as <c>2 Std.</c>, and ranges such as <c>9:00-17:00</c>.
/// </summary>
static partial class InformalDurations
{
    /// <summary>A pattern for the lowercase words for hours.</summary>
    public const string Hours =
        @"hours?|hrs?|h|\w*stunden?|std|heures?|horas?|hores|ore|(werk)?uren|uur|\w*tunnit|tuntia?|\w*timer|\w*timmar|"
        + "hodiny?|hod|godziny?|godz|óra|órák|saat|jam|giờ|час(а|ов|ы)?|ч|години?|時間|시간";

    public const string Minutes = @"mins?|mn|minu[tu]\w*|perc|dakika|мин\w*|分|분";

    public const string Advice =
        "Durations are written like 90 min or 1:30:00, and ranges like 9:00-17:00, 22:00-6:00 or 9 AM-5 PM.";

    const int CharactersMax = 40;

    /// <returns>A text that <see cref="ParsedDuration"/> reads, or null if the text isn't one of these forms.</returns>
    public static string? ToStandard(string text)
    {
        if (text.Length is 0 or > CharactersMax || ParsedDuration.Parse(text) is not null)
            return null;
        text = CellText.Ascii(text).ToLowerInvariant();
        var standard = Range().Split(text) is [var start, var end]
            ? FormattableString.Invariant($"{Between(start, end)?.Length.TotalMinutes:0} min")
            : MinuteWord().Replace(HourWord().Replace(BareFraction().Replace(text, "0$0"), "h"), "min");
        return ParsedDuration.Parse(standard) is null ? null : standard;
    }

    /// <returns>Null if the text isn't a range of times.</returns>
    public static (TimeSpan Start, TimeSpan Length)? RangeOf(string text) =>
        text.Length is >= 5 and <= CharactersMax
        && Range().Split(CellText.Ascii(text).ToLowerInvariant()) is [var start, var end]
        && Between(start, end) is { Length.Ticks: > 0 } range
            ? range
            : null;

    /// <summary>
    /// Reads a range of times. An end before the start could be in the afternoon or on the next day, so
    /// it is accepted only if the start shows a 24-hour clock, as in <c>22:00-6:00</c>.
    /// </summary>
    static (TimeSpan Start, TimeSpan Length)? Between(string startText, string endText)
    {
        ParsedTime? Parse(string text) => ClockText.Parse(TableField.Start, text, true);
        if (
            (Parse(startText), Parse(endText))
            is not
            ({ HasDate: false, TimeOfDay: { } from } start, { HasDate: false, TimeOfDay: { } to })
        )
            return null;
        // A text such as 2h-3h is an estimated duration, and not a range of times.
        if (from.Hours < 6 && !startText.AsSpan().ContainsAny(':', 'm'))
            return null;
        // In 2:00-5:00 PM, the start is in the afternoon too.
        if ((to - from).TotalHours > 12 && start.MayBeAfternoon && endText.Contains('p', StringComparison.Ordinal))
            from += TimeSpan.FromHours(12);
        return (from, to - from + TimeSpan.FromDays(to < from && from.Hours > 12 ? 1 : 0));
    }

    [GeneratedRegex(@"\s*(?:[-–—~～]|\bto\b|\bbis\b)\s*")]
    private static partial Regex Range();

    [GeneratedRegex(@"^[.,]\d")]
    private static partial Regex BareFraction();

    [GeneratedRegex($@"(?<=\d\s?)(?=\p{{L}})({Hours})(?!\p{{L}})")]
    private static partial Regex HourWord();

    [GeneratedRegex($@"(?<=\d\s?)({Minutes})(?!\p{{L}})")]
    private static partial Regex MinuteWord();
}
