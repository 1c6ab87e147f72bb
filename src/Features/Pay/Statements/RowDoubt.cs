namespace Pipeline.Features.Pay.Statements;

/// <summary>Why an imported row may be paid wrongly. It is stored with the row, so it must not quote a cell.</summary>
/// <param name="Hours">The row's hours. For <see cref="UnusedHours"/>, the hours that don't count.</param>
/// <param name="MeantAt">For a stray date, the time of the neighboring row, whose month may lack the hours.</param>
sealed record RowDoubt(string Reason, double Hours, DateTimeOffset? MeantAt = null)
{
    public const string SharedRows = "shared_rows",
        PaidTimeOff = "paid_time_off",
        StatusNotUsed = "status_not_used",
        StrayDate = "stray_date",
        UnusedHours = "unused_hours";

    /// <summary>Whether the doubt comes from a cell that isn't part of the row's key.</summary>
    public static bool IsFromCell(string reason) => reason is PaidTimeOff or StatusNotUsed;

    /// <summary>Explains the doubt about a row that doesn't count yet.</summary>
    public static string DescribeHeld(string reason) =>
        reason switch
        {
            SharedRows => "The row seems to name several people. Count it, dismiss it, or enter the right people.",
            PaidTimeOff => "The row seems to be time off or a break. Count it if it is paid, or dismiss it.",
            StrayDate => "The date is far from all others in the file. Count the row, dismiss it, or enter the right "
                + "date.",
            _ => "The row's status may mean that it isn't paid. Count it or dismiss it. If the column doesn't "
                + "matter, add the parameter status= (with no value).",
        };

    /// <summary>Explains the doubt about rows that count.</summary>
    public static string Describe(string reason) =>
        reason switch
        {
            SharedRows => "Rows that seem to name several people count for one more person with that name. "
                + "Give each person their own row.",
            PaidTimeOff =>
                "Rows that seem to be time off or breaks count as working time. Remove those that shouldn't be paid.",
            StatusNotUsed => "Rows count although their status may mean that they aren't paid.",
            StrayDate => "Some dates are far from all others in the file, so their hours count in another month. "
                + "Check them for typing mistakes.",
            _ => "Some rows have further shifts, or hours and minutes in two columns, and only one part counts. "
                + "Give each shift its own row, or add a column with the sum and use it as the duration.",
        };
}
