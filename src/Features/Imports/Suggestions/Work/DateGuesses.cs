using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Layout;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Suggestions.Work;

/// <summary>Guesses what a table's dates don't specify: the order of day and month, and the year.</summary>
static partial class DateGuesses
{
    /// <summary>The year in which dates without a year are parsed, so that 29 February is valid.</summary>
    const int LeapYear = 2024;

    public static readonly DateOrder[] Orders = [DateOrder.DayFirst, DateOrder.MonthFirst, DateOrder.YearFirst];

    /// <summary>Chooses the order in which most dates exist, are in the past, and are closest together.</summary>
    public static void SetOrder(MappingDraft draft, ColumnProfile column)
    {
        var times = Read(column);
        // AM and PM are mostly written where the month comes first.
        var usual = draft.Table.Columns.Any(c =>
            c.HasTimes
            && c.Share(text => text.EndsWith("m", StringComparison.OrdinalIgnoreCase) && text.Contains(':')) > 0.5
        )
            ? DateOrder.MonthFirst
            : DateOrder.DayFirst;
        var order = Orders.MinBy(order =>
        {
            var days = DaysOf(times, order, column).FindAll(day => day <= draft.Today.DayNumber + 1);
            return (-days.Count, days.Zip(days.Skip(1), (a, b) => Math.Abs(b - a)).Sum(), order != usual);
        });
        var example = times.FirstOrDefault(
            time => time.Parsed.Date(DateOrder.DayFirst) != time.Parsed.Date(DateOrder.MonthFirst),
            times.FirstOrDefault()
        );
        var name = order switch
        {
            DateOrder.DayFirst => "dmy",
            DateOrder.MonthFirst => "mdy",
            _ => "ymd",
        };
        var isDoubtful = column.Content != Content.DatesWithoutYear && example.Parsed?.Date(order) is not null;
        draft.Set(
            "date_order",
            name,
            isDoubtful
                ? $"The date {NearNames.Shown(example.Text)} is read as {example.Parsed!.Date(order):yyyy-MM-dd}. Set date_order to change this."
                : null
        );
    }

    /// <summary>
    /// Sets the parameter <c>month</c>. The year comes from a title or the file's name. Otherwise it is the latest year
    /// that puts all dates in the past.
    /// </summary>
    /// <param name="column">Null if the table has one column per day.</param>
    public static void SetMonth(MappingDraft draft, ColumnProfile? column)
    {
        string[] titles = [.. DayColumns.TitlesOf(draft.Table.Rows, draft.Mapping), draft.FileName ?? ""];
        var month = DayHeader.MonthOf(titles) ?? draft.Today.AddMonths(-1);
        var order = draft.Mapping.Order == DateOrder.None ? DateOrder.DayFirst : draft.Mapping.Order;
        if (column is not null && DaysOf(Read(column), order, column) is [_, ..] days)
        {
            var (first, last) = (DateOnly.FromDayNumber(days.Min()), DateOnly.FromDayNumber(days.Max()));
            var shift = Year().Match(string.Join(' ', titles)) is { Success: true } year
                ? int.Parse(year.Value, CultureInfo.InvariantCulture) - first.Year
                : draft.Today.Year - last.Year - (last.AddYears(draft.Today.Year - last.Year) > draft.Today ? 1 : 0);
            month = DateOnly.FromDayNumber((days.Min() + days.Max()) / 2).AddYears(shift);
        }
        var text = FormattableString.Invariant($"{month:yyyy-MM}");
        draft.Set(
            "month",
            text,
            $"The dates are incomplete, so they are read as days in or around {text}. Set month to change this."
        );
    }

    static List<(string Text, ParsedTime Parsed)> Read(ColumnProfile column) =>
        [
            .. from text in column.Values.Distinct()
            let time = DayHeader.Parse(text, 0) is { LacksYear: true } day
                ? day.InYear(LeapYear)
                : ColumnProfile.ParseTime(text)
            where time is { HasDate: true }
            select (text, time),
        ];

    /// <summary>
    /// Converts the dates to day numbers. A date without a year gets the year that puts it closest to the previous
    /// date.
    /// </summary>
    static List<int> DaysOf(List<(string Text, ParsedTime Parsed)> times, DateOrder order, ColumnProfile column)
    {
        List<int> days = [];
        foreach (var date in times.Select(time => time.Parsed.Date(order)).OfType<DateOnly>())
            days.Add(
                column.Content == Content.DatesWithoutYear && days is [.., var before]
                    ? new[] { -1, 0, 1 }
                        .Select(years => date.AddYears(years).DayNumber)
                        .MinBy(day => Math.Abs(day - before))
                    : date.DayNumber
            );
        return days;
    }

    [GeneratedRegex("(?<![0-9])20[0-9]{2}(?![0-9])")]
    private static partial Regex Year();
}
