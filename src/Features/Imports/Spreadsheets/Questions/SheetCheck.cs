using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using static Pipeline.Features.Imports.Spreadsheets.TableProblems;

namespace Pipeline.Features.Imports.Spreadsheets.Questions;

/// <summary>Takes all rows of a sheet before any is imported, and finds what is unclear about their hours.</summary>
sealed class SheetCheck(TablePlan plan)
{
    /// <summary>A shorter row is an annotation, whose other times may be positions in a recording.</summary>
    const double ShiftHoursMin = 0.25;

    /// <summary>Billed hours are often rounded up to half hours, and a shift may have an unlisted break.</summary>
    const double RoundingHours = 0.5,
        BreakHoursMax = 2;

    /// <summary>Only this many days are checked for totals without a label.</summary>
    const int DaysMax = 100_000;

    readonly UnusedColumns _unused = new(plan);
    readonly Shifts _shifts = new(plan);
    readonly RowWarnings _warnings = new(plan);
    readonly Dictionary<(string UserId, DateOnly? Day), (double Timed, double Untimed, string Location)> _days = [];
    ImportQuestion? _hours;
    string? _unclearBreak,
        _localTime;

    public IEnumerable<ImportWarning> Warnings =>
        [.. plan.Warnings, .. new[] { _unused.Warning }.OfType<ImportWarning>(), .. _warnings.All()];

    /// <summary>The answer about the duration that changes nothing.</summary>
    ImportChoice Keep =>
        plan.Days is not null ? Choice("Count only the days", ("duration", ""))
        : plan.Fields.IndexOf(TableField.Duration) is not { } index
            ? Choice(
                plan.Fields.Has(TableField.Start) ? "Count only the start and end in use" : "Count no hours",
                ("duration", "")
            )
        : Choice(
            $"Count only {_unused.NameOf(index)}",
            [
                ("duration", plan.Fields.IdOf(index)),
                .. plan.Mapping.Unit is { } unit ? [("duration_unit", unit.Name)] : Array.Empty<(string, string)>(),
            ]
        );

    /// <param name="row">A row with work.</param>
    public void Add(ReadRow row)
    {
        var (work, location) = (row.Work!, row.Source.Location);
        var hours = (row.Time.End - row.Time.Begin + work.Break).TotalHours;
        var shifts = _shifts.Find(row);
        _unused.Add(row, shifts is [] || hours == 0 ? null : shifts.Sum(shift => shift.Hours));
        _warnings.Add(row);
        _hours ??= shifts is [] ? null : CheckShifts(row, hours, shifts);
        _unclearBreak ??= work.HasUnclearBreak ? location : null;
        _localTime ??= work is { Start.Offset: null } or { End: { TimeOfDay: not null, Offset: null } }
            ? location
            : null;
        var key = (work.UserId, row.Stated.Date);
        if (hours < ShiftHoursMin || (!_days.TryGetValue(key, out var day) && _days.Count == DaysMax))
            return;
        _days[key] = work.HasOnlyDate
            ? (day.Timed, day.Untimed + hours, location)
            : day with
            {
                Timed = day.Timed + hours,
            };
    }

    /// <param name="hours">The row's hours, including a deducted break.</param>
    ImportQuestion? CheckShifts(ReadRow row, double hours, List<Shift> shifts)
    {
        var (work, span) = (row.Work!, shifts.Sum(shift => shift.Hours));
        var unused = shifts.SelectMany(shift => shift.Columns).ToList();
        var hasHours =
            plan.Fields.Has(TableField.Duration) || plan.Formats.FieldsWithTimeOfDay.Contains(TableField.Start);
        // A formula such as End - Start gives days, which look like hours unless the cell is formatted as a time.
        var isInDays = plan.Formats.Unit == DurationUnit.Hours && shifts[0].Hours >= 1 && hours * 20 < span;
        if (
            unused is not []
            && (!hasHours || (hours is > 0 and < ShiftHoursMin && !isInDays) || work.Milliseconds == 0)
        )
            return null;
        if (
            unused is not []
            && (work.Milliseconds is null || (shifts.Count > 1 && shifts.Exists(s => Math.Abs(s.Hours - hours) < 0.05)))
        )
            return Question(
                "duration",
                $"The columns {string.Join(", ", unused.Select(_unused.NameOf))} have a further shift in "
                    + $"{row.Source.Location}, which wouldn't count. Send one row per shift, or add a column Hours with "
                    + $"their sum. To leave it out, add the parameter duration={Keep.Parameters["duration"]}.",
                Keep
            );
        // A tool measures only the active part of the time that a task or an object was open.
        var isShift =
            (work is { TaskId: null, Status: null } || plan.Formats.Unit == DurationUnit.Hours)
            && plan.Formats.Unit is not { Milliseconds: <= 1000 }
            && span is >= 1 and <= 16;
        var isShort = isShift && (span - hours > BreakHoursMax + BreakIn(row) || (hours + BreakIn(row)) * 2 < span);
        if (work.Milliseconds is null || !(isInDays || isShort || hours > span + RoundingHours))
            return null;
        List<(string, string)> times = [("duration", "")];
        if (unused is [var start, var end] && shifts.Count == 1)
            times.AddRange(("start", plan.Fields.IdOf(start)), ("time_of_day", plan.Fields.IdOf(end)));
        return Question(
            "duration",
            $"In {row.Source.Location}, the column {plan.Fields.NameOf(TableField.Duration)} has {hours:0.##} hours, but "
                + $"the times give {span:0.##}. Fix the row, or add the parameter duration={Keep.Parameters["duration"]} "
                + "to count that column, or duration= (with no value) to count the times.",
            Choice("Count the time from start to end", times),
            Keep
        );
    }

