using System.Text.RegularExpressions;

namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>The order of the parts of a date.</summary>
[Flags]
enum DateOrder
{
    None = 0,
    DayFirst = 1,
    MonthFirst = 2,
    YearFirst = 4,
    Any = DayFirst | MonthFirst | YearFirst,
}

/// <summary>
/// A date, a time of day or both, as people and spreadsheets write them. The whole column determines which part of
/// <c>01/12/2026</c> is the day.
/// </summary>
sealed partial record ParsedTime
{
    /// <summary>
    /// The earliest two-digit year that is plausible for annotation work. For example, <c>26-12-01</c> can't be in
    /// 2001, so its year comes first.
    /// </summary>
    const int ShortYearMin = 15;

    const int CharactersMax = 100;

    /// <summary>1 January 2000 and 2100 as spreadsheet serial dates, which count days from the end of 1899.</summary>
    const double SerialMin = 36_526,
        SerialMax = 73_051;

    static readonly DateTime SerialStart = new(1899, 12, 30);

    (string First, string Second, string Third) _parts;
    DateOnly? _date;

    /// <summary>The orders in which the date is valid. Any if the order is evident or there is no date.</summary>
    public DateOrder Orders { get; private set; } = DateOrder.Any;

    /// <summary>Whether the date is written with dots. Every country that does so puts the day first.</summary>
    public bool HasDots { get; private set; }

    public bool HasDate => _date is not null || _parts.First is not null;

    /// <summary>Null if there is only a date.</summary>
    public TimeSpan? TimeOfDay { get; private set; }

    /// <summary>Null for a local time.</summary>
    public TimeSpan? Offset { get; private set; }

    /// <summary>What follows the minus in <c>09:00-13:00</c>: either an offset or the end of a range.</summary>
    public TimeSpan? AfterMinus { get; private set; }

    /// <summary>An abbreviation such as <c>PST</c>, which <see cref="ZoneAbbreviations"/> resolves.</summary>
    public string? ZoneName { get; private set; }

    /// <summary>Whether it is a morning hour without AM, which may mean the afternoon.</summary>
    public bool MayBeAfternoon { get; private set; }

    public ParsedTime AsMorning() => this with { MayBeAfternoon = false };

    /// <summary>Null if there is no date, or if it isn't valid in this order.</summary>
    public DateOnly? Date(DateOrder order) =>
        _date
        ?? (
            _parts.First is null ? null
            : order == DateOrder.MonthFirst ? DateOf(_parts.Third, _parts.First, _parts.Second)
            : order == DateOrder.YearFirst ? DateOf(_parts.First, _parts.Second, _parts.Third)
            : DateOf(_parts.Third, _parts.Second, _parts.First)
        );

    /// <summary>
    /// Caches the last result, because the same cell is parsed several times in a row.
    /// </summary>
    [ThreadStatic]
    static (string? Text, ParsedTime? Time) _last;

    public static ParsedTime? Parse(string text) =>
        text.Length == 0 ? null : (_last.Text == text ? _last : _last = (text, Read(text))).Time;

    static ParsedTime? Read(string text)
    {
        text = CellText.Ascii(text).Trim();
        if (text.Length is 0 or > CharactersMax)
            return null;
        var time = new ParsedTime();
        if (time.ReadNumber(text))
            return time;
        var standard = YearLast().Replace(text, "${day} ${year} ${time}");
        standard = ShortOffset().Replace(standard.Replace(" at ", " ", StringComparison.Ordinal), "0$0");
        if (TrailingName().Match(standard) is { Success: true } zone && ZoneAbbreviations.IsKnown(zone.Groups[1].Value))
            (time.ZoneName, standard) = (zone.Groups[1].Value, standard[..zone.Index]);
        var rest = time.ReadDate(standard);
        return rest is not null && time.ReadTimeOfDay(rest) ? time : null;
    }

    /// <summary>Reads a spreadsheet serial date or a Unix time.</summary>
    bool ReadNumber(string text)
    {
        if (Serial().IsMatch(text))
        {
            var days = double.Parse(text.Replace(',', '.'), CultureInfo.InvariantCulture);
            if (days is >= 1 and (< SerialMin or >= SerialMax))
                return false;
            var at = SerialStart.AddSeconds(Math.Round(days * 86_400));
            _date = days < 1 ? null : DateOnly.FromDateTime(at);
            TimeOfDay = days % 1 == 0 ? null : at.TimeOfDay;
            return true;
        }
        if (!Unix().IsMatch(text) || !TimeForms.TryParse(Encoding.ASCII.GetBytes(text), out var us))
            return false;
        var utc = UnixTime.FromUs(us);
        (_date, TimeOfDay, Offset) = (DateOnly.FromDateTime(utc), utc.TimeOfDay, TimeSpan.Zero);
        return true;
    }

    /// <returns>
    /// The text after the date, all of the text if there is no date, or null if the date doesn't exist.
    /// </returns>
    string? ReadDate(string text)
    {
        // Skip a leading weekday, unless the word is the month of a date. Some weekdays start like a month: mardi,
        // martes, maandag.
        if (Weekday().Match(text) is { Success: true } weekday && !Named().IsMatch(text))
            text = text[weekday.Length..];
        var match = YearFirst().Match(text) is { Success: true } iso ? iso : Named().Match(text);
        if (match.Success)
        {
            var month = match.Groups["m"].Value;
            _date = DateOf(
                match.Groups["y"].Value,
                char.IsAsciiDigit(month[0]) ? month : $"{MonthNames.Find(month)}",
                match.Groups["d"].Value
            );
            return _date is null ? null : text[match.Length..];
        }
        match = Parts().Match(text);
        if (!match.Success)
            return text;
        _parts = (match.Groups["a"].Value, match.Groups["b"].Value, match.Groups["c"].Value);
        HasDots = match.Groups["s"].Value == ".";
        Orders = new[] { DateOrder.DayFirst, DateOrder.MonthFirst, DateOrder.YearFirst }
            .Where(o => Date(o) is not null)
            .Aggregate(DateOrder.None, (all, o) => all | o);
        return Orders == DateOrder.None ? null : text[match.Length..];
    }

