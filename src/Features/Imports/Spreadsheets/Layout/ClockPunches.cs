using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Suggestions.Profiles;
using Pipeline.Features.Imports.Suggestions.Work;

namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>Recognizes the log of a time clock, whose rows would otherwise count as annotations.</summary>
static partial class ClockPunches
{
    /// <returns>The error for every row, or null if the rows aren't punches.</returns>
    public static RowError? Check(TableProfile table, TableColumns columns, TableMapping mapping)
    {
        TableField[] ofWork = [TableField.Duration, TableField.Start, TableField.Count, TableField.TaskId];
        if (ofWork.Any(columns.Has) || mapping.DefaultOf(TableField.Count) is not (null or "0"))
            return null;
        // If the table has a column such as label or class, values such as "in" and "out" describe the objects.
        if (columns.NormalizedName(TableField.AnnotationType) is not ("" or "type" or "category"))
            return null;
        var date = table.At(columns.IndexOf(TableField.Timestamp));
        // Don't judge by the pattern of times if the table has projects, object ids or named types. A time clock has
        // none of these, and uses numbers for its types of punches.
        var listsObjects =
            columns.Has(TableField.ProjectId)
            || ColumnGuesses.MentionsObject(columns.NormalizedName(TableField.Id))
            || table.At(columns.IndexOf(TableField.AnnotationType)) is { Content: not Content.Numbers };
        var clock = listsObjects ? null : table.At(columns.IndexOf(TableField.TimeOfDay)) ?? date;
        return Find(table, table.At(columns.IndexOf(TableField.UserId)), date, clock) is { } column
            ? new(
                "clock_punches",
                $"The column {column.Shown} shows that the rows are punches of a time clock. Send one row "
                    + "per shift, with the columns Clock in and Clock out. If each row is an annotation, add the "
                    + "parameter default_count=1."
            )
            : null;
    }

    /// <returns>The column that shows that the rows are punches, or null.</returns>
    public static ColumnProfile? Find(
        TableProfile table,
        ColumnProfile? person,
        ColumnProfile? date,
        ColumnProfile? clock
    ) =>
        table.Columns.FirstOrDefault(c =>
            PunchColumn().IsMatch(Normalize(c.Name))
            || c.Cells.Take(ColumnProfile.ParsedMax).Count(text => Punch().IsMatch(Normalize(text))) * 2
                > Math.Min(table.RowCount, ColumnProfile.ParsedMax)
        ) ?? (date is not null && clock is not null && SpanDays(table.Keys(person), date, clock) ? clock : null);

    /// <summary>
    /// Whether most of a person's days have a few rows that are hours apart, as punches do. Annotations follow each
    /// other closely.
    /// </summary>
    static bool SpanDays(string[] people, ColumnProfile date, ColumnProfile clock)
    {
        var rows = (
            from row in WorkTimes.HoursOfDay(clock).Index()
            where row.Item > 0
            let time = ColumnProfile.ParseTime(date.Cells[row.Index])
            select (
                Person: people[row.Index],
                Day: time?.Date(DateOrder.DayFirst) ?? time?.Date(DateOrder.MonthFirst),
                Hours: row.Item
            )
        ).ToList();
        // Require rows that are sorted by day. Otherwise the sample has only a few of each day's annotations, which
        // would look like punches.
        var isSorted = rows.Zip(rows.Skip(1)).Count(pair => pair.First.Day == pair.Second.Day) * 5 >= rows.Count * 2;
        var days = rows.GroupBy(row => (row.Person, row.Day), row => row.Hours).ToList();
        var shifts = days.Count(day => day.Count() <= 8 && day.Max() - day.Min() >= 3);
        return isSorted && shifts >= 2 && shifts >= days.Count * 0.6;
    }

    static string Normalize(string text) => ColumnNames.Normalize(ChineseText.Simplify(text));

    [GeneratedRegex(
        "^(((clock|check|punch|sign|log|time|break|lunch|overtime|c)(g?ed)? ?)?(in|out)|[上下]班(打卡|签到|签退)?|签[到退]|kommen|gehen)$"
    )]
    private static partial Regex Punch();

    [GeneratedRegex(@"\bpunch\b|^in out\b|^check ?type$|打卡")]
    private static partial Regex PunchColumn();
}
