using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>
/// Recognizes total rows by their labels. If a label is doubtful or missing, the row must also be the sum of rows above
/// it.
/// </summary>
/// <remarks>
/// Sums are compared by person, project and date, and since the previous total. A row with a label, and no person or no
/// date, is skipped. These rows are skipped with the warning <c>total_rows</c>:
/// <list type="bullet">
/// <item>A label as the person, and a date.</item>
/// <item>
/// A person, a date, and a label in another column, if the row is the sum of that person's rows above it, or if its
/// project can only be a label, such as 合计. Otherwise the sender is asked. A row with its own id or time always counts.
/// </item>
/// <item>A name such as "All staff", "All projects" or "Week 47", and the sum of several rows above.</item>
/// <item>Only numbers, which are the sum of rows above.</item>
/// </list>
/// </remarks>
sealed class TotalRows(TableColumns columns, TableMapping mapping, RowNotes notes)
{
    readonly RunningSums _sums = new(columns, mapping);
    bool _previousHasDetails;

    /// <summary>Whether the table starts with a total, so that its totals aren't those of the rows above.</summary>
    bool? _totalsLead;

    /// <summary>Call it for each row in order.</summary>
    public bool IsTotal(TableRow row, RowShape shape)
    {
        var isComplete = shape.HasDate && (shape.HasPerson || !columns.Has(TableField.UserId));
        var label = row.Cells.Select(TotalLabels.Of).DefaultIfEmpty().Max();
        var date = columns.Cell(columns.DateField, row.Cells);
        var isCertain =
            (date.Length > 0 && (ColumnNames.HasTotal(date) || TotalLabels.Of(date) != TotalLabel.None))
            || (!isComplete && (label >= TotalLabel.Word || HasLabelAsPerson(row)))
            || (
                !shape.HasDate
                && row.Cells.FirstOrDefault(c => c.Length > 0) is { } first
                && TotalLabels.IsSummary(first)
            );
        if (!isCertain && (mapping.KeepsTotals || !IsLikely(row, shape, label)))
        {
            // Keep rows with a total's label out of the sums. Otherwise, in a project that is named Total, the second
            // of two equal days would look like the sum of the first.
            if ((label < TotalLabel.Word && !NamesGroup(row, shape)) || mapping.KeepsTotals)
                _sums.Add(row);
            _previousHasDetails = shape.HasDetails;
            _totalsLead ??= shape.HasAmount ? false : null;
            return false;
        }
        _totalsLead ??= shape.HasAmount ? true : null;
        if (!isCertain)
            notes.Add(
                row,
                "total_rows",
                "Rows that look like totals of other rows were left out. If they are work, for example by a person "
                    + "with such a name, add the parameter total_rows=keep."
            );
        if (label >= TotalLabel.Word && !isCertain && shape.HasAmount && !(_sums.RowsSummedBy(row) > 0))
            AskWhetherTotal(row);
        else if (label >= TotalLabel.Word && _totalsLead == false && _sums.RowsSummedBy(row, hoursOnly: true) == 0)
            notes.Question ??= AskAboutSum(row.Location);
        _sums.EndSection();
        return true;
    }

    public static ImportQuestion AskAboutSum(string location) =>
        TableProblems.Question(
            "total_rows",
            $"The total in {location} isn't the sum of its hours. Check its formula, and write hours and minutes like "
                + "7:30, not 7.30. To count the hours as they are, add the parameter total_rows=skip.",
            TableProblems.Choice("Count the hours as they are", ("total_rows", "skip"))
        );

    void AskWhetherTotal(TableRow row) =>
        notes.Question ??= TableProblems.Question(
            "total_rows",
            $"A label such as Total is in {row.Location}, which isn't the sum of the rows above it. Add the parameter "
                + "total_rows=skip to leave out such rows, or total_rows=keep if they are work.",
            TableProblems.Choice("Leave them out as totals", ("total_rows", "skip")),
            TableProblems.Choice("Count them as work", ("total_rows", "keep"))
        );

    bool HasLabelAsPerson(TableRow row) =>
        ColumnNames.IsTotal(columns.Cell(TableField.UserId, row.Cells))
        || TotalLabels.IsStatistic(columns.Cell(TableField.UserId, row.Cells))
        || LabelIn(TableField.UserId, row) != TotalLabel.None;

    bool NamesGroup(TableRow row, RowShape shape) =>
        shape.LacksPersonAndDate
            ? row.Cells.Any(TotalLabels.IsGroup)
            : TotalLabels.IsGroup(columns.Cell(TableField.UserId, row.Cells))
                || TotalLabels.IsGroup(columns.Cell(TableField.ProjectId, row.Cells));

    TotalLabel LabelIn(TableField field, TableRow row) => TotalLabels.Of(columns.Cell(field, row.Cells));

    bool IsLikely(TableRow row, RowShape shape, TotalLabel label)
    {
        if (HasLabelAsPerson(row) || LabelIn(TableField.ProjectId, row) == TotalLabel.Phrase)
            return true;
        string Cell(TableField field) => columns.Cell(field, row.Cells);
        if (label == TotalLabel.None && !NamesGroup(row, shape))
            return !shape.HasPerson
                && !shape.HasDetails
                && (!shape.HasDate || mapping.DayCells is not null)
                && _sums.RowsSummedBy(row) >= (_previousHasDetails ? 1 : 2);
        // A row with its own id or time is work, for example a box of the class "total" on a receipt.
        if (
            (Cell(TableField.Id) + Cell(TableField.Start)).Any(char.IsDigit)
            || ParsedTime.Parse(Cell(TableField.Timestamp))?.TimeOfDay > TimeSpan.Zero
        )
            return false;
        var isOwn = shape.HasPerson && !TotalLabels.IsGroup(Cell(TableField.UserId));
        if (label == TotalLabel.None)
            return _sums.RowsSummedBy(row, isOwn) >= 2;
        // A note such as "120 boxes in total" doesn't make its row a total.
        var isWeak = label == TotalLabel.Partial && !shape.LacksPersonAndDate;
        if (
            isWeak
            && shape.HasDate
            && LabelIn(TableField.ProjectId, row) != label
            && LabelIn(TableField.AnnotationType, row) != label
        )
            return false;
        if (_sums.RowsSummedBy(row, isOwn) >= (isWeak ? 2 : 1))
            return true;
        if (shape.HasAmount)
            AskWhetherTotal(row);
        return shape.HasAmount && mapping.Settles("total_rows");
    }
}
