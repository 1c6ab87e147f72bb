using System.Text.RegularExpressions;

namespace Pipeline.Features.Imports.Spreadsheets.Cells;

readonly record struct DurationUnit(string Name, double Milliseconds)
{
    public static readonly DurationUnit Hours = new("h", 3_600_000),
        Minutes = new("min", 60_000),
        Seconds = new("s", 1000),
        OfMilliseconds = new("ms", 1);

    /// <summary>From the largest to the smallest.</summary>
    public static readonly DurationUnit[] All = [Hours, Minutes, Seconds, OfMilliseconds];

    public const string Choices = "ms, s, min or h";

    /// <returns>Null if the word isn't a unit.</returns>
    public static DurationUnit? Find(string word) =>
        word.ToLowerInvariant() switch
        {
            "h" or "hr" or "hrs" or "hour" or "hours" => Hours,
            "m" or "min" or "mins" or "minute" or "minutes" => Minutes,
            "s" or "sec" or "secs" or "second" or "seconds" => Seconds,
            "ms" or "msec" or "msecs" or "millisecond" or "milliseconds" => OfMilliseconds,
            _ => null,
        };
}

/// <summary>
/// A duration as people write it: <c>90</c>, <c>90 min</c>, <c>1:30</c>, <c>1:30:00</c>, <c>1h 30m</c>, <c>PT1H30M</c>.
/// </summary>
sealed partial record ParsedDuration
{
    /// <summary>One year. A larger value isn't a duration.</summary>
    const double LongestMilliseconds = 366 * 24 * 3_600_000.0;

    /// <summary>Hours in this range are more likely a time of day than a duration.</summary>
    const int ClockHourMin = 6,
        ClockHourMax = 23;

    readonly List<(ParsedNumber Number, DurationUnit? Unit)> _parts = [];

    /// <summary>
    /// Whether it has the form <c>1:30</c>, which is either hours and minutes, or minutes and seconds.
    /// </summary>
    bool _isClock;

    public IEnumerable<ParsedNumber> Numbers => _parts.Select(p => p.Number);

    /// <summary>Whether it depends on the column's unit.</summary>
    public bool NeedsUnit => _parts[0].Unit is null;

    /// <summary>Whether it could also be a time of day, such as <c>09:12:40</c>.</summary>
    public bool MayBeTimeOfDay { get; private set; }

    /// <summary>Whether it is a number and nothing else.</summary>
    public bool IsNumber => NeedsUnit && !_isClock;

    /// <summary>The duration, rounded to whole milliseconds.</summary>
    /// <param name="unit">The column's unit. It applies to a bare number, and to the first part of <c>1:30</c>.</param>
    /// <returns>Null if the duration isn't valid in this unit.</returns>
    public double? Milliseconds(DurationUnit? unit, DecimalSign sign)
    {
        if (NeedsUnit && (unit is null || (_isClock && unit != DurationUnit.Hours && unit != DurationUnit.Minutes)))
            return null;
        var milliseconds = Math.Round(
            _parts
                .Index()
                .Sum(p =>
                    p.Item.Number.Value(sign)
                    * (p.Item.Unit ?? unit!.Value).Milliseconds
                    / (p.Index == 1 && _isClock ? 60 : 1)
                )
        );
        return milliseconds <= LongestMilliseconds ? milliseconds : null;
    }

    public double? Hours(DurationUnit unit, DecimalSign sign) =>
        Milliseconds(unit, sign) / TimeSpan.MillisecondsPerHour;

    /// <summary>
    /// Caches the last result, because the same cell is parsed several times in a row.
    /// </summary>
    [ThreadStatic]
    static (string? Text, ParsedDuration? Duration) _last;

    public static ParsedDuration? Parse(string text) =>
        text.Length == 0 ? null : (_last.Text == text ? _last : _last = (text, Read(text))).Duration;

    static ParsedDuration? Read(string text)
    {
        var duration = new ParsedDuration();
        text = CellText.Ascii(text);
        if (ChineseText.HasHan(text))
            text = ChineseText.Duration(text);
        if (ParsedNumber.TryParse(text, out var number))
            duration._parts.Add((number, null));
        else if (Clock().Match(text) is { Success: true } clock)
        {
            duration._isClock = !clock.Groups["s"].Success && !clock.Groups["hour"].Success;
            duration.MayBeTimeOfDay =
                int.Parse(clock.Groups["h"].Value, CultureInfo.InvariantCulture) is >= ClockHourMin and <= ClockHourMax;
            duration.Add(clock.Groups["h"].Value, duration._isClock ? null : DurationUnit.Hours);
            duration.Add(clock.Groups["m"].Value, duration._isClock ? null : DurationUnit.Minutes);
            if (clock.Groups["s"].Success)
                duration.Add(clock.Groups["s"].Value, DurationUnit.Seconds);
        }
        else if (WithDays().Match(text) is { Success: true } iso)
        {
            foreach (var (name, seconds) in ((string, int)[])[("d", 86_400), ("h", 3600), ("m", 60), ("s", 1)])
                if (iso.Groups[name] is { Success: true } part)
                {
                    var value = double.Parse(part.Value.Replace(',', '.'), CultureInfo.InvariantCulture) * seconds;
                    duration._parts.Add((new ParsedNumber(value, value), DurationUnit.Seconds));
                }
        }
        else if (WithUnits().Match(text) is { Success: true } units)
            foreach (var (i, unit) in units.Groups["u"].Captures.Index())
                if (
                    DurationUnit.Find(unit.Value) is not { } known
                    || !duration.Add(units.Groups["n"].Captures[i].Value, known)
                )
                    return null;
        return duration._parts.Count == 0 || duration.Numbers.Any(n => n.Value(DecimalSign.Unknown) < 0)
            ? null
            : duration;
    }

    bool Add(string text, DurationUnit? unit)
    {
        var isNumber = ParsedNumber.TryParse(text, out var number);
        _parts.Add((number, unit));
        return isNumber;
    }

    [GeneratedRegex(@"^(?<h>\d{1,4})(?::|(?<hour>\s?[hH]\s?))(?<m>[0-5]\d)(?::(?<s>[0-5]\d(?:[.,]\d+)?))?$")]
    private static partial Regex Clock();

    /// <summary>ISO 8601 without months and years, or <c>0 days 01:30:00</c> as pandas writes it.</summary>
    [GeneratedRegex(
        @"^(?:P(?:(?<d>[0-9]{1,9})D)?(?:T(?:(?<h>[0-9]{1,9}(?:[.,][0-9]+)?)H)?"
            + "(?:(?<m>[0-9]{1,9}(?:[.,][0-9]+)?)M)?(?:(?<s>[0-9]{1,9}(?:[.,][0-9]+)?)S)?)?"
            + @"|(?<d>[0-9]{1,3}) days?,? (?<h>[0-9]{1,2}):(?<m>[0-5][0-9]):(?<s>[0-5][0-9](?:\.[0-9]+)?))$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex WithDays();

    [GeneratedRegex(@"^(?:(?<n>\d[\d.,]*)\s*(?<u>[A-Za-z]+)\.?[\s,]*)+$")]
    private static partial Regex WithUnits();
}
