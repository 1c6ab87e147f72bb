using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>Fills in a person, date or project that is written only in the first of several rows.</summary>
/// <remarks>
/// A row without a person and a date is never filled if it follows a total or an empty row. A date isn't carried past
/// an empty row that follows that day's work. If undated rows occur only at the end of a table, they may be a footer,
/// so they are filled only if they have a start time or the request has the parameter <c>fill_down</c>.
/// </remarks>
sealed class FillDown(TableColumns columns, TableMapping mapping, RowNotes notes)
{
    public static readonly TableField[] Fields =
    [
        TableField.UserId,
        TableField.Timestamp,
        TableField.StartDate,
        TableField.ProjectId,
    ];

    readonly Column[] _columns =
    [
        .. new[] { TableField.UserId, columns.DateField, TableField.ProjectId }
            .Where(f => columns.Has(f) && (mapping.FillDown?.Contains(f) ?? mapping.DefaultOf(f) is null))
            .Select(f => new Column(f)),
    ];

    int _previousRow,
        _datedRows;

    sealed record Column(TableField Field)
    {
        public string Above { get; set; } = "";

        /// <summary>The last row that was counted.</summary>
        public int Row { get; set; }

        public int Values { get; set; }

        /// <summary>Values that equal the one above them.</summary>
        public int Repeats { get; set; }

        /// <summary>
        /// The number of empty cells. One counts twice if its row has details, but no person and no date.
        /// </summary>
        public int Gaps { get; set; }

        /// <summary>
        /// False while all gaps are at the end of the table, where they may be a footer or a summary.
        /// </summary>
        public bool HasGapInWork { get; set; }
    }

    /// <summary>
    /// Returns the fields whose empty cells are too regular to be mistakes. The project is never filled alone, because
    /// an empty cell may mean "no project". An end date is never filled, because an empty cell may mean that the work
    /// isn't finished.
    /// </summary>
    public IReadOnlyList<TableField> Detect()
    {
        List<TableField> fields =
        [
            .. _columns
                .Where(c => c.Gaps >= 2 && c.Gaps > c.Repeats && c.Gaps * 4 >= c.Values)
                .Select(c => c.Field)
                .Where(f => f != TableField.Timestamp || !columns.DateIsEndDate),
        ];
        var mayBeFooter = _datedRows > 1 && !_columns.Any(c => c.HasGapInWork);
        return mayBeFooter || fields is [TableField.ProjectId] ? [] : fields;
    }

    /// <summary>Whether the row holds nothing but a value for the rows below it.</summary>
    public bool IsHeading(TableRow row) =>
        mapping.FillDown is { Count: > 0 } fields
        && row.Cells.Count(c => c.Length > 0) == fields.Count(f => columns.Cell(f, row.Cells).Length > 0);

    /// <summary>Keeps the last date from applying to what follows, such as a summary by person.</summary>
    public void EndDay() => Array.Find(_columns, c => c.Field.IsTime())?.Above = "";

    /// <summary>Call it in order for each row except totals.</summary>
    public TableRow Fill(TableRow row, RowShape shape)
    {
        // A row without a person and a date that follows a total or an empty row is a footer, such as the hourly rate.
        if (shape.LacksPersonAndDate && row.Number > _previousRow + 1)
            return row;
        _previousRow = row.Number;
        if (shape is { HasAmount: true, HasDate: true })
            _datedRows++;
        foreach (var column in _columns)
            if (columns.Cell(column.Field, row.Cells) is { Length: > 0 } text)
            {
                // With one column per day, a row of the file arrives several times.
                if (column.Row != row.Number)
                    (column.Values, column.Repeats) = (
                        column.Values + 1,
                        column.Repeats + (text == column.Above ? 1 : 0)
                    );
                (column.Above, column.Row) = (text, row.Number);
                column.HasGapInWork |= column.Gaps > 0 && shape.HasDate;
            }
            else if (shape.HasAmount && CanFill(column, shape))
            {
                if (column.Row != row.Number)
                    column.Gaps +=
                        shape.HasDetails && (shape.LacksPersonAndDate || mapping.DayCells is not null) ? 2 : 1;
                column.Row = row.Number;
                column.HasGapInWork |= shape.HasDate || columns.Cell(TableField.Start, row.Cells).Any(char.IsDigit);
                if (mapping.FillDown is not null)
                    row = Fill(row, column);
            }
        return row;
    }

    /// <summary>
    /// Whether the value above can be copied. A date with a time of day can't, because it belongs to one row only.
    /// </summary>
    static bool CanFill(Column column, RowShape shape) =>
        column.Above.Length > 0
        && !(column.Field.IsTime() && (shape.HasDate || ParsedTime.Parse(column.Above)?.TimeOfDay > TimeSpan.Zero));

    TableRow Fill(TableRow row, Column column)
    {
        notes.Add(
            row,
            "filled_down",
            $"Empty cells in the column {columns.NameOf(column.Field)} were read as the value above them. To turn this "
                + "off, add the parameter fill_down= (with no value)."
        );
        var index = columns.IndexOf(column.Field)!.Value;
        var width = Math.Max(row.Cells.Count, index + 1);
        return row with { Cells = [.. Enumerable.Range(0, width).Select(i => i == index ? column.Above : row.At(i))] };
    }
}
