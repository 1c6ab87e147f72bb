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

    /// <summary>The parts into which a second header row splits the duration, by the indexes of their columns.</summary>
    public Dictionary<int, string> Parts { get; private set; } = [];

    /// <returns>The completed row, and one of <see cref="IgnoredRows"/> if it isn't work.</returns>
    public (TableRow Row, string? Ignored) Read(TableRow row)
    {
        if (row.Error is not null)
            return (row, null);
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
        HoursTypes.IsTimeOff(Cell(TableField.HoursType, row))
        || (!HasNumbers(row) && Amounts.Any(f => HoursTypes.IsTimeOff(Cell(f, row))))
            ? IgnoredRows.TimeOff
            : null;

    /// <summary>Whether the row repeats the header.</summary>
    bool IsHeader(TableRow row)
    {
        if (_above is null && !HasDigits(_columns.DateField, row) && !HasDigits(TableField.Start, row))
        {
            Parts = PartsBelow(TableField.Duration, row);
            if (PartsBelow(TableField.Count, row) is { Count: > 1 } counts)
                Notes.Add(
                    row,
                    "unused_column",
                    $"Of {string.Join(", ", counts.Values)}, only the first is used as the count. Add a column with their sum."
                );
        }
        return !HasDigits(_columns.DateField, row)
            && ChineseNames.Normalize(Cell(_columns.DateField, row)) is { Length: > 0 } name
            && name == _columns.NormalizedName(_columns.DateField);
    }

    Dictionary<int, string> PartsBelow(TableField field, TableRow row) =>
        row
            .Cells.Index()
            .Skip(_columns.IndexOf(field) ?? int.MaxValue)
            .TakeWhile(c =>
                c.Item.Any(char.IsLetter)
                && (c.Index == _columns.IndexOf(field) || string.IsNullOrEmpty(_names.ElementAtOrDefault(c.Index)))
            )
            .ToDictionary(c => c.Index, c => NearNames.Shown(c.Item));

    /// <returns>The status of a row in a table without tasks, unless it says that the work was done.</returns>
    public string? FindUnusedStatus(TableRow row) =>
        !_columns.Has(TableField.Status)
        && row.At(_columns.StatusIndex) is { Length: > 0 } text
        && !Worked().IsMatch(Normalize(text))
        && !HoursTypes.IsKnown(text)
            ? text
            : null;

    static string Normalize(string status) => ColumnNames.Normalize(ChineseText.Simplify(ChineseText.Status(status)));

    /// <summary>
    /// Checks whether the status marks the row as time off or abandoned. This also applies to a status column that
    /// isn't used as a task status.
    /// </summary>
    string? CheckStatus(TableRow row)
    {
        if (_columns.StatusIndex is not { } index || row.At(index) is not { Length: > 0 } text)
            return null;
        var status = Normalize(text);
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
        return ignored;
    }

    [GeneratedRegex(@"^[\p{L} ]+(：|: |:$)")]
    private static partial Regex Remark();

    [GeneratedRegex("^(returned|timed out|abandoned|expired|cancell?ed|已?放弃|已?取消)$")]
    private static partial Regex Abandoned();

    [GeneratedRegex("^(approved|accepted|done|completed?|finished|submitted|awaiting review|present|worked|paid|ok)$")]
    private static partial Regex Worked();
}
