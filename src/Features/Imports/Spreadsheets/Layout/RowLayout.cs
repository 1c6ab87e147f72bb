using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>
/// Decides which rows describe work, and completes them from the rows above. It takes the rows in order.
/// </summary>
sealed partial class RowLayout
{
    static readonly TableField[] Amounts = [TableField.Duration, TableField.Count, TableField.Start];

    readonly IReadOnlyList<string> _names;
    readonly TableColumns _columns;
    readonly TableMapping _mapping;
    readonly TotalRows _totals;
    readonly Shorthand _shorthand;
    TableRow? _above;

    public RowLayout(IReadOnlyList<string> names, TableColumns columns, TableMapping mapping)
    {
        (_names, _columns, _mapping) = (names, columns, mapping);
        _totals = new(columns, mapping, Notes);
        _shorthand = new(columns, mapping);
        FillDown = new(columns, mapping, Notes);
    }

    public RowNotes Notes { get; } = new();

    public FillDown FillDown { get; }

    /// <returns>The completed row, and one of <see cref="IgnoredRows"/> if it isn't work.</returns>
    public (TableRow Row, string? Ignored) Read(TableRow row)
    {
        if (row.Error is not null)
            return (row, null);
        // An earlier reading is only used to find the rows that it stored, so the exact reason for ignoring a row
        // doesn't matter.
        if (!_mapping.IsCurrent)
            return (
                row,
                _columns.IsWork(row.Cells) ? WhyNoWork(row)
                : _columns.IsTotal(row.Cells) ? IgnoredRows.Totals
                : IgnoredRows.WithoutPersonAndTime
            );
        // Empty rows are skipped, so they show as a jump in the numbers.
        if (_above is { } above && row.Number > above.Number + 1 && HasNumbers(above))
            FillDown.EndDay();
        var read = Classify(_shorthand.Expand(row, _above));
        _above = read.Row;
        return read;
    }

    (TableRow Row, string? Ignored) Classify(TableRow row)
    {
        if (IsHeader(row) || IsRemark(row))
            return (row, IgnoredRows.Headings);
        var shape = RowShape.Of(row, _columns);
        if (_totals.IsTotal(row, shape))
            return (row, IgnoredRows.Totals);
        if (!HasTime(row) && TaskStates.IsToDo(Cell(TableField.Status, row)))
            return (row, IgnoredRows.NotStarted);
        row = FillDown.Fill(row, shape);
        if (FillDown.IsHeading(row) || (_mapping.DayCells is not null && !shape.HasDate))
            return (row, IgnoredRows.Headings);
        if (HasTime(row) || Cell(TableField.UserId, row).Length > 0)
            return (row, WhyNoWork(row) ?? CheckStatus(row));
        if (HasDigits(TableField.Duration, row) || HasDigits(TableField.Count, row))
            Notes.Add(
                row,
                "missing_date",
                "Rows with hours or objects were left out, because they have no date and no person. If they belong to "
                    + $"the row above, fill in the cells or add the parameter fill_down=user_id,{_columns.DateField.Parameter()}."
            );
        return (row, IgnoredRows.WithoutPersonAndTime);
    }

    string Cell(TableField field, TableRow row) => _columns.Cell(field, row.Cells);

    bool HasDigits(TableField field, TableRow row) => Cell(field, row).Any(char.IsDigit);

    bool HasNumbers(TableRow row) => Amounts.Any(field => HasDigits(field, row));

    /// <summary>A line such as <c>Approved by: Kim</c>, in a table whose rows of work have numbers.</summary>
    bool IsRemark(TableRow row) =>
        !HasDigits(_columns.DateField, row)
        && !HasNumbers(row)
        && Amounts.Any(_columns.Has)
        && Remark().IsMatch(row.Cells.FirstOrDefault(c => c.Length > 0, ""));

