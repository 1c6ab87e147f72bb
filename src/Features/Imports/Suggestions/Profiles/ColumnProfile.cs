using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Layout;

namespace Pipeline.Features.Imports.Suggestions.Profiles;

/// <summary>What a cell holds, or most cells of a column.</summary>
enum Content
{
    Empty,

    /// <summary>Short text, such as a name, an id or a class.</summary>
    Words,
    Sentences,
    Numbers,
    Dates,
    DatesWithoutYear,
    DatesAndTimes,

    /// <summary>Such as <c>7:30</c>, which may also be a duration.</summary>
    Clocks,

    /// <summary>With a unit, or as a range of times.</summary>
    Durations,
}

/// <summary>Describes a column by its first cells and its name.</summary>
/// <param name="cells">One for each row, so that the columns of a table can be compared row by row.</param>
sealed partial class ColumnProfile(int index, string name, IReadOnlyList<string> cells)
{
    /// <summary>
    /// Only this many cells are parsed. Comparing cells as text is cheaper, so that uses all of them.
    /// </summary>
    public const int ParsedMax = 200;

    Content? _content;
    NameHint? _hints;
    int? _distinct;

    public int Index => index;

    public string Name => name;

    /// <summary>The name for a message.</summary>
    public string Shown => name.Length > 0 ? NearNames.Shown(name) : $"{index + 1}";

    public IReadOnlyList<string> Cells => cells;

    public IReadOnlyList<string> Values { get; } = [.. cells.Where(IsValue)];

    public int Distinct => _distinct ??= Values.Distinct().Count();

    public bool Repeats => Distinct < Values.Count;

    /// <summary>Whether it has few enough different values to be classes or ratings.</summary>
    public bool HasClasses =>
        Values.Count > 0
        && !HasTimes
        && Distinct <= Math.Max(12, Math.Sqrt(Values.Count) * 2)
        && (Content != Content.Sentences || Distinct * 2 <= Values.Count);

    public Content Content =>
        _content ??= Values
            .Take(ParsedMax)
            .CountBy(text => text)
            .AggregateBy(text => ContentOf(text.Key, Hints), 0, (count, text) => count + text.Value)
            .OrderByDescending(kind => kind.Value)
            .ThenByDescending(kind => kind.Key)
            .Select(kind => kind.Key)
            .FirstOrDefault();

    public bool HasDates => Content is Content.Dates or Content.DatesWithoutYear or Content.DatesAndTimes;

    /// <summary>Whether its dates or times are only digits, which the importer reads only on request.</summary>
    public bool HasCompactTimes =>
        Content is Content.Dates or Content.Clocks
        && Share(text => (CompactTimes.ToDate(text) ?? CompactTimes.ToClock(text)) is not null) > 0;

    public bool HasTimes => HasDates || Content is Content.Clocks or Content.Durations;

    NameHint Hints => _hints ??= NameHints.Of(name);

    /// <summary>Whether the name has any of the hints.</summary>
    public bool Has(NameHint hints) => (Hints & hints) != 0;

    /// <summary>The share of the first values that meet the condition, or 0 if there are none.</summary>
    public double Share(Func<string, bool> condition) =>
        Values.Take(ParsedMax).Select(text => condition(text) ? 1.0 : 0).DefaultIfEmpty().Average();

    /// <summary>The names of the first columns, for a message.</summary>
    public static string List(IReadOnlyList<ColumnProfile> columns) =>
        string.Join(", ", columns.Take(10).Select(c => c.Shown)) + (columns.Count > 10 ? ", …" : "");

    /// <summary>R and pandas write a missing value as <c>NA</c> or <c>&lt;NA&gt;</c>.</summary>
    public static bool IsValue(string cell) => cell is not ("" or "NA" or "<NA>");

    public static Content ContentOf(string text, NameHint hints)
    {
        bool Has(NameHint hint) => (hints & hint) != 0;
        if (text.Length == 0)
            return Content.Empty;
        var isClock = Has(NameHint.Start | NameHint.End) && !Has(NameHint.Duration);
        if (ParsedNumber.TryParse(text, out _))
            return ContentOfNumber(text, hints, isClock);
        var time = text.Any(char.IsDigit) ? ParseTime(text) : null;
        if (time is { HasDate: true })
            return ContentOfDate(time);
        if (!isClock && text.Any(char.IsDigit) && DayHeader.Parse(text, 0) is { LacksYear: true })
            return Content.DatesWithoutYear;
        // 9h30 is a duration, unless the column is a start or an end.
        var isDuration = ToDuration(text) is not null;
        return time is not null && (isClock || !isDuration || text.Contains(':')) ? Content.Clocks
            : isDuration ? Content.Durations
            : IsSentence(text) ? Content.Sentences
            : Content.Words;
    }

    /// <summary>
    /// Classifies a numeric cell. Ids and amounts can look like serial dates, Unix times and dotted times, so a number
    /// is a time only if the column's name suggests it. Hours below 4 are excluded, so that a yes/no column such as
    /// Finished, with 0 and 1, isn't read as times.
    /// </summary>
    static Content ContentOfNumber(string text, NameHint hints, bool isClock)
    {
        bool Has(NameHint hint) => (hints & hint) != 0;
        var mayBeDate =
            Has(NameHint.Date | NameHint.Start | NameHint.End)
            || (Has(NameHint.Time) && text.Length > 8)
            || (!Has(NameHint.Id) && CompactDate().IsMatch(text));
        return mayBeDate && ParsedTime.Parse(text) is { HasDate: true } time ? ContentOfDate(time)
            : Has(NameHint.Date) && CompactTimes.ToDate(text) is not null && ParseTime(text) is not null ? Content.Dates
            : isClock
            && (
                ClockText.IsDotted(text)
                || (CompactTimes.ToClock(text) is { } clock && ParsedTime.Parse(clock) is { TimeOfDay.Hours: >= 4 })
            )
                ? Content.Clocks
            : Has(NameHint.Date) && !Has(NameHint.Duration) && DayHeader.Parse(text, 0) is { LacksYear: true }
                ? Content.DatesWithoutYear
            : Content.Numbers;
    }

    static Content ContentOfDate(ParsedTime time) =>
        time.TimeOfDay > TimeSpan.Zero ? Content.DatesAndTimes : Content.Dates;

    /// <summary>Reads any form that a start or an end can have.</summary>
    public static ParsedTime? ParseTime(string text) =>
        ClockText.Parse(
            TableField.Start,
            CompactTimes.ToDate(text) ?? CompactTimes.ToClock(text) ?? text,
            hasDottedTimes: true
        );

    public static ParsedDuration? ToDuration(string text) =>
        ParsedDuration.Parse(InformalDurations.ToStandard(text) ?? text);

    /// <summary>
    /// Whether the text has at least twelve Chinese or Japanese characters, or at least four words that aren't a name
    /// such as Jan van der Berg.
    /// </summary>
    static bool IsSentence(string text)
    {
        var words = text.Split(' ', 8, StringSplitOptions.RemoveEmptyEntries);
        var isName =
            words.Length is > 0 and <= 6
            && char.IsUpper(words[0][0])
            && char.IsUpper(words[^1][0])
            && words.All(word => word.Length <= 3 || char.IsUpper(word[0]));
        return text.Count(c => c is >= '\u3040' and <= '\u9fff') >= 12
            || (words.Length >= 4 && !isName && !text.StartsWith('['));
    }

    /// <summary>Such as <c>20261116</c>.</summary>
    [GeneratedRegex("^20[0-9]{6}$")]
    private static partial Regex CompactDate();
}
