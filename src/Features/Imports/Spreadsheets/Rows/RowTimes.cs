using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Combines several cells into the start and end of a row's work.</summary>
sealed class RowTimes(TableColumns columns, TableFormats formats)
{
    static readonly TimeSpan HalfDay = TimeSpan.FromHours(12),
        NightShiftMax = TimeSpan.FromHours(14);

    /// <summary>Whether the last row's end had no AM or PM and was read as PM.</summary>
    public bool AssumedAfternoon { get; private set; }

    /// <summary>Why the last row's times can't be read, or null.</summary>
    public RowError? Error { get; private set; }

    /// <param name="milliseconds">The row's duration, if it has one.</param>
    /// <returns>Start is null if the row has no start time.</returns>
    public (WallTime? Start, WallTime End) Read(IReadOnlyList<string> cells, double? milliseconds)
    {
        (Error, AssumedAfternoon) = (null, false);
        var start = Read(TableField.Start, cells);
        if (start.Date is null)
            start = start with { Date = Read(TableField.StartDate, cells).Date };
        var end = Read(TableField.Timestamp, cells);
        var clock = Read(TableField.TimeOfDay, cells);
        if (clock.Date is not null)
            (end, clock) = (clock, default);
        if ((end.Date ?? start.Date) is not { } date)
        {
            Error ??= new RowError(
                "missing_value",
                "The row has no date. Fill in the cell. To use the date above it, add the parameter "
                    + $"fill_down={columns.DateField.Parameter()}."
            );
            return default;
        }
        var ended = new WallTime(
            date,
            clock.TimeOfDay ?? end.TimeOfDay,
            clock.TimeOfDay is null ? end.Offset : clock.Offset
        );
        if (start.TimeOfDay is not { } began)
            return (null, ended);
        // From 12:30 to 4:30 is an afternoon, and not 16 hours.
        AssumedAfternoon =
            clock.MayBeAfternoon
            && (start.Date ?? date) == date
            && ended.TimeOfDay < began
            && ended.TimeOfDay + HalfDay > began
            && !(milliseconds >= HalfDay.TotalMilliseconds)
            && !IsNightShift(columns.Cell(TableField.Start, cells), began, ended.TimeOfDay);
        if (AssumedAfternoon)
            ended = ended with { TimeOfDay = ended.TimeOfDay + HalfDay };
        // Work that starts in the evening and ends in the morning spans midnight.
        var hasOnlyStartDate = end.Date is null;
        var isOvernight = (start.Date is null || hasOnlyStartDate) && ended.TimeOfDay < began;
        if (isOvernight && !hasOnlyStartDate && (columns.DateIsEndDate || clock.TimeOfDay is null))
            date = date.AddDays(-1);
        else if (isOvernight)
            ended = ended with { Date = date.AddDays(1) };
        return (new WallTime(start.Date ?? date, began, start.Offset), ended);
    }

    /// <summary>
    /// Whether the row is a night shift on a 24-hour clock. For example, 18:00 to 7:00 ends the next morning, and not
    /// at 7 PM.
    /// </summary>
    static bool IsNightShift(string start, TimeSpan began, TimeSpan? ended) =>
        began.Hours > 12
        && start.Contains($"{began.Hours}", StringComparison.Ordinal)
        && ended + TimeSpan.FromDays(1) - began <= NightShiftMax;

    /// <summary>The time from the start to the end of the row's break. Zero if it has none.</summary>
    public TimeSpan ReadBreak(IReadOnlyList<string> cells)
    {
        var (start, end) = (Read(TableField.BreakStart, cells), Read(TableField.BreakEnd, cells));
        if ((start.TimeOfDay is null) != (end.TimeOfDay is null))
            Error ??= new RowError("missing_value", "The break needs both a start and an end. Fill in the cell.");
        var length = end.TimeOfDay - start.TimeOfDay ?? TimeSpan.Zero;
        return length >= TimeSpan.Zero ? length
            : end.MayBeAfternoon && length > -HalfDay ? length + HalfDay
            : length + TimeSpan.FromDays(1);
    }

    CellTime Read(TableField field, IReadOnlyList<string> cells)
    {
        var text = columns.Cell(field, cells);
        if (text.Length > 0 && formats.Time(field, text) is { } time)
            return time;
        if (text.Length > 0)
            Error ??= new RowError(
                "unreadable_time",
                $"{NearNames.Shown(text)} is not a valid date or time for {field.Parameter()}. "
                    + (ClockText.MisreadRange(text) is null ? "Write it like 2026-12-01 14:05." : ClockText.RangeAdvice)
            );
        return default;
    }
}
