using Pipeline.Metrics;

namespace Pipeline.Analysis;

/// <summary>The time range and the buckets that an analysis of stored events covers.</summary>
/// <param name="From">UTC. The start of a bucket, if there are buckets.</param>
/// <param name="To">UTC and exclusive. The end of a bucket, if there are buckets.</param>
/// <param name="Unit">Null for inputs that are not a series.</param>
sealed record StoredWindow(DateTime From, DateTime To, BucketUnit? Unit, TimeZoneInfo Zone)
{
    public const int DaysDefault = 30;

    static readonly TimeSpan AggregateInterval = TimeSpan.FromMinutes(15);

    /// <summary>
    /// Resolves the requested window. By default, a series ends before the unfinished bucket, which an algorithm would
    /// mistake for a drop in the metric.
    /// </summary>
    public static StoredWindow Resolve(EventsInput input, BucketUnit? unit, TimeZoneInfo zone, DateTime now)
    {
        var to = Clamp(
            input switch
            {
                { To: { } time } => time.UtcDateTime,
                { ToDate: { } date } => TimeBuckets.Begin(date < DateOnly.MaxValue ? date.AddDays(1) : date, zone),
                { EndsNow: false } when unit is { } bucket => TimeBuckets.Begin(now, bucket, zone),
                // Round up to the end of the current 15-minute bucket, to include the latest events.
                _ => now.AddTicks(AggregateInterval.Ticks - (now.Ticks % AggregateInterval.Ticks)),
            }
        );
        var days = input.Days ?? DaysDefault;
        var from = Clamp(
            input switch
            {
                { From: { } time } => time.UtcDateTime,
                { FromDate: { } date } => TimeBuckets.Begin(date, zone),
                _ when unit is null or BucketUnit.Hour or BucketUnit.Minute => to.AddDays(-days),
                _ => TimeBuckets.DaysBefore(to, days, zone),
            }
        );
        if (from >= to || unit is not { } bucketUnit)
            return new StoredWindow(from, to, unit, zone);
        var last = TimeBuckets.Begin(to, bucketUnit, zone);
        return new StoredWindow(
            TimeBuckets.Begin(from, bucketUnit, zone),
            last == to ? to : TimeBuckets.Next(last, bucketUnit, zone),
            unit,
            zone
        );
    }

    /// <summary>Returns the starts of the buckets after the window, up to the latest supported time.</summary>
    public IEnumerable<DateTime> BucketsAfter()
    {
        for (var start = To; Unit is { } unit && start < TimeLimits.End; start = TimeBuckets.Next(start, unit, Zone))
            yield return start;
    }

    /// <summary>Returns each time's local date, or null for hours and minutes, which a date can't identify.</summary>
    public IReadOnlyList<string>? GetLocalDates(IEnumerable<DateTime> starts) =>
        Unit is BucketUnit.Hour or BucketUnit.Minute
            ? null
            :
            [
                .. starts.Select(start =>
                    TimeZoneInfo.ConvertTimeFromUtc(start, Zone).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture)
                ),
            ];

    /// <summary>Clamps a time to the range of valid event timestamps.</summary>
    static DateTime Clamp(DateTime time) =>
        time < TimeLimits.Beginning ? TimeLimits.Beginning
        : time > TimeLimits.End ? TimeLimits.End
        : time;
}
