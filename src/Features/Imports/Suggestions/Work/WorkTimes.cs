using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Suggestions.Work;

/// <summary>The columns that say when the work of a row was done.</summary>
sealed record WorkTimes
{
    /// <summary>
    /// The maximum number of time columns. Comparing them takes cubic time, and no readable table has more.
    /// </summary>
    const int ClocksMax = 12;

    const double ShiftHoursMax = 16,
        Most = 0.7;

    public ColumnProfile? Date { get; private init; }

    public ColumnProfile? Start { get; private init; }

    public ColumnProfile? End { get; private init; }

    public ColumnProfile? BreakStart { get; private init; }

    public ColumnProfile? BreakEnd { get; private init; }

    /// <summary>The columns with times of day, whether they are used or not.</summary>
    public IReadOnlyList<ColumnProfile> Clocks { get; private init; } = [];

    public bool HasSpan => Start is not null && End is not null;

    /// <summary>Whether there are more pairs of times than a start, an end and a break.</summary>
    public bool HasFurtherShifts { get; private init; }

    /// <summary>The hours from start to end in each of the first rows. Empty without both.</summary>
    public double?[] Span => HasSpan ? Between(Start!, End!) : [];

    /// <param name="named">
    /// The columns that the request specifies or that were detected by name. They are preferred if their content fits.
    /// </param>
    public static WorkTimes Find(TableProfile table, TableColumns named)
    {
        ColumnProfile? Named(TableField field) => table.At(named.IndexOf(field));
        var columns = table
            .Columns.Where(c => !c.Has(NameHint.Unrelated | NameHint.Derived) || named.FieldsAt(c.Index).Any())
            .ToList();
        var clocks = columns.Where(c => c.Content is Content.Clocks or Content.DatesAndTimes).Take(ClocksMax).ToList();
        clocks = clocks.FindAll(c => c.Content == Content.DatesAndTimes || !HoldsDurations(c, clocks));
        var (start, end) = (Named(TableField.Start), Named(TableField.TimeOfDay) ?? Named(TableField.Timestamp));
        var (breakStart, breakEnd) = (Named(TableField.BreakStart), Named(TableField.BreakEnd));
        var times =
            clocks.Contains(start!) && clocks.Contains(end!) && (clocks.Count != 4 || clocks.Contains(breakStart!))
                ? new WorkTimes
                {
                    Start = start,
                    End = end,
                    BreakStart = breakStart,
                    BreakEnd = breakEnd,
                }
                : FromContent(clocks);
        var date = columns
            .Where(c => c.HasDates && !(c.Content == Content.DatesAndTimes && times.HasSpan))
            .OrderByDescending(c =>
                c == Named(named.DateField) && !c.Has(NameHint.End) && named.Problem?.Parameter != "timestamp"
            )
            .ThenBy(c => c.Distinct == 1)
            .ThenBy(c => c.Has(NameHint.End | NameHint.Detail))
            .ThenBy(c => c.Content == Content.DatesAndTimes)
            .ThenByDescending(c => c.Has(NameHint.Date | NameHint.Start))
            .FirstOrDefault();
        return times with
        {
            Date = date,
            Clocks = clocks,
            HasFurtherShifts = clocks.Count >= 6 && clocks.Take(6).Chunk(2).All(pair => IsShift(pair[0], pair[1])),
        };
    }

    static WorkTimes FromContent(List<ColumnProfile> clocks)
    {
        // Four times are a morning and an afternoon, in any column order. They are read as one shift with a break.
        if (
            clocks.Count == 4
            && clocks.OrderBy(c => HoursOfDay(c).Median()).ToList() is [var a, var b, var c, var d]
            && IsShift(a, b)
            && IsShift(b, c)
            && IsShift(c, d)
            && Between(b, c).Median() * 2 < Between(a, d).Median()
        )
            return new()
            {
                Start = a,
                BreakStart = b,
                BreakEnd = c,
                End = d,
            };
        var pairs =
            from start in clocks
            from end in clocks
            let hints = (start.Has(NameHint.Start) ? 1 : 0) + (end.Has(NameHint.End) ? 1 : 0)
            where start != end && (hints > 0 || start.Index < end.Index) && IsShift(start, end)
            orderby start.Has(NameHint.Break) || end.Has(NameHint.Break), hints descending, start.Index > end.Index
            select new WorkTimes { Start = start, End = end };
        return pairs.FirstOrDefault() ?? new();
    }

    /// <summary>Whether values such as <c>7:30</c> are durations, and not times of day.</summary>
    static bool HoldsDurations(ColumnProfile column, List<ColumnProfile> clocks)
    {
        if (
            column.Has(NameHint.Start | NameHint.End)
            || column.Share(text => ParsedDuration.Parse(text) is not null) < 0.5
        )
            return false;
        var hours = HoursOfDay(column);
        // Names such as 时间, hora and heure can mean a duration or a time of day, so two such columns can be a start and
        // an end.
        var isNamed = column.Has(NameHint.Duration) && !(column.Has(NameHint.Time) && hours.Quantile(0.9) > 12);
        return isNamed
            || hours.Median() < 5
            || clocks.Any(start =>
                clocks.Any(end =>
                    start.Index < end.Index
                    && end != column
                    && start != column
                    && Samples.Share(Between(start, end), hours, (span, length) => span - length is > -0.02 and <= 1.5)
                        >= Most
                    && (column.Index > end.Index || column.Has(NameHint.Time))
                )
            );
    }

    static bool IsShift(ColumnProfile start, ColumnProfile end) =>
        Between(start, end) is var hours
        && hours.Median() > 0
        && Samples.Share(hours, hours, (span, _) => span is >= 0 and <= ShiftHoursMax) >= Most;

    /// <summary>
    /// The hours from start to end in each row. An end before the start is in the afternoon or on the next day, as in
    /// the import.
    /// </summary>
    static double?[] Between(ColumnProfile start, ColumnProfile end) =>
        [
            .. Times(start)
                .Zip(Times(end), (from, to) =>
                {
                    var hours = (to?.TimeOfDay - from?.TimeOfDay)?.TotalHours;
                    return from?.HasDate == true && to?.HasDate == true ? hours + (24 * DaysBetween(from, to))
                        : hours < 0 ? hours + (to!.MayBeAfternoon && hours > -12 ? 12 : 24)
                        : hours;
                }),
        ];

    /// <summary>
    /// The order of day and month isn't known yet, so this takes the one in which the dates are closest.
    /// </summary>
    static int? DaysBetween(ParsedTime from, ParsedTime to) =>
        DateGuesses
            .Orders.Select(order => to.Date(order)?.DayNumber - from.Date(order)?.DayNumber)
            .MinBy(days => Math.Abs(days ?? int.MaxValue));

    public static double?[] HoursOfDay(ColumnProfile column) =>
        [.. Times(column).Select(time => time?.TimeOfDay?.TotalHours)];

    static IEnumerable<ParsedTime?> Times(ColumnProfile column) =>
        column.Cells.Take(ColumnProfile.ParsedMax).Select(ColumnProfile.ParseTime);
}
