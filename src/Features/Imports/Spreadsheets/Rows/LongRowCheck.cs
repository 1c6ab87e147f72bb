namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Warns if each row counts as one annotation, although most rows are as long as shifts.</summary>
sealed class LongRowCheck(TablePlan plan)
{
    /// <summary>Few annotations take this long.</summary>
    static readonly TimeSpan ShiftMin = TimeSpan.FromHours(1);

    int _rows,
        _shifts;

    /// <param name="row">A row with work, at its final time.</param>
    public void Add(ReadRow row)
    {
        var (work, length) = (row.Work!, row.Time.End - row.Time.Begin);
        _rows++;
        if (work.Objects > 0 && length >= ShiftMin)
            _shifts++;
    }

    public IEnumerable<ImportWarning> Warnings()
    {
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
