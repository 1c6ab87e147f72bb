using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Accounting;

/// <summary>Describes the rows of a table for the reconciliation.</summary>
static class TableAccounting
{
    static readonly LeftOutReason RepeatedRow = new(
        "repeated_row",
        "An earlier row has the same id, or differs only in its status, so the work counts once. If it is separate "
            + "work, give each row its own id."
    );

    static readonly LeftOutReason TooLong = new(
        "too_long",
        $"A time of more than {WorkTimeline.DurationMax.TotalHours} hours isn't paid. Check the row's dates and times."
    );

    static readonly LeftOutReason MissingTime = new(
        "missing_time",
        "The row pays no hours, because its start, end or duration is empty. Fill in the cell and replace the import, "
            + "or add the hours as an entry."
    );

    public static FileRow Describe(ReadRow row, TimeZoneInfo zone)
    {
        if (row.Work is { } work)
            return new(row.Source.Location)
            {
                UserId = work.UserId,
                ProjectId = work.ProjectId,
                At = row.Time.Begin,
                Milliseconds = row.LacksTime ? null : (row.Time.End - row.Time.Begin).TotalMilliseconds,
                Objects = work.Objects,
                Omission = row.LacksTime ? MissingTime : null,
                Digest = row.LacksTime ? RowKeys.Digest(work.Id ?? $"{work.Start}\n{work.End}") : null,
                Repetition = RepeatedRow,
                Shortfall = TooLong,
            };
        // A total repeats the hours and objects of other rows.
        var stated = row.Ignored == IgnoredRows.Totals ? StatedWork.Nothing : row.Stated;
        return new(row.Source.Location)
        {
            UserId = stated.UserId,
            ProjectId = stated.ProjectId,
            At = stated.Date is { Year: > 1 and < 9999 } date
                ? new WallTime(date, TimeSpan.FromHours(12), null).In(zone)
                : null,
            Milliseconds = stated.Hours * TimeSpan.MillisecondsPerHour,
            Objects = stated.Objects,
            Digest = RowKeys.Digest(string.Join('\n', row.Source.Cells).TrimEnd()),
            Shortfall = LeftOutReason.AlreadyImported,
        };
    }

    public static LeftOutReason WhyIgnored(ReadRow row) =>
        row.Ignored switch
        {
            IgnoredRows.Totals => new("total_row", "These rows add up other rows.", false),
            IgnoredRows.TimeOff => new("time_off", "Breaks and time off aren't working time.", false),
            IgnoredRows.Unfinished => new("abandoned", "The status says that this work was never finished.", false),
            IgnoredRows.NotStarted => new("not_started", "These tasks aren't started.", false),
            IgnoredRows.WithoutPersonAndTime when row.Stated is { Hours: > 0 } or { Objects: > 0 } => new(
                "no_person_and_date",
                "The row has hours or objects, but neither a person nor a date. If it isn't a total, fill in the cells."
            ),
            _ => LeftOutReason.NoWork,
        };
}
