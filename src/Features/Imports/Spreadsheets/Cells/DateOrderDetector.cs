namespace Pipeline.Features.Imports.Spreadsheets.Cells;

/// <summary>Finds the order of day, month and year that fits all dates of a table.</summary>
sealed class DateOrderDetector
{
    DateOrder _candidates = DateOrder.Any;
    bool _allHaveDots = true;

    /// <summary>The first date whose meaning depends on the order.</summary>
    string? _ambiguous;

    /// <summary>
    /// The last date that ruled out an order, and the first date that fits none of the remaining orders.
    /// </summary>
    string? _deciding,
        _conflicting;

    public void Add(string location, string text, ParsedTime time)
    {
        if (time.Orders == DateOrder.Any)
            return;
        _allHaveDots &= time.HasDots;
        if (
            !IsSingle(time.Orders)
            && (
                time.Orders.HasFlag(DateOrder.YearFirst)
                || time.Date(DateOrder.DayFirst) != time.Date(DateOrder.MonthFirst)
            )
        )
            _ambiguous ??= $"{text} ({location})";
        var remaining = _candidates & time.Orders;
        if (remaining == DateOrder.None)
            _conflicting ??= $"{text} ({location})";
        else if (remaining != _candidates)
            (_candidates, _deciding) = (remaining, $"{text} ({location})");
    }

    /// <param name="specified">The <c>date_order</c> parameter, or None.</param>
    /// <returns>Null, or why the order can't be determined.</returns>
    public Problem? Resolve(DateOrder specified, out DateOrder order)
    {
        order = specified;
        if (specified != DateOrder.None)
            return null;
        order =
            IsSingle(_candidates) ? _candidates
            : _ambiguous is null || (_allHaveDots && _candidates.HasFlag(DateOrder.DayFirst)) ? DateOrder.DayFirst
            : DateOrder.None;
        return _conflicting is not null
                ? Ambiguous($"The dates {_deciding} and {_conflicting} have day and month in a different order.")
            : order == DateOrder.None ? Ambiguous($"The date {_ambiguous} is ambiguous.")
            : null;
    }

    static bool IsSingle(DateOrder orders) => System.Numerics.BitOperations.IsPow2((int)orders);

    static Problem Ambiguous(string reason) =>
        TableProblems.Ambiguous(
            "date_order",
            $"{reason} Add the parameter date_order=dmy if the day comes first, or date_order=mdy if the month does."
        );
}
