using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <param name="Reason">A stable error code.</param>
sealed record RowError(string Reason, string Detail);

/// <summary>Parses rows, one at a time.</summary>
sealed class RowReader(TablePlan plan)
{
    /// <summary>Timesheets round durations, for example to tenths of an hour.</summary>
    static readonly TimeSpan Rounding = TimeSpan.FromMinutes(3);

    readonly RowTimes _times = new(plan.Fields, plan.Formats);
    IReadOnlyList<string> _cells = [];
    RowError? _error;

    /// <summary>Why the last row may have been misread, or null. The detail is the same for all rows.</summary>
    public ImportWarning? Warning { get; private set; }

    /// <summary>What could be read from the last row, even if it has an error.</summary>
    public StatedWork Stated { get; private set; } = StatedWork.Nothing;

    /// <param name="range">The range of times that the row's duration is written as, or null.</param>
    /// <returns>Null if there is an error.</returns>
    public WorkEntry? Read(IReadOnlyList<string> cells, (TimeSpan Start, TimeSpan Length)? range, out RowError? error)
    {
        (_cells, _error, Warning) = (cells, null, null);
        var (user, project) = (Key(TableField.UserId), Key(TableField.ProjectId));
        if (user is null || project is null)
        {
            var empty = user is null ? "user_id" : "project_id";
            Reject(
                "missing_value",
                $"{empty} is empty. Fill in the cell. To use the value above it, add the parameter fill_down={empty}."
            );
        }
        var milliseconds = plan.Formats.Milliseconds(plan.Fields.Cell(TableField.Duration, cells));
        var (start, end) = _times.Read(cells, milliseconds);
        var pause = _times.ReadBreak(cells);
        _error ??= _times.Error;
        CheckDuration(TableField.Duration, milliseconds);
        if (_times.AssumedAfternoon)
            Warning = new(
                "assumed_afternoon",
                "An end time without AM or PM is before the start time, so it was read as PM. If the work ended the "
                    + "next morning, add AM or an end date."
            );
        if (plan.Formats.MidnightsAreDates && start is null && end.TimeOfDay == TimeSpan.Zero)
            end = end with { TimeOfDay = null };
        var (objects, inKey) = Objects(hasTime: start is not null || end.TimeOfDay is not null);
        var isSkipped =
            plan.Fields.Cell(TableField.Skipped, cells).ToLowerInvariant() is "true" or "yes" or "1" or "skip";
        var work = new WorkEntry(user ?? "", project ?? "", end, milliseconds, isSkipped ? 0 : objects)
        {
            ObjectsInKey = inKey,
            Start = start,
            Id = plan.Fields.HasRowNumbers ? null : Key(TableField.Id),
            TaskId = Key(TableField.TaskId),
            AnnotationType = Key(TableField.AnnotationType),
            Status = isSkipped ? "skip" : Key(TableField.Status) ?? plan.Defaults.Status,
            Reviewer = Key(TableField.Reviewer),
            SubmissionId = Key(TableField.SubmissionId),
        };
        if (plan.Fields.Cell(TableField.Break, cells) is { Length: > 0 } text)
        {
            var length = plan.Formats.BreakMilliseconds(text);
            CheckDuration(TableField.Break, length);
            pause = TimeSpan.FromMilliseconds(length ?? 0);
        }
        if (range is var (from, span) && work is { HasOnlyDate: true, Milliseconds: not null })
        {
            var (day, until) = (work.End.Date, from + span);
            work = work with
            {
                Start = new(day, from, null),
                End = new(day.AddDays(until.Days), until - TimeSpan.FromDays(until.Days), null),
                Milliseconds = null,
            };
        }
        if (_error is null && pause > TimeSpan.Zero)
            work = Deduct(work, pause);
        Stated = State(work);
        error = _error;
        return error is null ? work : null;
    }

    StatedWork State(WorkEntry work)
    {
        var length = work.Milliseconds is { } ms ? TimeSpan.FromMilliseconds(ms) : SpanOf(work);
        var date = (work.Start ?? work.End).Date;
        var count = plan.Fields.Cell(TableField.Count, _cells);
        return new(
            IdRules.IsValid(work.UserId) ? work.UserId : null,
            IdRules.IsValid(work.ProjectId) ? work.ProjectId : null,
            date == default ? null : date,
            length >= work.Break ? (length - work.Break)?.TotalHours : null,
            _error is null || count.Length == 0 ? work.Objects
                : plan.Formats.Count(ParseCount(count)) is >= 0 and <= int.MaxValue and var objects ? (int)objects
                : null
        );
    }

