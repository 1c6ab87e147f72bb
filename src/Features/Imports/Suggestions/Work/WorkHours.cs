using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Suggestions.Work;

/// <summary>
/// A column that may hold how long the work of a row took. Its unit is the one that agrees with the start and end, or
/// else the largest in which most days have at most 16 hours.
/// </summary>
/// <param name="Unit">The unit of values that have none.</param>
/// <param name="Hours">The value in each of the first rows.</param>
/// <param name="NeedsUnit">Whether some values have no unit of their own.</param>
sealed record WorkHours(ColumnProfile Column, DurationUnit Unit, double?[] Hours, bool NeedsUnit)
{
    const double DayHoursMax = 16;

    const NameHint Excluded = NameHint.Break | NameHint.Unrelated | NameHint.Derived;

    /// <summary>
    /// Whether there is evidence that it holds durations, such as its name or format, besides the size of its numbers.
    /// </summary>
    public bool IsClear { get; private init; }

    /// <summary>Whether the unit was guessed from the size of the numbers alone.</summary>
    public bool IsUnitGuessed { get; private init; }

    /// <summary>The candidates, starting with the best.</summary>
    /// <param name="days">The person and day of each row.</param>
    public static List<WorkHours> Find(MappingDraft draft, TableColumns named, WorkTimes times, string[] days)
    {
        var (chosen, span) = (draft.Table.At(named.IndexOf(TableField.Duration)), times.Span);
        if (draft.WithPreset.ColumnOf(TableField.Duration) is not null)
            return chosen is null ? [] : [Of(chosen, draft.WithPreset.Unit, span, days) with { IsClear = true }];
        var candidates =
            from column in draft.Table.Columns
            where column.Content is Content.Numbers or Content.Clocks or Content.Durations
            where !times.Clocks.Contains(column) && !column.Has(Excluded)
            where named.FieldsAt(column.Index).All(field => field == TableField.Duration || field.IsTime())
            let hours = Of(column, draft.Requested.Unit, span, days)
            let isNamed = column == chosen || column.Has(NameHint.Duration | NameHint.Time)
            where hours.Hours.Any(value => value > 0) && !IsRunningNumber(hours.Hours, isNamed)
            // If the rows have a start and an end, skip columns that contradict them, such as a break or the day's
            // total.
            where
                !times.HasSpan
                || (isNamed ? Fits(hours.Hours, span, column == chosen ? 0.05 : 0.5) : Matches(hours.Hours, span))
            let isClear = isNamed || times.HasSpan || column.Content != Content.Numbers
            where isClear || MayBeHours(hours)
            select hours with
            {
                IsClear = isClear,
            };
        // Of several columns with hours, the largest is usually the sum of the others.
        return
        [
            .. candidates
                .OrderByDescending(c => c.IsClear)
                .ThenByDescending(c => c.Hours.Median() <= DayHoursMax)
                .ThenByDescending(c => c.Column == chosen && named.Problem?.Parameter != "duration")
                .ThenByDescending(c => c.Column.Has(NameHint.Duration))
                .ThenByDescending(c => c.Column.Values.Count * 2 > draft.Table.RowCount)
                .ThenByDescending(c => Math.Round(c.Hours.Sum() ?? 0)),
        ];
    }

    static WorkHours Of(ColumnProfile column, DurationUnit? given, double?[] span, string[] days)
    {
        var durations = column.Cells.Take(ColumnProfile.ParsedMax).Select(ColumnProfile.ToDuration).ToList();
        var sign = column.Values.Any(text => text.Contains('.')) ? DecimalSign.Point : DecimalSign.Comma;
        var needsUnit = durations.Exists(duration => duration is { NeedsUnit: true });
        WorkHours In(DurationUnit unit) =>
            new(column, unit, [.. durations.Select(d => d?.Hours(unit, sign))], needsUnit);
        if ((given ?? NameHints.UnitIn(column.Name) ?? (needsUnit ? null : DurationUnit.Hours)) is { } known)
            return In(known);
        var readings = DurationUnit.All.Select(In).ToList();
        if (readings.Find(reading => Matches(reading.Hours, span)) is { } matching)
            return matching;
        // Values such as 2.5 are hours even if a day's sum is too long, because a table without a person column may
        // combine several people's work.
        var hours = readings[0];
        var hasParts = hours.Hours.Quantile(0.9) <= 12 && hours.Hours.Any(value => value % 1 > 0);
        var guessed =
            hasParts && DayTotals(hours.Hours, days).Median() <= 4 * DayHoursMax
                ? hours
                : readings.Find(reading => DayTotals(reading.Hours, days).Quantile(0.75) <= DayHoursMax) ?? hours;
        return guessed with { IsUnitGuessed = true };
    }

    static IEnumerable<double?> DayTotals(double?[] hours, string[] days) =>
        hours
            .Zip(days)
            .Where(row => row.First > 0)
            .GroupBy(row => row.Second, row => row.First)
            .Select(day => day.Sum());

    /// <summary>
    /// Whether numbers in a column without a helpful name could be hours or multiples of five minutes, and aren't ids,
    /// week numbers or amounts.
    /// </summary>
    static bool MayBeHours(WorkHours hours) =>
        (
            hours.Unit == DurationUnit.Hours
            || (hours.Unit == DurationUnit.Minutes && hours.Column.Share(text => text is [.., '0' or '5']) == 1)
        )
        && hours.Hours.Quantile(0.9) <= DayHoursMax
        && !hours.Column.Has(NameHint.Id | NameHint.Detail | NameHint.Label | NameHint.Count | NameHint.Person)
        && hours.Column.Share(text => text.StartsWith('-')) == 0;

    /// <summary>Whether the values only grow, as row numbers and running totals do.</summary>
    static bool IsRunningNumber(double?[] hours, bool isNamed) =>
        hours.OfType<double>().ToList() is { Count: >= 6 } values
        && values.Zip(values.Skip(1)).All(pair => pair.First < pair.Second)
        && !(isNamed && values[^1] <= DayHoursMax);

    /// <summary>Whether the durations are the time from start to end, perhaps without a break.</summary>
    static bool Matches(double?[] hours, double?[] span) =>
        Samples.Share(hours, span, (length, whole) =>
            length <= whole + Math.Min(0.06, whole / 4) && length >= whole * 0.75
        ) >= 0.8;

    /// <summary>
    /// Whether most durations are at least this share of the time from start to end, and exceed it by at most half an
    /// hour.
    /// </summary>
    static bool Fits(double?[] hours, double?[] span, double share) =>
        Samples.Share(hours, span, (length, whole) => length <= whole + 0.5 && length >= whole * share)
            is >= 0.7
                or double.NaN;
}
