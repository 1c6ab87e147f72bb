namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Finds rows that show work but not how long it took, although their table has columns for that.</summary>
sealed class MissingTimeCheck(TablePlan plan)
{
    readonly bool _hasDurations = plan.Fields.Has(TableField.Duration),
        _hasSpans = plan.Formats.FieldsWithTimeOfDay.Contains(TableField.Start)
            ? plan.Fields.Has(TableField.TimeOfDay) || plan.Fields.DateIsEndDate
            : plan.Fields.Has(TableField.Start) && plan.Fields.Has(TableField.TimeOfDay);

    public bool LacksTime(ReadRow row) =>
        row.Work switch
        {
            null or { Milliseconds: not null } or { Start: not null, End.TimeOfDay: not null } => false,
            // A row with only a date and no count may be a day off, so it isn't reported.
            { HasOnlyDate: true } work => (_hasDurations || _hasSpans)
                && work.Objects > 0
                && plan.Fields.Cell(TableField.Count, row.Source.Cells).Length > 0,
            // In a list of tasks, those in progress have no end yet.
            { Status: not null } when !plan.Fields.Has(TableField.TimeOfDay) => false,
            var work => _hasSpans || (_hasDurations && work.Start is not null),
        };
}
