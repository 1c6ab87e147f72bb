using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>
/// Rewrites shorthand in a form that the parsers read: ditto marks, symbols such as <c>/</c> that mean "none", and
/// short forms of dates, times and durations.
/// </summary>
sealed class Shorthand(TableColumns columns, TableMapping mapping)
{
    readonly int?[] _chosenClocks =
    [
        .. TableFields.All.Where(f => f.IsClock() && mapping.ColumnOf(f) is not null).Select(columns.IndexOf),
    ];

    /// <param name="above">The previous row, after it was completed.</param>
    public TableRow Expand(TableRow row, TableRow? above)
    {
        string[]? cells = null;
        for (var i = 0; i < row.Cells.Count; i++)
            if (Expand(row.Cells[i], i, above) is { } text)
                (cells ??= [.. row.Cells])[i] = text;
        return row with { Cells = cells ?? row.Cells };
    }

    /// <returns>Null unless the text names its month but not its year, as in <c>16 Nov</c>.</returns>
    public static DayHeader? WithoutYear(string text) =>
        text.Any(char.IsLetter) && DayHeader.Parse(text, 0) is { NamesMonth: true } day ? day : null;

    public static bool IsDitto(string text) => text is "同上" or "〃" or "ditto" or "Ditto";

    /// <returns>Null if the cell stays as it is.</returns>
    string? Expand(string text, int index, TableRow? above) =>
        text switch
        {
            _ when IsDitto(text) && !columns.FieldsAt(index).Contains(TableField.AnnotationType) => above?.At(index),
            "/"
            or "／"
            or "\\"
            or "－"
            or "--"
            or "——"
            or "×"
            or "无"
            or "無" when columns.FieldsAt(index).Any(IsAmount) => "",
            _ when index == columns.IndexOf(columns.DateField) => mapping.Month is { } month ? AddYear(text, month)
            : mapping.Order == DateOrder.None ? null
            : CompactTimes.ToDate(text),
            _ when Array.Exists(_chosenClocks, clock => clock == index) => CompactTimes.ToClock(text),
            _ when AcceptsInformalDurations(TableField.Duration, index)
                    || AcceptsInformalDurations(TableField.Break, index) => InformalDurations.ToStandard(text),
            _ => null,
        };

    /// <summary>A date such as <c>3/4</c> also needs the parameter <c>date_order</c>.</summary>
    string? AddYear(string text, DateOnly month) =>
        WithoutYear(text) is { } named ? named.DateText(month, named)
        : mapping.Order != DateOrder.None && DayHeader.Parse(text, 0) is { LacksYear: true } day
            ? day.DateText(month, day, mapping.Order == DateOrder.DayFirst ? DateOrder.DayFirst : DateOrder.MonthFirst)
        : null;

    /// <summary>
    /// Whether informal durations such as <c>2 Std.</c> are converted in this column. They aren't if the column was
    /// only guessed, so a guessed column that has nothing else isn't used. Row keys depend on this rule.
    /// </summary>
    bool AcceptsInformalDurations(TableField field, int index) =>
        index == columns.IndexOf(field) && !columns.IsGuessed(field);

    static bool IsAmount(TableField field) =>
        field.IsClock() || field is TableField.Duration or TableField.Count or TableField.Break;
}
