using Pipeline.Features.Imports.Spreadsheets.Layout;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Warns about rows that count although their hours are missing or their task was shortened.</summary>
sealed class CellCheck(TablePlan plan)
{
    readonly RowNotes _notes = new();

    public IEnumerable<ImportWarning> Warnings => _notes.Warnings;

    /// <param name="row">A row with work.</param>
    public void Add(ReadRow row)
    {
        if (plan.Fields.Has(TableField.Duration) && row is { Stated.Hours: null, Work.Objects: > 0 })
            _notes.Add(
                row.Source,
                "missing_duration",
                $"Rows without a value in the column {plan.Fields.NameOf(TableField.Duration)} count with their "
                    + "objects, but with no hours. Fill in the cells."
            );
        if (plan.Fields.Cell(TableField.TaskId, row.Source.Cells) is { Length: > 0 } task && !IdRules.IsValid(task))
            _notes.Add(
                row.Source,
                "task_shortened",
                $"Texts in the column {plan.Fields.NameOf(TableField.TaskId)} were shortened to one line of at most "
                    + "128 characters. The rows count in full."
            );
    }
}
