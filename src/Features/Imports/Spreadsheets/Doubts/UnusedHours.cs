using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Spreadsheets.Doubts;

/// <summary>Finds working time that adds to a row's hours: further shifts, or minutes next to hours.</summary>
sealed partial class UnusedHours(TablePlan plan)
{
    /// <summary>A shorter row is an annotation, whose other times may be positions in a recording.</summary>
    const double ShiftHoursMin = 0.25;

    readonly bool _hasHours =
        plan.Fields.Has(TableField.Duration) || plan.Formats.FieldsWithTimeOfDay.Contains(TableField.Start);

    /// <summary>The unused columns, except for breaks, plans and balances.</summary>
    readonly ColumnProfile[] _columns =
    [
        .. from name in plan.Names.Index()
        let column = new ColumnProfile(name.Index, name.Item, [])
        where !plan.Fields.FieldsAt(name.Index).Any()
        where !column.Has(NameHint.Break | NameHint.Unrelated)
        // Overtime is derived if it is a number, but another shift if it has a start and an end.
        where
            !column.Has(NameHint.Derived)
            || (column.Has(NameHint.Duration) && column.Has(NameHint.Start | NameHint.End))
        select column,
    ];

    /// <summary>The columns with further parts of the duration, such as <c>Hours 2</c> or <c>Minutes</c>.</summary>
    ColumnProfile[] Parts => field ??= [.. _columns.Where(c => IsPart(c.Name))];

    ColumnProfile[] Clocks => field ??= PairUp();

    /// <summary>Columns such as <c>Start 2</c>. In other columns, a time with a date may be that of a review.</summary>
    ColumnProfile[] Numbered => field ??= [.. _columns.Where(c => IsNumbered(c.Name))];

    /// <param name="Start">In hours since midnight, like <paramref name="End"/>.</param>
    sealed record Shift(double Start, double End, params int[] Columns)
    {
        public double Hours => End - Start;
    }

    /// <param name="row">A row with work.</param>
    /// <returns>The hours that don't count, and their columns.</returns>
    public (double Hours, int[] Columns) Find(ReadRow row)
    {
        var counted = (row.Time.End - row.Time.Begin + row.Work!.Break).TotalHours;
        var parts = Parts
            .Select(c => (Hours: ReadPart(c, row.Source.At(c.Index), counted), c.Index))
            .Where(part => part.Hours > 0)
            .ToList();
        if (parts.Count > 0)
            return (parts.Sum(part => part.Hours), [.. parts.Select(part => part.Index)]);
        if (!_hasHours || counted is > 0 and < ShiftHoursMin || row.Work.Milliseconds == 0)
            return (0, []);
        List<Shift> shifts = [];
        foreach (var shift in FindShifts(row))
            if (shift.Hours is > 0 and <= 16 && shifts.TrueForAll(s => shift.End <= s.Start || shift.Start >= s.End))
                shifts.Add(shift);
        // A duration that matches no single shift is taken to be their sum, perhaps rounded or without a break.
        var own = counted == 0 ? null : shifts.Find(shift => Math.Abs(shift.Hours - counted) < 0.05);
        if (counted > 0 && !shifts.Remove(own!))
            return (0, []);
        return (shifts.Sum(shift => shift.Hours), [.. shifts.SelectMany(shift => shift.Columns)]);
    }

    /// <summary>The shifts in the row's cells, starting with the one that is used.</summary>
    IEnumerable<Shift> FindShifts(ReadRow row)
    {
        var (cells, ownEnd) = (row.Source, double.MaxValue);
        if (row.Work is { Start.TimeOfDay: { } began, End.TimeOfDay: { } ended })
            yield return new(began.TotalHours, ownEnd = ended.TotalHours + (ended < began ? 24 : 0));
        if (row.WrittenRange is { } own)
            yield return new(own.Start.TotalHours, (own.Start + own.Length).TotalHours);
        foreach (var column in _columns)
            if (InformalDurations.RangeOf(cells.At(column.Index)) is var (start, length))
                yield return new(start.TotalHours, (start + length).TotalHours, column.Index);
        (ColumnProfile Column, ParsedTime Time)? open = null;
        foreach (var column in Clocks)
        {
            if (ReadClock(column, cells.At(column.Index)) is not { TimeOfDay.TotalHours: var to } time)
                continue;
            // Without a hint in their names, two times are a shift only if they follow the one that is used.
            if (
                open is ({ } first, { TimeOfDay.TotalHours: var from })
                && (first.Has(NameHint.Start) || column.Has(NameHint.End) || from >= ownEnd)
            )
            {
                if (to < from)
                    to += time.MayBeAfternoon && from < 13 && from - to < 12 ? 12 : 24;
                yield return new(from, to, first.Index, column.Index);
                open = null;
            }
            else
                open = column.Has(NameHint.End) && !column.Has(NameHint.Start) ? null : (column, time);
        }
    }

