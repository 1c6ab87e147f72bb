using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Pay.Statements;

namespace Pipeline.Features.Imports.Spreadsheets.Doubts;

/// <summary>
/// Finds rows that count, but may be paid wrongly. It never changes how a row is read. Whether a name or a date is
/// unusual depends on the other rows, so it takes all rows twice, in order.
/// </summary>
sealed class RowDoubts(TablePlan plan)
{
    readonly SharedNames _names = new();
    readonly StrayDates _dates = new();
    readonly TimeOffCells _timeOff = new(plan);
    readonly UnusedHours _unused = new(plan);
    readonly OrderedDictionary<string, (RowRanges Rows, double Hours, string Example)> _found = [];

    /// <summary>The indexes of the columns that the warning about unused hours covers.</summary>
    public HashSet<int> ColumnsWithHours { get; } = [];

    /// <summary>The first pass.</summary>
    /// <param name="row">A row with work.</param>
    public void Scan(ReadRow row)
    {
        _names.Add(row.Work!.UserId);
        _dates.Add(row.Time.Begin);
        ColumnsWithHours.UnionWith(_unused.Find(row).Columns);
    }

    /// <summary>The second pass.</summary>
    /// <returns>The row with its <see cref="ReadRow.Doubts"/>.</returns>
    public ReadRow Check(ReadRow row)
    {
        if (row.Work is not { } work)
            return row;
        var hours = (row.Time.End - row.Time.Begin).TotalHours;
        List<(RowDoubt, string)> doubts = [];
        if (plan.Fields.Has(TableField.UserId) && _names.IsShared(work.UserId))
            doubts.Add((new(RowDoubt.SharedRows, hours), work.UserId));
        if (_timeOff.Find(row.Source, hours) is { } cell)
            doubts.Add((new(RowDoubt.PaidTimeOff, hours), cell));
        if (_dates.FindMeant(row.Time.Begin) is { } meant)
            doubts.Add((new(RowDoubt.StrayDate, hours, meant), $"{row.Stated.Date:yyyy-MM-dd}"));
        if (ColumnsWithHours.Count > 0 && _unused.Find(row) is (> 0 and var unused, var columns))
            doubts.Add(
                (
                    new(RowDoubt.UnusedHours, unused),
                    string.Join(", ", columns.Select(i => plan.Names[i] is "" ? $"{i + 1}" : plan.Names[i]))
                )
            );
        return doubts is [] ? row : row with { Doubts = doubts };
    }

    /// <summary>Adds the doubts of a row to the warnings. Call it only if the row counts.</summary>
    public void Report(ReadRow row)
    {
        foreach (var ((reason, hours, _), example) in row.Doubts)
        {
            var found = _found.TryGetValue(reason, out var before) ? before : (Rows: new(), Hours: 0, Example: example);
            found.Rows.Add(row.Source.Location);
            _found[reason] = found with { Hours = found.Hours + hours };
        }
    }

    public IEnumerable<ImportWarning> Warnings =>
        from doubt in _found
        let found = doubt.Value
        select new ImportWarning(
            doubt.Key,
            $"{RowDoubt.Describe(doubt.Key)} One example is {NearNames.Shown(found.Example)}. "
                + $"This applies to {found.Hours:0.##} h in {found.Rows}."
        );
}
