namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>
/// If a row ends at midnight, moves its last object and its status to just before midnight, so that they count on the
/// day of the work.
/// </summary>
static class DayEnd
{
    /// <summary>
    /// How far the events are moved. It is more than the microseconds that <see
    /// cref="Features.Imports.Spreadsheets.Cells.TaskStates.RankOf"/> adds to a status. It doesn't change the pay,
    /// because stated intervals are rounded to milliseconds.
    /// </summary>
    public static readonly TimeSpan Margin = TimeSpan.FromMicroseconds(10);

    /// <param name="at">The time of one of the row's events.</param>
    public static DateTimeOffset KeepBefore(ReadRow row, DateTimeOffset at)
    {
        // Floating-point rounding of decimal hours can put the end slightly before midnight.
        var slack = TimeSpan.FromMicroseconds(2);
        var end = row.Place?.Move(row.Time.End) ?? row.Time.End;
        // Don't move the events of a row that an earlier release stored. Its new status must not get an earlier time
        // than the stored one.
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