    bool HasTime(TableRow row) => Cell(TableField.Timestamp, row).Length + Cell(TableField.Start, row).Length > 0;

    string? WhyNoWork(TableRow row) =>
        HoursTypes.IsTimeOff(Cell(TableField.HoursType, row), _mapping.Reading)
        || (_mapping.IsCurrent && !HasNumbers(row) && Amounts.Any(f => HoursTypes.IsTimeOff(Cell(f, row))))
            ? IgnoredRows.TimeOff
            : null;

    /// <summary>Whether the row repeats the header. A second header row that splits a column gets a warning.</summary>
    bool IsHeader(TableRow row)
    {
        if (_above is null && !HasDigits(_columns.DateField, row) && !HasDigits(TableField.Start, row))
            foreach (var field in (TableField[])[TableField.Duration, TableField.Count])
                if (_columns.IndexOf(field) is { } index && PartsBelow(index, row) is { Count: > 1 } parts)
                    Notes.Add(
                        row,
                        "split_column",
                        $"The second header row splits the column {_columns.NameOf(field)} into {string.Join(", ", parts)}. "
                            + $"Only {parts[0]} counts. To count all parts, add a column with their sum, and choose it "
                            + $"with the parameter {field.Parameter()}=COLUMN."
                    );
        return !HasDigits(_columns.DateField, row)
            && ChineseNames.Normalize(Cell(_columns.DateField, row)) is { Length: > 0 } name
            && name == _columns.NormalizedName(_columns.DateField);
    }

    List<string> PartsBelow(int index, TableRow row) =>
        [
            .. row
                .Cells.Index()
                .Skip(index)
                .TakeWhile(c =>
                    c.Item.Any(char.IsLetter)
                    && (c.Index == index || string.IsNullOrEmpty(_names.ElementAtOrDefault(c.Index)))
                )
                .Select(c => NearNames.Shown(c.Item)),
        ];

    /// <summary>
    /// Checks whether the status marks the row as time off or abandoned. This also applies to a status column that
    /// isn't used as a task status.
    /// </summary>
    string? CheckStatus(TableRow row)
    {
        if (_columns.StatusIndex is not { } index || row.At(index) is not { Length: > 0 } text)
            return null;
        var status = ColumnNames.Normalize(ChineseText.Simplify(ChineseText.Status(text)));
        var isOfTask = _columns.Has(TableField.Status);
        var isUnfinished =
            !HasDigits(TableField.Count, row)
            && !HasDigits(TableField.Timestamp, row)
            && _columns.Has(TableField.Timestamp);
        var ignored =
            HoursTypes.IsTimeOff(text) && !(isOfTask && status is "pause" or "break" or "leave") ? IgnoredRows.TimeOff
            : !isOfTask && isUnfinished && Abandoned().IsMatch(status) ? IgnoredRows.Unfinished
            : null;
        var name = NearNames.Shown(_names[index]);
        if (ignored is not null)
            Notes.Add(
                row,
                "status_not_work",
                $"Rows that the column {name} marks as {ignored} were left out. To count them, add the parameter "
                    + "status= (with no value)."
            );
        else if (!isOfTask && !Worked().IsMatch(status) && !HoursTypes.IsKnown(text, _mapping.Reading))
            Notes.Add(
                row,
                "status_not_used",
                $"The column {name} isn't used, because the table has no task column, so rows count whatever their "
                    + "status. Delete those that shouldn't count, or add the parameter task_id=COLUMN."
            );
        return ignored;
    }

    [GeneratedRegex(@"^[\p{L} ]+(：|: |:$)")]
    private static partial Regex Remark();

    [GeneratedRegex("^(returned|timed out|abandoned|expired|cancell?ed|已?放弃|已?取消)$")]
    private static partial Regex Abandoned();

    [GeneratedRegex("^(approved|accepted|done|completed?|finished|submitted|awaiting review|present|worked|paid|ok)$")]
    private static partial Regex Worked();
}
