using Pipeline.Features.Imports.Spreadsheets.Layout;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Collects the warnings about a sheet's rows of work.</summary>
sealed class RowWarnings(TablePlan plan)
{
    /// <summary>Few annotations take this long.</summary>
    static readonly TimeSpan ShiftMin = TimeSpan.FromHours(1);

    readonly RowNotes _notes = new();
    int _rows,
        _shifts;

    public void Add(ReadRow row)
    {
        _rows++;
        if (row.Work!.Objects > 0 && row.Time.End - row.Time.Begin >= ShiftMin)
            _shifts++;
        if (row.Warning is var (reason, detail))
            _notes.Add(row.Source, reason, detail);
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

    public IEnumerable<ImportWarning> All()
    {
        foreach (var warning in _notes.Warnings)
            yield return warning;
        if (
            _shifts * 2 > _rows
            && !plan.Fields.Has(TableField.Count)
            && plan.Mapping.DefaultOf(TableField.Count) is null
        )
            yield return new(
                "rows_are_objects",
                "Each row counts as one annotation, although most took an hour or more. If the rows only record time, "
                    + "add the parameter "
                    + (
                        TablePlanner.MayBeHoursType(plan.Mapping, plan.Fields)
                            ? $"hours_type={plan.Fields.NameOf(TableField.AnnotationType)}."
                            : "default_count=0."
                    )
            );
    }
}
