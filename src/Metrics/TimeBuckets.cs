namespace Pipeline.Metrics;

enum BucketUnit
{
    Hour,
    Day,
    Week,
    Month,

    /// <summary>Only for single events, not for aggregates.</summary>
    Minute,
}

/// <summary>
/// Splits a window into the hours, days, weeks (from Monday) or months of a time zone. Aggregates are stored in
/// 15-minute buckets, which align with every zone in use today.
/// </summary>
static class TimeBuckets
{
    public const int BucketsMax = 1000;

    /// <summary>The minutes of a day on which the clocks are set back.</summary>
    public const int MinutesMax = 25 * 60;

    static readonly TimeSpan Step = TimeSpan.FromMinutes(15),
        Hour = TimeSpan.FromHours(1),
        Day = TimeSpan.FromDays(1);

    /// <param name="from">UTC, a whole minute.</param>
    /// <param name="to">UTC, a whole minute, and later than <paramref name="from"/>.</param>
    /// <returns>
    /// The start of the window, every bucket boundary and the end, in UTC. Null if there would be more than <see
    /// cref="BucketsMax"/> buckets, or <see cref="MinutesMax"/> minutes.
    /// </returns>
    public static List<DateTime>? Edges(DateTime from, DateTime to, BucketUnit unit, TimeZoneInfo zone)
    {
        var edges = new List<DateTime> { from };
        for (var edge = Next(from, unit, zone); edge < to; edge = Next(edge, unit, zone))
        {
            edges.Add(edge);
            if (edges.Count > (unit == BucketUnit.Minute ? MinutesMax : BucketsMax))
                return null;
        }
        edges.Add(to);
        return edges;
    }

    /// <summary>
    /// The start of a local date, in UTC. If midnight occurs twice, this is the first one. If the clocks skip midnight,
    /// it is the moment when they first show the date.
    /// </summary>
    public static DateTime Begin(DateOnly date, TimeZoneInfo zone)
    {
        var midnight = date.ToDateTime(TimeOnly.MinValue, DateTimeKind.Utc);
        // No event is older than the year 2000, and the calendar ends in 9999.
        if (date.Year is < 2000 or 9999)
            return midnight;
        var noonBefore = midnight - (Day / 2);
        return Next(FloorToStep(noonBefore - zone.GetUtcOffset(noonBefore)), BucketUnit.Day, zone);
    }

    /// <summary>
    /// The start of the local day that is this many calendar days before a time. A day of 23 or 25 hours counts as one.
    /// </summary>
    public static DateTime DaysBefore(DateTime time, int days, TimeZoneInfo zone) =>
        Begin(DateOnly.FromDateTime(Local(time, zone)).AddDays(-days), zone);

    /// <summary>The start of the bucket that contains a time.</summary>
    public static DateTime Begin(DateTime time, BucketUnit unit, TimeZoneInfo zone)
    {
        if (unit == BucketUnit.Minute)
            return time.AddTicks(-(time.Ticks % TimeSpan.TicksPerMinute));
        if (unit != BucketUnit.Hour)
            return Begin(DateOnly.FromDateTime(DateOf(time, unit, zone)), zone);
        var hour = FloorToStep(time);
        while (!BeginsHour(hour, zone))
            hour -= Step;
        return hour;
    }

    /// <summary>
    /// The next time at which a new minute, or local hour, day, week or month starts, even if the clocks skip midnight.
    /// </summary>
    public static DateTime Next(DateTime after, BucketUnit unit, TimeZoneInfo zone)
    {
        if (unit == BucketUnit.Minute)
            return Begin(after, unit, zone).AddMinutes(1);
        after = FloorToStep(after);
        if (unit == BucketUnit.Hour)
        {
            var hour = after + Step;
            while (!BeginsHour(hour, zone))
                hour += Step;
            return hour;
        }
        // Jump close to the next boundary, then step by 15 minutes. If the zone skipped a whole day, step all the way.
        var today = DateOf(after, unit, zone);
        var local = Local(after, zone);
        var days = unit switch
        {
            BucketUnit.Week => 7 - DayOfWeek(after, zone),
            BucketUnit.Month => DateTime.DaysInMonth(local.Year, local.Month) + 1 - local.Day,
            _ => 1,
        };
        var edge = FloorToStep(after + (Day * days) - local.TimeOfDay - (3 * Hour));
        if (edge <= after || DateOf(edge, unit, zone) > today)
            edge = after + Step;
        // A date that repeats because the clocks were set back is not a new day.
        while (DateOf(edge, unit, zone) <= today)
            edge += Step;
        return edge;
    }

    /// <summary>An hour that repeats is two buckets. An hour that repeats in part is one longer bucket.</summary>
    static bool BeginsHour(DateTime utc, TimeZoneInfo zone) =>
        Local(utc, zone) is { Minute: 0 } || Local(utc, zone).Hour != Local(utc - Step, zone).Hour;

    /// <summary>The local date, or the first date of its week or month.</summary>
    static DateTime DateOf(DateTime utc, BucketUnit unit, TimeZoneInfo zone)
    {
        var date = Local(utc, zone).Date;
        return date.AddDays(
            unit switch
            {
                BucketUnit.Week => -DayOfWeek(utc, zone),
                BucketUnit.Month => 1 - date.Day,
                _ => 0,
            }
        );
    }

    /// <summary>Monday is 0.</summary>
    static int DayOfWeek(DateTime utc, TimeZoneInfo zone) => ((int)Local(utc, zone).DayOfWeek + 6) % 7;

    static DateTime Local(DateTime utc, TimeZoneInfo zone) => TimeZoneInfo.ConvertTimeFromUtc(utc, zone);

    static DateTime FloorToStep(DateTime time) => time.AddTicks(-(time.Ticks % Step.Ticks));
}
