using System.Text.RegularExpressions;

namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>
/// Parses times, including forms such as <c>9.00</c>, <c>9h30</c> and <c>9 am</c>, which are accepted only in a column
/// of times of day.
/// </summary>
static partial class ClockText
{
    public const string RangeAdvice =
        "A range of times can only be a duration, in a column without dates. If the minus starts a UTC offset, put a T "
        + "between the date and the time.";

    const int CharactersMax = 100;

    /// <param name="hasDottedTimes">
    /// Whether <c>0.30</c> means 0:30, instead of 0.3 days as in a spreadsheet's serial time.
    /// </param>
    /// <param name="offsets">The table's known offsets behind UTC. After a date, they never end a range.</param>
    /// <returns>Null if the text isn't a valid time for the field.</returns>
    public static ParsedTime? Parse(
        TableField field,
        string text,
        bool hasDottedTimes,
        IReadOnlySet<TimeSpan>? offsets = null
    ) =>
        Read(field, text, hasDottedTimes) is { } time
        && (
            !IsRange(text, time)
            || (time is { HasDate: true, AfterMinus: { } offset } && offsets?.Contains(offset) == true)
        )
            ? time
            : null;

    /// <summary>Finds a range such as <c>09:00-13:00</c>, which has the form of a time with a UTC offset.</summary>
    /// <returns>The range as such a time. Null for any other text.</returns>
    public static ParsedTime? MisreadRange(string text) =>
        text.Length <= CharactersMax
        && MinusAfterTime().IsMatch(CellText.Ascii(text))
        && Read(TableField.Start, text, hasDottedTimes: false) is { } time
        && IsRange(text, time)
            ? time
            : null;

    /// <summary>
    /// Programs write an offset with a T, with seconds, after a space or like <c>-0500</c>. Without those signs, a time
    /// with a date is a range if it could be a shift.
    /// </summary>
    static bool IsRange(string text, ParsedTime time)
    {
        if (time is not { TimeOfDay: { } start, AfterMinus: { } end })
            return false;
        text = CellText.Ascii(text);
        var (isIso, hasSeconds) = (IsoSeparator().IsMatch(text), Seconds().IsMatch(text));
        // No inhabited place is more than 11 hours behind UTC, but ISO 8601 timestamps also use -12:00.
        if (end.TotalHours > (isIso ? 12 : 11))
            return true;
        return time.HasDate
            ? !isIso && !hasSeconds && !OffsetForm().IsMatch(text) && ((end - start).TotalHours + 24) % 24 <= 12
            : !hasSeconds || end > start;
    }

    [GeneratedRegex(@"[:.点时].*-\d\d")]
    private static partial Regex MinusAfterTime();

    [GeneratedRegex(@" -|-(\d{4}|0\d)$")]
    private static partial Regex OffsetForm();

    [GeneratedRegex(@"\dT\d")]
    private static partial Regex IsoSeparator();

    [GeneratedRegex(@"\d[:.]\d\d[:.]\d\d([.,]\d+)?(\s?[aApP][mM])?\s?-")]
    private static partial Regex Seconds();

    static ParsedTime? Read(TableField field, string text, bool hasDottedTimes)
    {
        var time = ParsedTime.Parse(text);
        if (text.Length <= CharactersMax)
        {
            if (ChineseText.HasHan(text))
                time = ParsedTime.Parse(ChineseText.Time(text)) ?? time;
            if (field.IsClock())
                time = ParseNextDay(CellText.Ascii(text)) ?? time;
        }
        if (!field.IsClock() || (time is not null && !hasDottedTimes))
            return time;
        return Informal().Match(CellText.Ascii(text)) is { Success: true } match
            ? ParsedTime.Parse($"{match.Groups["h"]}:{match.Groups["m"].Value.PadLeft(2, '0')}{match.Groups["half"]}")
            : time;
    }

    /// <summary>
    /// The end of a night shift, such as <c>29:00</c> or <c>5:00 (+1)</c>. It is read as a spreadsheet displays it, as
    /// 5:00, so that the workbook and its CSV have the same row keys.
    /// </summary>
    static ParsedTime? ParseNextDay(string text)
    {
        var clock = PastMidnight()
            .Replace(NextDay().Replace(text, ""), hour =>
                $"{int.Parse(hour.Value, CultureInfo.InvariantCulture) % 24}"
            );
        return clock != text && ParsedTime.Parse(ChineseText.Time(clock)) is { HasDate: false } time
            ? time.AsMorning()
            : null;
    }

    [GeneratedRegex("^(?!24:00(:00)?$)(2[4-9]|3[0-9]|4[0-8])(?=:)")]
    private static partial Regex PastMidnight();

    /// <summary>
    /// Matches the markers for the next day. They include 1 January 1900, which is how spreadsheet programs display the
    /// date of a time between 24:00 and 48:00.
    /// </summary>
    [GeneratedRegex(
        @"^(1900[-/]0?1[-/]0?1|0?1[/.]0?1[/.]1900)[ T]|\(?(次日|翌日|隔天|第二天|next day)\)?|\(?\+1( ?d| day)?\)?$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex NextDay();

    /// <summary>Whether the text is a time such as <c>17.30</c>, which could also be a number.</summary>
    public static bool IsDotted(string text) => Dotted().IsMatch(text);

    /// <summary>Whether the text is a number of hours such as <c>9.5</c> or <c>17.75</c>.</summary>
    public static bool IsDecimal(string text) => DecimalHours().IsMatch(text);

    [GeneratedRegex(
        @"^(?<h>\d{1,2})(?:[.,](?<m>\d\d)(?<half>\s?[ap]\.?m\.?)?|\s?h\s?(?<m>\d\d)?|(?<half>\s?[ap]\.?m\.?))$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Informal();

    [GeneratedRegex(@"^(?:0?[1-9]|[12]\d)[.,][0-5]\d$")]
    private static partial Regex Dotted();

    [GeneratedRegex(@"^[1-9]\d?[.,](?:\d|[6-9]\d|\d{3,})$")]
    private static partial Regex DecimalHours();
}