    ParsedTime? ReadClock(ColumnProfile column, string text)
    {
        var isClock =
            column.Has(NameHint.Start | NameHint.End) || (!column.Has(NameHint.Duration) && text.Contains(':'));
        return isClock && ColumnProfile.ParseTime(text) is { } time && (!time.HasDate || Numbered.Contains(column))
            ? time
            : null;
    }

    bool IsNumbered(string name) =>
        TableFields.All.Any(f =>
            f.IsTime() && plan.Fields.Has(f) && WordsOf(name).SetEquals(WordsOf(plan.Fields.NormalizedName(f)))
        );

    /// <summary>Puts each start before its end, in case the table has them in another order.</summary>
    ColumnProfile[] PairUp()
    {
        var starts = _columns.Where(c => c.Has(NameHint.Start) && !c.Has(NameHint.End)).ToList();
        var ends = _columns.Where(c => c.Has(NameHint.End) && !c.Has(NameHint.Start)).ToList();
        return starts.Count == ends.Count
            ? [.. starts.Zip(ends, (start, end) => new[] { start, end }).SelectMany(pair => pair).Union(_columns)]
            : _columns;
    }

    /// <summary>
    /// Whether the column is named like the duration's, but for another shift or in the other unit. The minutes must
    /// have no word that the hours lack, as <c>Travel minutes</c> would.
    /// </summary>
    bool IsPart(string name)
    {
        if (plan.Fields.IndexOf(TableField.Duration) is not { } index)
            return false;
        var (own, other) = (WordsOf(plan.Names[index]), WordsOf(name));
        return (plan.Formats.Unit?.Name, NameHints.UnitIn(name)?.Name) switch
        {
            ("h", "min") => other.IsSubsetOf(own),
            ("min", "h") => own.IsSubsetOf(other),
            // Next to Hours 1 and Hours 2, a column Hours is their sum.
            _ => own.SetEquals(other)
                && ShiftName().IsMatch(name)
                && (ShiftName().IsMatch(plan.Names[index]) || IsSecond(name)),
        };
    }

    /// <summary>
    /// Whether the column is numbered from 2, so that the one without a number is the first. If shifts have a start,
    /// <see cref="FindShifts"/> finds the second one.
    /// </summary>
    bool IsSecond(string name) =>
        name.Any(char.IsAsciiDigit)
        && !plan.Fields.Has(TableField.Start)
        && !plan.Names.Any(other =>
            other.Contains('1', StringComparison.Ordinal) && WordsOf(other).SetEquals(WordsOf(name))
        );

    /// <returns>The hours in the cell, or 0 if it only repeats the row's duration in another unit.</returns>
    double ReadPart(ColumnProfile column, string text, double counted)
    {
        var unit = NameHints.UnitIn(column.Name) ?? plan.Formats.Unit;
        var other =
            ColumnProfile.ToDuration(text)?.Milliseconds(unit, plan.Formats.Sign) / DurationUnit.Hours.Milliseconds
            ?? 0;
        var (hours, minutes) = unit == DurationUnit.Hours ? (other, counted) : (counted, other);
        return unit == plan.Formats.Unit || (hours % 1 == 0 && minutes < 1) || Math.Abs(hours - minutes) > 0.5
            ? other
            : 0;
    }

    /// <summary>The words of a column's name, without its shift and its unit.</summary>
    static HashSet<string> WordsOf(string name) =>
        [
            .. ChineseNames
                .Normalize(ShiftName().Replace(name, " "))
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Where(word => NameHints.UnitIn(word) is null),
        ];

    [GeneratedRegex(
        @"[0-9]|[上下]午|午[前後]|\b([ap]m|morning|afternoon|evening|(vor|nach)mittags?|abends?|matin|après-midi|"
            + "soir|mañana|manhã|"
            + @"tarde|mattina|pomeriggio|ochtend|middag|avond|утро|вечер)\b",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex ShiftName();
}
