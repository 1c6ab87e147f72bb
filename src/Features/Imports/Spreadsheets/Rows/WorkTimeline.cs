namespace Pipeline.Features.Imports.Spreadsheets.Rows;

/// <summary>
/// Assigns a start and an end to each row. Rows that have only a date are placed one after another from the morning on,
/// so that their times don't overlap.
/// </summary>
/// <param name="today">
/// How long each user worked today, over all rows. Today's work starts early enough to be finished by now.
/// </param>
sealed class WorkTimeline(
    TimeZoneInfo tableZone,
    DateTimeOffset now,
    IReadOnlyDictionary<string, TimeSpan>? today = null
)
{
    /// <summary>
    /// The longest that one person can plausibly work at a time. A longer duration means that a tool was left open, or
    /// that the row covers a whole week.
    /// </summary>
    public static readonly TimeSpan DurationMax = TimeSpan.FromHours(16);

    /// <summary>
    /// When work without a time of day starts. It is early enough for a long day, and late enough to be the same date
    /// in other time zones.
    /// </summary>
    public static readonly TimeSpan DayStart = TimeSpan.FromHours(8);

    /// <summary>Ingest rejects events that are further in the future.</summary>
    static readonly TimeSpan FutureMax = TimeSpan.FromHours(24);

    static readonly RowError BreakTooLong = new("break_too_long", "The break is longer than the working time.");

    readonly DateOnly _today = DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(now, tableZone).DateTime);
    readonly Dictionary<(string UserId, DateOnly Day), TimeSpan> _worked = [];

    /// <summary>How long each user worked today in the rows so far.</summary>
    public IReadOnlyDictionary<string, TimeSpan> WorkedToday =>
        _worked.Where(t => t.Key.Day == _today).ToDictionary(t => t.Key.UserId, t => t.Value);

    /// <returns>Null, or why the row's times are invalid.</returns>
    public RowError? Place(WorkEntry work, TimeZoneInfo zone, out (DateTimeOffset Begin, DateTimeOffset End) time) =>
        Compute(work, zone, out time)
        ?? (
            time.End > now + FutureMax
                ? new RowError(
                    "in_future",
                    $"{time.End.UtcDateTime:yyyy-MM-dd} is in the future. If day and month are swapped, add the "
                        + "parameter date_order=dmy or date_order=mdy."
                )
                : null
        );

    RowError? Compute(WorkEntry work, TimeZoneInfo zone, out (DateTimeOffset Begin, DateTimeOffset End) time)
    {
        var duration = work.Milliseconds is { } ms ? TimeSpan.FromMilliseconds(ms) - work.Break : TimeSpan.Zero;
        time = default;
        if (duration < TimeSpan.Zero)
            return BreakTooLong;
        if (duration > DurationMax && (work.End.TimeOfDay is null || work.Objects > 1))
            return TooLong(
                $"{duration.TotalHours:0.#} hours is more than the limit of {DurationMax.TotalHours} per person "
                    + "and day. Use one row per day."
            );
        if (work.End.TimeOfDay is not null)
        {
            var end = work.End.In(zone);
            time = (work.Milliseconds is null && work.Start is { } start ? start.In(zone) : end - duration, end);
            if (time.Begin > end)
                return new RowError("ends_before_start", "The end time is before the start time.");
            if (work.Milliseconds is null)
                time.Begin += work.Break;
            return time.Begin > end ? BreakTooLong
                : end - time.Begin > DurationMax && work is { Objects: 0, Status: null }
                    ? TooLong(
                        $"{(end - time.Begin).TotalHours:0.#} hours is more than the limit of "
                            + $"{DurationMax.TotalHours} at a time. Check the row's dates and times."
                    )
                : null;
        }
        if (work.Start is { } startTime)
        {
            time = (startTime.In(zone), startTime.In(zone) + duration);
            return null;
        }
        var day = (work.UserId, work.End.Date);
        var before = _worked.GetValueOrDefault(day);
        if (before + duration > DurationMax)
            return DayTooLong(work);
        _worked[day] = before + duration;
        var begin = BeginOf(work, zone) + before;
        time = (begin, begin + duration);
        return null;
    }

    /// <summary>The morning, or earlier on the same day if today's work wouldn't be finished by now.</summary>
    DateTimeOffset BeginOf(WorkEntry work, TimeZoneInfo zone)
    {
        var morning = (work.End with { TimeOfDay = DayStart }).In(zone);
        if (work.End.Date != _today || today is null)
            return morning;
        var latest = now - today.GetValueOrDefault(work.UserId);
        var midnight = (work.End with { TimeOfDay = TimeSpan.Zero }).In(zone);
        return morning <= latest ? morning
            : latest > midnight ? latest
            : midnight;
    }

    public static RowError DayTooLong(WorkEntry work) =>
        TooLong(
            $"With this row, {work.UserId} would have more than {DurationMax.TotalHours} hours on "
                + $"{work.End.Date:yyyy-MM-dd}. Check that day's durations in this and earlier imports."
        );

    static RowError TooLong(string detail) => new("too_long", detail);
}
