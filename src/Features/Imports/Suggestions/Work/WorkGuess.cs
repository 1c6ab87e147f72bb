using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Layout;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Suggestions.Work;

/// <summary>
/// Finds the columns of a table of work by their content. A column that was detected by its name is kept if its content
/// fits.
/// </summary>
sealed class WorkGuess
{
    /// <summary>A row that takes this long is an entry of a timesheet, and not one annotation.</summary>
    const double EntryHoursMin = 0.25;

    readonly MappingDraft _draft;
    readonly TableProfile _table;
    readonly List<WorkHours> _candidates;

    public WorkGuess(MappingDraft draft)
    {
        (_draft, _table) = (draft, draft.Table);
        Fields = new(_table.Rows.Columns, draft.WithPreset);
        HasDayColumns = DayColumns.Find(_table.Rows, draft.Requested) is not null;
        Times = WorkTimes.Find(_table, Fields);
        People = draft.WithPreset.ColumnOf(TableField.UserId) is not null
            ? [.. new[] { Named(TableField.UserId) }.OfType<ColumnProfile>()]
            : PersonColumn.Find(Named(TableField.UserId), Free(TableField.UserId), Times.Date, HasDayColumns);
        _candidates = HasDayColumns ? [] : WorkHours.Find(draft, Fields, Times, FindDays());
        Count = HasDayColumns ? null : FindCount();
        Hours =
            _candidates is [{ IsClear: true } clear, ..] ? clear
            : Count is null && _candidates is [var only] ? only
            : null;
    }

    /// <summary>The columns that the request specifies or that were detected by name.</summary>
    public TableColumns Fields { get; }

    public bool HasDayColumns { get; }

    public WorkTimes Times { get; }

    /// <summary>The columns that could be the person, starting with the best.</summary>
    public List<ColumnProfile> People { get; }

    public ColumnProfile? Person => People.FirstOrDefault();

    public WorkHours? Hours { get; }

    public ColumnProfile? Count { get; }

    public ColumnProfile? Project =>
        Named(TableField.ProjectId) is { Values.Count: > 0 } named
            ? named
            : Free(TableField.ProjectId)
                .Where(c => c != Person && c.Has(NameHint.Project) && c.Content is Content.Words or Content.Numbers)
                .MinBy(c => c.Has(NameHint.Detail | NameHint.Task));

    public bool HasDate => HasDayColumns || Times.Date is not null || Times.Start is { HasDates: true };

    /// <summary>Whether names, units or times of day show that the table has hours.</summary>
    public bool HasClearHours => HasDayColumns || Times.HasSpan || Hours is { IsClear: true };

    public bool HasAmounts => HasClearHours || Hours is not null || Count is not null;

    /// <summary>Whether the rows are too long to be single annotations.</summary>
    public bool IsTimesheet =>
        HasDayColumns || (Hours?.Hours ?? Times.Span).Where(hours => hours > 0).Median() >= EntryHoursMin;

    /// <summary>
    /// A column that proves that the table is a timesheet, or null. Not every duration or time does: a list of
    /// annotations can have a reaction time without a unit, or the time of a review.
    /// </summary>
    public ColumnProfile? ProofOfHours
    {
        get
        {
            if (!IsTimesheet)
                return null;
            if (Times is { Start: { } start, End: { } end })
                return (start.Has(NameHint.Start) && end.Has(NameHint.End)) || !(start.HasDates || end.HasDates)
                    ? start
                    : null;
            if (Hours is not { Column: var column })
                return null;
            var hasOnlyDates = Times.Clocks.Count == 0;
            if (Hours is { IsClear: true, IsUnitGuessed: false } && (hasOnlyDates || column.Has(NameHint.Duration)))
                return column;
            // Numbers without a unit prove it only if the rows are working days: they have no task, and each person has
            // about one row per day.
            var isDaily =
                hasOnlyDates
                || (column.Has(NameHint.Duration) && FindDays().Distinct().Count() > _table.RowCount * 0.8);
            var listsObjects =
                Fields.Has(TableField.TaskId) || (!Hours.IsClear && Fields.Has(TableField.AnnotationType));
            return isDaily && !listsObjects ? column : null;
        }
    }

