using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>Which of a row's cells are filled in.</summary>
/// <param name="HasAmount">Whether it has a duration, a count or a start.</param>
/// <param name="HasDetails">Whether it has a start, or any text besides its person, date and amounts.</param>
readonly record struct RowShape(bool HasPerson, bool HasDate, bool HasAmount, bool HasDetails)
{
    public bool LacksPersonAndDate => !HasPerson && !HasDate;

    public static RowShape Of(TableRow row, TableColumns columns)
    {
        bool Has(TableField field) => columns.Cell(field, row.Cells).Length > 0;
        bool IsDetail(int index) =>
            !columns
                .FieldsAt(index)
                .Any(f => f.IsTime() || f is TableField.UserId or TableField.Duration or TableField.Count);
        return new(
            Has(TableField.UserId),
            Has(columns.DateField) || ParsedTime.Parse(columns.Cell(TableField.Start, row.Cells)) is { HasDate: true },
            Has(TableField.Duration) || Has(TableField.Count) || Has(TableField.Start),
            Has(TableField.Start) || row.Cells.Index().Any(c => c.Item.Any(char.IsLetter) && IsDetail(c.Index))
        );
    }
}
