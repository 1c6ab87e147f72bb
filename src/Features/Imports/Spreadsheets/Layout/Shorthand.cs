namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>Spells out ditto marks, strokes that mean "none", and dates without a year.</summary>
sealed class Shorthand(TableColumns columns, TableMapping mapping)
{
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

    /// <returns>Null if the cell stays as it is.</returns>
    string? Expand(string text, int index, TableRow? above) =>
        text switch
        {
            "同上" or "〃" or "ditto" or "Ditto" when !columns.FieldsAt(index).Contains(TableField.AnnotationType) =>
                above?.At(index),
            "/"
            or "／"
            or "\\"
            or "－"
            or "--"
            or "——"
            or "×"
            or "无"
            or "無" when columns.FieldsAt(index).Any(IsAmount) => "",
            _ when mapping.Month is { } month
                    && index == columns.IndexOf(columns.DateField)
                    && WithoutYear(text) is { } day => day.DateText(month, day),
            _ => null,
        };

    static bool IsAmount(TableField field) =>
        field.IsClock() || field is TableField.Duration or TableField.Count or TableField.Break;
}