    /// <summary>
    /// Whether each row may be one annotation. That is ruled out if it would leave a column of times or possible hours
    /// unused.
    /// </summary>
    public bool MayListAnnotations
    {
        get
        {
            const NameHint OfTime = NameHint.Duration | NameHint.Time | NameHint.Start | NameHint.End;
            var others = _table.Columns.Where(c => c != Times.Date && c != Times.Clocks.FirstOrDefault()).ToList();
            // With only a date, an unknown column may well say how long the work took.
            var isUnderstood =
                Times.Clocks.Count > 0
                || Fields.Has(TableField.TaskId)
                || Fields.Has(TableField.AnnotationType)
                || others.TrueForAll(c => Fields.FieldsAt(c.Index).Any());
            return isUnderstood && _candidates.Count == 0 && !others.Exists(c => c.HasTimes || c.Has(OfTime));
        }
    }

    /// <summary>Whether the person column that was detected by name actually holds descriptions.</summary>
    public bool MistakesPerson => Named(TableField.UserId) is { Values.Count: > 0 } named && !People.Contains(named);

    public ColumnProfile? Named(TableField field) => _table.At(Fields.IndexOf(field));

    /// <returns>Why the table's layout can't be read as work, or null.</returns>
    public string? DescribeLayout()
    {
        if (DayColumns.HasSplitDays(_table.Rows))
            return "The table has several columns under each day.";
        if (HasDayColumns)
            return null;
        if (
            !HasDate
            && _table.Columns.FirstOrDefault(c => c.Share(text => ClockText.MisreadRange(text)?.HasDate == true) > 0)
                is { } ranges
        )
            return $"The column {ranges.Shown} has dates with ranges of times. {ClockText.RangeAdvice}";
        if (!HasDate)
            return HasClearHours && IsTimesheet
                ? "The table has hours, but no column with days, such as 2026-11-16."
                : null;
        if (Times.HasFurtherShifts && Hours is null)
            return "The table has more than two shifts in a row.";
        var clock = Fields.Has(TableField.TaskId) ? null : Times.Clocks.FirstOrDefault();
        if (!HasAmounts && ClockPunches.Find(_table, Person, Times.Date, clock) is { } punches)
            return $"The column {punches.Shown} shows that the rows are punches of a time clock.";
        var unnamed = _candidates
            .ConvertAll(hours => hours.Column)
            .FindAll(c => !c.Has(NameHint.Duration | NameHint.Time));
        return Person is null && !Times.HasSpan && unnamed.Count > 1 && unnamed.Count == _candidates.Count
            ? $"The table seems to have one column of hours per person or activity: {ColumnProfile.List(unnamed)}."
            : null;
    }

    /// <summary>The columns that no other field uses. Empty if the request specifies this field.</summary>
    IEnumerable<ColumnProfile> Free(TableField field) =>
        _draft.IsGiven(field.Parameter()) || _draft.IsGiven($"default_{field.Parameter()}")
            ? []
            : _table.Columns.Where(c =>
                c.Values.Count > 0 && Fields.FieldsAt(c.Index).All(f => f is TableField.UserName or TableField.Id)
            );

    /// <summary>
    /// A key of the person and day for each row. The first ten characters of a timestamp approximate its date.
    /// </summary>
    string[] FindDays()
    {
        var dates = (Times.Date ?? Times.Start)?.Cells.Select(text => text[..Math.Min(10, text.Length)]).ToList();
        return [.. _table.Keys(Person).Select((person, row) => $"{person}\0{dates?[row] ?? $"{row}"}")];
    }

    ColumnProfile? FindCount()
    {
        if (
            Named(TableField.Count) is { } named
            && (named.Values.Count == 0 || named.Share(text => text.Any(char.IsDigit)) > 0.5)
        )
            return named;
        // If the table has hours, only a one-word name such as Anzahl indicates the number of objects. Columns with
        // other names count other things.
        var hasNoHours = _candidates.Count == 0 && Times.Clocks.Count == 0;
        var counts =
            from column in Free(TableField.Count).Except(_candidates.Select(hours => hours.Column))
            where
                column.Content == Content.Numbers
                && column != Person
                && column.Share(text => text.All(char.IsDigit)) > 0.9
            let isPlain = column.Has(NameHint.Count) && !ColumnNames.Normalize(column.Name).Contains(' ')
            let mayCount = !column.Has(~(NameHint.Task | NameHint.Count))
                && column.Distinct > 1
                && column.Index > Times.Date?.Index
            where isPlain || (hasNoHours && mayCount)
            select column;
        return counts.ToList() is [var only] ? only : null;
    }
}