    /// <summary>The hours of the row's break, unless they were deducted.</summary>
    double BreakIn(ReadRow row) =>
        row.Work!.Break > TimeSpan.Zero
            ? 0
            : (plan.Formats.BreakMilliseconds(plan.Fields.Cell(TableField.Break, row.Source.Cells)) ?? 0)
                / DurationUnit.Hours.Milliseconds
                + new RowTimes(plan.Fields, plan.Formats).ReadBreak(row.Source.Cells).TotalHours;

    /// <param name="hasZone">Whether it is known in which zone the sheet's times are.</param>
    /// <returns>The first question that no parameter settles, or null.</returns>
    public ImportQuestion? FindQuestion(bool hasZone) =>
        (plan.Mapping.Settles("duration") ? null : AskAboutHours())
        ?? (
            plan.Mapping.Settles("break") || plan.Mapping.Settles("break_start")
                ? AskAboutBreak()
                : AskAboutBreak() ?? _unused.AskAboutBreaks()
        )
        ?? (plan.Mapping.Settles("total_rows") ? null : plan.Question)
        ?? (
            hasZone || _localTime is null
                ? null
                : Question(
                    "time_zone",
                    $"The table has clock times, such as in {_localTime}, but no time zone is known. Set the team's time "
                        + "zone, or add a parameter such as time_zone=Europe/Berlin.",
                    Choice("The times are in UTC", ("time_zone", "UTC"))
                )
        );

    /// <summary>One parameter settles all these causes, so one question names them all.</summary>
    ImportQuestion? AskAboutHours() =>
        new[] { _unused.AskAboutHours(Keep), _hours, AskAboutDays() }.OfType<ImportQuestion>().ToList()
            is [.., var last] all
            ? last with
            {
                Detail = string.Join(' ', all.Select(question => question.Detail)),
                Choices = [.. all.SelectMany(question => question.Choices.SkipLast(1)), all[0].Choices[^1]],
            }
            : null;

    /// <summary>Hours without times may be the total of the same day's rows with times.</summary>
    ImportQuestion? AskAboutDays() =>
        _days
            .Values.FirstOrDefault(day =>
                day.Timed > 0 && day.Untimed >= day.Timed * 0.75 && day.Untimed <= day.Timed + RoundingHours
            )
            .Location
            is { } location
            ? Question(
                "duration",
                $"The hours in {location} may be the total of that day's rows with clock times. If so, delete the row. "
                    + $"To count both, add the parameter duration={Keep.Parameters["duration"]}.",
                Keep with
                {
                    Label = "Count all rows",
                }
            )
            : null;

    ImportQuestion? AskAboutBreak()
    {
        if (_unclearBreak is null)
            return null;
        var field = plan.Fields.Has(TableField.Break) ? TableField.Break : TableField.BreakStart;
        var deduct = _unused.Deduct(
            plan.Fields.IndexOf(field)!.Value,
            field == TableField.Break ? null : plan.Fields.IndexOf(TableField.BreakEnd)
        );
        var name = field.Parameter();
        return Question(
            name,
            $"It is unclear whether {plan.Fields.NameOf(TableField.Duration)} includes the break in {_unclearBreak}. To "
                + $"deduct it, add the parameter {name}={deduct.Parameters[name]}. Otherwise, add {name}= (with no value).",
            deduct,
            Choice("Don't deduct the break", deduct.Parameters.Keys.Select(parameter => (parameter, "")))
        );
    }
}