    TimeSpan? SpanOf(WorkEntry work) =>
        work is { Start: { } start, End.TimeOfDay: not null }
            ? work.End.In(plan.Formats.Zone) - start.In(plan.Formats.Zone)
            : null;

    /// <returns>Null if the cell is empty and there is no default.</returns>
    string? Key(TableField field)
    {
        var text = plan.Fields.Cell(field, _cells);
        if (plan.Formats.FloatIdFields.Contains(field) && text.EndsWith(".0", StringComparison.Ordinal))
            text = text[..^2];
        if (text.Length == 0)
            return plan.Mapping.DefaultOf(field);
        if (field.IsUserOrProject() && (text is ['#', .., '!'] or "#NAME?"))
            Reject("invalid_id", $"{field.Parameter()} is the error {NearNames.Shown(text)}. Fix the cell's formula.");
        if (field == TableField.TaskId && !IdRules.IsValid(text))
            text = TaskText.ToId(text);
        if (!IdRules.IsValid(text))
            Reject(
                "invalid_id",
                $"{field.Parameter()} must be 1 to 128 characters on one line, but it is {NearNames.Shown(text)}"
            );
        return text;
    }

    void CheckDuration(TableField field, double? milliseconds)
    {
        if (milliseconds is null && plan.Fields.Cell(field, _cells) is { Length: > 0 } text)
            Reject(
                "unreadable_number",
                text is ['-' or '\u2212', >= '0' and <= '9' or '.' or ',', ..]
                    ? $"The {field.Parameter()} {NearNames.Shown(text)} is negative, which isn't allowed. To reduce "
                        + "hours, correct the row that has too many."
                    : $"The {field.Parameter()} {NearNames.Shown(text)} can't be read. {InformalDurations.Advice}"
            );
    }

    /// <summary>
    /// A break is always deducted from the time between start and end. A duration may exclude it already, so it is
    /// reduced only if a parameter names the break column.
    /// </summary>
    WorkEntry Deduct(WorkEntry work, TimeSpan pause)
    {
        var span = SpanOf(work);
        if (work.Milliseconds is not { } milliseconds)
            return span is null ? work : work with { Break = pause };
        if (TimeSpan.FromMilliseconds(milliseconds) + pause <= span + Rounding)
            return work;
        return plan.Fields.IsGuessed(plan.Fields.Has(TableField.Break) ? TableField.Break : TableField.BreakStart)
            ? work with
            {
                HasUnclearBreak = milliseconds > 0,
            }
            : work with
            {
                Break = pause,
            };
    }

    /// <returns>The number of objects created, and the number that goes into the row's key.</returns>
    (int Created, int InKey) Objects(bool hasTime)
    {
        var text = plan.Fields.Cell(TableField.Count, _cells);
        if (text.Length == 0)
            return (plan.Defaults.ObjectsOf(hasTime), plan.Defaults.ObjectsOf(hasTime));
        // 2万 is 20,000, and not 2 followed by a word.
        var count = text.AsSpan().ContainsAny("百千万萬") ? null : ParseCount(text);
        if (plan.Formats.Count(count) is >= 0 and <= RowEvents.ObjectsMax and var created)
            return ((int)created, (int)count!.Value.Whole!);
        Reject(
            "unreadable_number",
            $"The count must be a whole number from 0 to {RowEvents.ObjectsMax}, but it is {NearNames.Shown(text)}."
        );
        return default;
    }

    /// <summary>The number may be followed by a word, as in <c>35 boxes</c>.</summary>
    public static ParsedNumber? ParseCount(string text)
    {
        text = CellText.Ascii(text);
        var end = text.AsSpan().LastIndexOfAnyInRange('0', '9') + 1;
        return
            text.Skip(end).All(c => char.IsLetter(c) || c is ' ' or '.')
            && ParsedNumber.TryParse(text[..end], out var number)
            ? number
            : null;
    }

    void Reject(string reason, string detail) => _error ??= new RowError(reason, detail);
}
