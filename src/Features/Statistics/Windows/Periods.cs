namespace Pipeline.Features.Statistics.Windows;

/// <summary>Named windows, such as last month, and the window that a report is compared with.</summary>
static class Periods
{
    /// <param name="name">A value that <see cref="WindowQuery.Period"/> allows.</param>
    /// <param name="now">The end of the current 15-minute bucket. A period that includes today ends there.</param>
    public static (DateTime From, DateTime To) Resolve(string name, DateTime now, TimeZoneInfo zone)
    {
        var today = DateOf(now.AddTicks(-1), zone);
        var monday = today.AddDays(-(((int)today.DayOfWeek + 6) % 7));
        var firstOfMonth = today.AddDays(1 - today.Day);
        (DateOnly First, DateOnly? End) dates = name switch
        {
            "today" => (today, null),
            "yesterday" => (today.AddDays(-1), today),
            "this_week" => (monday, null),
            "last_week" => (monday.AddDays(-7), monday),
            "this_month" => (firstOfMonth, null),
            "last_month" => (firstOfMonth.AddMonths(-1), firstOfMonth),
            "last_7_days" => (today.AddDays(-6), null),
            "last_30_days" => (today.AddDays(-29), null),
            "last_90_days" => (today.AddDays(-89), null),
            _ => throw new ArgumentOutOfRangeException(nameof(name), name, "Unknown period."),
        };
        return (TimeBuckets.Begin(dates.First, zone), dates.End is { } end ? TimeBuckets.Begin(end, zone) : now);
    }

    /// <summary>
    /// The window before this one. If a period is still in progress, the previous one ends at the same point, so Monday
    /// to Wednesday noon is compared with last Monday to Wednesday noon.
    /// </summary>
    public static (DateTime From, DateTime To) Previous(
        (DateTime From, DateTime To) window,
        string? name,
        TimeZoneInfo zone
    )
    {
        var (first, end) = (DateOf(window.From, zone), DateOf(window.To, zone));
        if (TimeBuckets.Begin(first, zone) != window.From)
            return (window.From - (window.To - window.From), window.From);
        var timeOfDay = window.To - TimeBuckets.Begin(end, zone);
        if (name is null or "last_month" && first.Day == 1 && end.Day == 1 && timeOfDay == TimeSpan.Zero)
        {
            var months = ((end.Year - first.Year) * 12) + end.Month - first.Month;
            return (TimeBuckets.Begin(first.AddMonths(-months), zone), window.From);
        }
        var wholeDays = end.DayNumber - first.DayNumber;
        var previousFirst = name switch
        {
            "this_month" => first.AddMonths(-1),
            "this_week" => first.AddDays(-7),
            _ => first.AddDays(-wholeDays - (timeOfDay > TimeSpan.Zero ? 1 : 0)),
        };
        var previousTo = TimeBuckets.Begin(previousFirst.AddDays(wholeDays), zone) + timeOfDay;
        return (TimeBuckets.Begin(previousFirst, zone), previousTo < window.From ? previousTo : window.From);
    }

    /// <returns>Null if the window is open or spans decades, which leaves no room for another one before it.</returns>
    public static MetricsQuery? PreviousQuery(MetricsQuery query, string? name, TimeZoneInfo zone)
    {
        var (from, to) = (query.Edges[0], query.Edges[^1]);
        if (to - from > from - TimeLimits.Beginning)
            return null;
        var previous = Previous((from, to), name, zone);
        return query with { Edges = [previous.From, previous.To] };
    }

    public static DateOnly DateOf(DateTime time, TimeZoneInfo zone) =>
        DateOnly.FromDateTime(TimeZoneInfo.ConvertTimeFromUtc(DateTime.SpecifyKind(time, DateTimeKind.Utc), zone));
}
