using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Spreadsheets.Questions;

/// <param name="Start">In hours since midnight, like <paramref name="End"/>.</param>
/// <param name="Columns">The unused columns of its start and end. Empty for the shift that is used.</param>
sealed record Shift(double Start, double End, params int[] Columns)
{
    public double Hours => End - Start;
}

/// <summary>Finds the shifts in a row's cells, including those in unused columns.</summary>
sealed class Shifts(TablePlan plan)
{
    /// <summary>The unused columns that may have times, with each start before its end.</summary>
    readonly ColumnProfile[] _columns = PairUp([
        .. from name in plan.Names.Index()
        let column = new ColumnProfile(name.Index, name.Item, [])
        where !plan.Fields.FieldsAt(name.Index).Any() && !column.Has(NameHint.Break | NameHint.Unrelated)
        where column.Has(NameHint.Start | NameHint.End) || !column.Has(NameHint.Duration | NameHint.Derived)
        select column,
    ]);

    /// <summary>The names of the time columns in use, without their numbers.</summary>
    readonly string[] _used =
    [
        .. TableFields
            .All.Where(f => f.IsTime())
            .Select(plan.Fields.IndexOf)
            .OfType<int>()
            .Select(i => Stem(plan.Names[i])),
    ];

    /// <returns>Shifts that don't overlap, starting with the one that is used.</returns>
    public List<Shift> Find(ReadRow row)
    {
        List<Shift> shifts = [];
        if (row.Work is { Start: { } began, End.TimeOfDay: not null } work)
        {
            var from = began.TimeOfDay!.Value.TotalHours;
            shifts.Add(new(from, from + (work.End.In(row.Zone) - began.In(row.Zone)).TotalHours));
        }
        var ownEnd = shifts.FirstOrDefault()?.End;
        (ColumnProfile Column, ParsedTime Time)? open = null;
        foreach (var column in _columns)
        {
            if (ReadClock(column, row.Source.At(column.Index)) is not { TimeOfDay.TotalHours: var to } time)
                continue;
            // Without a hint in their names, two times are a shift only if they follow the one that is used.
            if (
                open is ({ } first, { TimeOfDay.TotalHours: var from })
                && (first.Has(NameHint.Start) || column.Has(NameHint.End) || from >= ownEnd)
            )
            {
                if (to < from)
                    to += time.MayBeAfternoon && from < 13 && from - to < 12 ? 12 : 24;
                if (to - from is > 0 and <= 16 && shifts.TrueForAll(s => to <= s.Start || from >= s.End))
                    shifts.Add(new(from, to, first.Index, column.Index));
                open = null;
            }
            else
                open = column.Has(NameHint.End) && !column.Has(NameHint.Start) ? null : (column, time);
        }
        return shifts;
    }

    /// <summary>A time with a date may be that of a review, except in a column such as <c>Start 2</c>.</summary>
    ParsedTime? ReadClock(ColumnProfile column, string text) =>
        (text.Contains(':') || (text.Length > 0 && column.Has(NameHint.Start | NameHint.End)))
        && ColumnProfile.ParseTime(text) is { } time
        && (!time.HasDate || _used.Contains(Stem(column.Name)))
            ? time
            : null;

    static string Stem(string name) => string.Concat(name.Where(char.IsLetter)).ToLowerInvariant();

    static ColumnProfile[] PairUp(ColumnProfile[] columns)
    {
        var starts = columns.Where(c => c.Has(NameHint.Start) && !c.Has(NameHint.End)).ToList();
        var ends = columns.Where(c => c.Has(NameHint.End) && !c.Has(NameHint.Start)).ToList();
        return starts.Count == ends.Count
            ? [.. starts.Zip(ends, (start, end) => new[] { start, end }).SelectMany(pair => pair).Union(columns)]
            : columns;
    }
}
