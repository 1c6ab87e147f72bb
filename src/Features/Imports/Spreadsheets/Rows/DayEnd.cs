namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>Keeps the last object and the status of a row that ends at midnight on the day of the work.</summary>
static class DayEnd
{
    /// <summary>
    /// More than any <see cref="Features.Imports.Spreadsheets.Cells.TaskStates.RankOf"/>. It doesn't change the pay, because stated intervals are
    /// rounded to milliseconds.
    /// </summary>
    public static readonly TimeSpan Margin = TimeSpan.FromMicroseconds(10);

    /// <param name="at">The time of one of the row's events.</param>
    public static DateTimeOffset KeepBefore(ReadRow row, DateTimeOffset at)
    {
        // Decimal hours can be slightly short in floating point.
        var slack = TimeSpan.FromMicroseconds(2);
        var end = row.Place?.Move(row.Time.End) ?? row.Time.End;
        // A new status of a row from an earlier release must follow the stored one.
        if (!row.IsStated || at < end - slack)
            return at;
        var local = TimeZoneInfo.ConvertTime(end + slack, row.Zone);
        var endsDay = row.Work!.HasOnlyDate
            ? DateOnly.FromDateTime(local.DateTime) > row.Work.End.Date
            : end > row.Time.Begin;
        var isMidnight = local.TimeOfDay < 2 * slack || row.Work.End.TimeOfDay == TimeSpan.Zero;
        return endsDay && isMidnight ? at - Margin : at;
    }
}
