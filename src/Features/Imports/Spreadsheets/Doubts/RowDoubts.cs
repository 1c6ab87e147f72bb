using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Pay.Statements;

namespace Pipeline.Features.Imports.Spreadsheets.Doubts;

/// <summary>
/// Finds rows that may be paid wrongly. Whether a name or a date is unusual depends on the other rows, so it takes all
/// rows once before it judges any.
/// </summary>
sealed class RowDoubts
{
    readonly SharedNames _names = new();
    readonly StrayDates _dates = new();
    readonly Dictionary<TablePlan, TimeOffCells> _timeOff = new(ReferenceEqualityComparer.Instance);

    /// <summary>The first pass.</summary>
    public ReadRow Scan(ReadRow row)
    {
        if (row.Work is not { } work)
            return row;
        _names.Add(work.UserId);
        _dates.Add(row.Time.Begin);
        if (!_timeOff.ContainsKey(row.Plan!))
            _timeOff[row.Plan!] = new(row.Plan!);
        return row;
    }

    /// <summary>Call it for each row in order.</summary>
    /// <returns>The row with its <see cref="ReadRow.Doubts"/>.</returns>
    public ReadRow Check(ReadRow row)
    {
        if (row is not { Work: { } work, Plan: { } plan })
            return row;
        var hours = (row.Time.End - row.Time.Begin).TotalHours;
        List<(RowDoubt, string)> doubts = [];
        if (_timeOff.GetValueOrDefault(plan)?.Find(row.Source, hours) is { } cell)
            doubts.Add((new(RowDoubt.PaidTimeOff, hours), cell));
        if (row.UnusedStatus is { } status)
            doubts.Add((new(RowDoubt.StatusNotUsed, hours), status));
        if (plan.Fields.Has(TableField.UserId) && _names.IsShared(work.UserId))
            doubts.Add((new(RowDoubt.SharedRows, hours), work.UserId));
        if (_dates.FindMeant(row.Time.Begin) is { } meant)
            doubts.Add((new(RowDoubt.StrayDate, hours, meant), $"{row.Stated.Date:yyyy-MM-dd}"));
        // The first doubt is the one that a lead sees. A wrong person or date needs more than a decision to pay.
        doubts.Reverse();
        return doubts is [] ? row : row with { Doubts = doubts };
    }
}
