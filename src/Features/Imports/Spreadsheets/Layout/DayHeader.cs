using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>
/// The name of a column that stands for a day: a date, a date without a year, a day's number or a weekday.
/// </summary>
sealed partial record DayHeader(int Index, string Text)
{
    const string Weekdays =
        @"\b(mon?|tue?s?|wed?|wednes|thu?|thurs?|fri?|sat?|satur|sun?)(day)?\b\.?|(星期|周)?[一二三四五六]|(星期|周|^)[日天]";

    /// <summary>
    /// A date without a year must be within this many days of the table's month. Otherwise its year would be a guess.
    /// </summary>
    const int DistanceDaysMax = 150;

    /// <summary>The text without its weekday.</summary>
    string _day = "";

    public bool IsFullDate { get; private init; }

    public int? Number { get; private init; }

    public bool IsWeekday => _day.Length == 0;

    /// <summary>Whether it has a day and a month, but no year.</summary>
    public bool LacksYear => !IsFullDate && Number is null && !IsWeekday;

    /// <summary>
    /// Whether it has no year and its month is a word, as in <c>16 Nov</c>, so that day and month can't be confused.
    /// </summary>
    public bool NamesMonth => LacksYear && _day.Any(char.IsLetter);

    /// <returns>Null if the text doesn't name a day.</returns>
    public static DayHeader? Parse(string text, int index)
    {
        if (text.Length > 40 || !text.Any(char.IsLetterOrDigit))
            return null;
        var day = Weekday()
            .Replace(CellText.Ascii(ChineseText.Simplify(text)), "")
            .Trim(' ', ',', '(', ')', '\r', '\n');
        var header = new DayHeader(index, text) { _day = day };
        if (DayNumber().Match(day) is { Success: true } number)
            return header with { Number = int.Parse(number.Groups["n"].Value, CultureInfo.InvariantCulture) };
        if (ParseDate(day) is not null)
            return header with { IsFullDate = true };
        // Test with a leap year, so that 29 February is valid.
        return header.IsWeekday || header.InYear(2024) is not null ? header : null;
    }

    /// <summary>Finds a month in a title, such as <c>Hours for November 2026</c> or <c>2026年11月工时</c>.</summary>
    static IEnumerable<DateOnly> MonthsIn(string text) =>
        Month()
            .Matches(CellText.Ascii(text))
            .Select(m =>
                m.Groups["name"].Success
                    ? $"1 {m.Groups["name"]} {m.Groups["y"]}"
                    : $"{m.Groups["y"]}-{m.Groups["m"]}-1"
            )
            .Select(date => ParseDate(date)?.Date(DateOrder.YearFirst))
            .OfType<DateOnly>();

    /// <returns>Null unless the titles name exactly one month.</returns>
    public static DateOnly? MonthOf(IEnumerable<string> titles) =>
        titles.SelectMany(MonthsIn).Distinct().ToList() is [var month] ? month : null;

    public static ParsedTime? ParseDate(string text) =>
        ClockText.Parse(TableField.Timestamp, text, false) is { HasDate: true } time
        && !(time.TimeOfDay > TimeSpan.Zero)
            ? time
            : null;

    /// <param name="start">
    /// For a weekday, the first day of the week. Otherwise, the first day of the first column's month.
    /// </param>
    /// <param name="first">The first column. A lower day number belongs to the next month.</param>
    /// <param name="order">The order in a date such as <c>3/4</c>. By default, the nearer date is taken.</param>
    /// <returns>The text for a date cell. It is rejected later if the month has no such day.</returns>
    public string DateText(DateOnly start, DayHeader first, DateOrder order = DateOrder.Any)
    {
        if (IsFullDate)
            return _day;
        if (Number is { } number)
            return FormattableString.Invariant($"{start.AddMonths(number < first.Number ? 1 : 0):yyyy-MM}-{number:00}");
        int Distance(DateOnly date) => Math.Abs(date.DayNumber - start.AddDays(15).DayNumber);
        var dates = IsWeekday
            ? Enumerable.Range(0, 7).Select(start.AddDays).Where(IsOnWeekday)
            : Enumerable
                .Range(start.Year - 1, 3)
                .Select(InYear)
                .SelectMany(time =>
                    new[] { DateOrder.DayFirst, DateOrder.MonthFirst }
                        .Where(o => order.HasFlag(o))
                        .Select(o => time?.Date(o))
                )
                .OfType<DateOnly>()
                .Where(date => Distance(date) <= DistanceDaysMax)
                .OrderBy(Distance);
        return dates.Select(date => date.ToString("O", CultureInfo.InvariantCulture)).FirstOrDefault(Text);
    }

    bool IsOnWeekday(DateOnly date) =>
        Text.StartsWith($"{date.DayOfWeek}"[..2], StringComparison.OrdinalIgnoreCase)
        || Text.Replace('天', '日').Contains("日一二三四五六"[(int)date.DayOfWeek]);

    public ParsedTime? InYear(int year) =>
        ParseDate(
            _day.Contains('月') ? $"{year}年{_day}"
            : _day.Any(char.IsLetter) ? $"{_day} {year}"
            : $"{_day.TrimEnd('.').Replace('.', '/').Replace('-', '/')}/{year}"
        );

    [GeneratedRegex(Weekdays, RegexOptions.IgnoreCase)]
    private static partial Regex Weekday();

    [GeneratedRegex(@"^(day ?)?(?<n>0?[1-9]|[12][0-9]|3[01])(st|nd|rd|th|[.日号])?$", RegexOptions.IgnoreCase)]
    private static partial Regex DayNumber();

    [GeneratedRegex(
        @"(?<![0-9])(?<y>20[0-9]{2}) ?[-/.年] ?(?<m>[0-9]{1,2})(?![0-9])|\b(?<name>\p{L}{3,10})[-., ]{1,2}(?<y>20[0-9]{2})(?![-/.]?[0-9])"
            + "|(?<![0-9/.])(?<m>[0-9]{1,2})[/.](?<y>20[0-9]{2})"
    )]
    private static partial Regex Month();
}