    bool ReadTimeOfDay(string text)
    {
        if (text.Trim(' ', ',').Length == 0)
            return HasDate;
        var match = TimeOfDayPattern().Match(text);
        if (!match.Success || (!HasDate && !text.Contains(':', StringComparison.Ordinal)))
            return false;
        int Number(string name) =>
            match.Groups[name].Success ? int.Parse(match.Groups[name].Value, CultureInfo.InvariantCulture) : 0;
        var hour = Number("h");
        if (match.Groups["half"].Success)
        {
            if (hour is 0 or > 12)
                return false;
            hour = (hour % 12) + (match.Groups["half"].Value is "p" or "P" ? 12 : 0);
        }
        var isEndOfDay = hour == 24 && Number("m") + Number("s") == 0;
        MayBeAfternoon = hour is >= 1 and <= 11 && !match.Groups["half"].Success;
        if ((hour > 23 && !isEndOfDay) || Number("m") > 59 || Number("s") > 59)
            return false;
        TimeOfDay =
            new TimeSpan(hour, Number("m"), Number("s"))
            + TimeSpan.FromSeconds(double.Parse($"0.{match.Groups["f"].Value}0", CultureInfo.InvariantCulture));
        if (match.Groups["oh"].Success)
            Offset = new TimeSpan(Number("oh"), Number("om"), 0) * (match.Groups["sign"].Value == "-" ? -1 : 1);
        else if (match.Groups["utc"].Success)
            Offset = TimeSpan.Zero;
        if (match.Groups["sign"].Value == "-" && !match.Groups["utc"].Success)
            AfterMinus = -Offset;
        return Offset is not { } offset || offset.Duration() <= TimeSpan.FromHours(14);
    }

    static DateOnly? DateOf(string year, string month, string day)
    {
        if (year.Length is not (2 or 4) || day.Length > 2)
            return null;
        int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
        var (y, m, d) = (Number(year), Number(month), Number(day));
        if (year.Length == 2)
            y = y < ShortYearMin ? 0 : 2000 + y;
        return y is >= 2000 and <= 2100 && m is >= 1 and <= 12 && d >= 1 && d <= DateTime.DaysInMonth(y, m)
            ? new DateOnly(y, m, d)
            : null;
    }

    [GeneratedRegex(@"^(?:\d{5}(?:[.,]\d+)?|0[.,]\d+)$")]
    private static partial Regex Serial();

    /// <summary>Java, Unix <c>date</c> and MTurk write <c>Tue Dec 01 10:00:57 PST 2026</c>.</summary>
    [GeneratedRegex(@"^(?<day>\p{L}[\p{L}\s]+\s\d{1,2})\s+(?<time>\d{1,2}:\d\d.*)\s(?<year>\d{4})$")]
    private static partial Regex YearLast();

    /// <summary>Google Forms writes <c>GMT+1</c>.</summary>
    [GeneratedRegex(@"(?<=(GMT|UTC)[+-])\d(:\d\d)?$")]
    private static partial Regex ShortOffset();

    [GeneratedRegex(@"\s+([A-Z]{3,4})$")]
    private static partial Regex TrailingName();

    [GeneratedRegex(@"^\d{9,19}(?:\.\d+)?$")]
    private static partial Regex Unix();

    [GeneratedRegex(@"^\p{L}{2,}(?:-\p{L}+)?[.,]*\s+")]
    private static partial Regex Weekday();

    [GeneratedRegex(
        @"^(?:(?<y>\d{4})(?:[-/.年]\s?)(?<m>\d{1,2})(?:[-/.月]\s?)(?<d>\d{1,2})[日.]?|(?<y>\d{4})(?<m>\d\d)(?<d>\d\d))(?!\d)"
    )]
    private static partial Regex YearFirst();

    [GeneratedRegex(@"^(?<a>\d{1,2})(?<s>[-/.])\s?(?<b>\d{1,2})\k<s>\s?(?<c>\d{4}|\d{1,2})(?!\d)")]
    private static partial Regex Parts();

    [GeneratedRegex(
        @"^(?:(?<d>\d{1,2})(?:st|nd|rd|th|\.)?[-\s/]*(?:de\s)?(?<m>\p{L}{3,})\.?,?[-\s/]*(?:de\s)?(?<y>\d{4}|\d\d)|(?<m>\p{L}{3,})\.?[-\s]+(?<d>\d{1,2})(?:st|nd|rd|th)?,?\s+(?<y>\d{4}))(?!\d)"
    )]
    private static partial Regex Named();

    /// <summary>A zone name in brackets only repeats the offset, so it is ignored.</summary>
    [GeneratedRegex(
        @"^[\sT,]*(?<h>\d{1,2})[:.](?<m>\d\d)(?:[:.](?<s>\d\d)(?:[.,](?<f>\d{1,9}))?)?(?:\s?(?<half>[aApP])\.?\s?[mM]\.?)?\s?(?<utc>Z|z|UTC|GMT)?(?:(?<sign>[+-])(?<oh>\d\d):?(?<om>\d\d)?)?\s?(?:\(.*\)|\[.*\])?$"
    )]
    private static partial Regex TimeOfDayPattern();
}
