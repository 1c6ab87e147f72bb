using System.Collections.Concurrent;

namespace Pipeline.Oracle;

public enum BucketSize
{
    Hour,
    Day,
    Week,
    Month,
}

/// <summary>One bucket of a series.</summary>
/// <param name="Start">
/// The calendar start of the bucket, in UTC. It is earlier than <paramref name="Window"/> if the query's window starts
/// inside the bucket.
/// </param>
/// <param name="Window">The part of the bucket inside the query's window.</param>
public sealed record Bucket(DateTimeOffset Start, Window Window, ExpectedMetrics Metrics);

/// <summary>
/// Computes the buckets of a time zone by stepping through time in 15-minute steps. That needs no special rules for
/// days of 23 or 25 hours, midnights that daylight saving time skips, or offsets of :30 and :45.
/// </summary>
static class Buckets
{
    static readonly TimeSpan Step = TimeSpan.FromMinutes(15);

    /// <summary>
    /// No clock change goes back further than this. A date that starts a second time within this range is still the
    /// same day.
    /// </summary>
    const int LookbackSteps = 12;

    /// <summary>Cached, because the computation is slow and many queries use the same window.</summary>
    static readonly ConcurrentDictionary<
        (DateTimeOffset, DateTimeOffset, BucketSize, string),
        IReadOnlyList<(DateTimeOffset Start, DateTimeOffset From, DateTimeOffset To)>
    > Cache = new();

    /// <summary>Returns each bucket that overlaps [from, to), with its start and the part inside that range.</summary>
    public static IReadOnlyList<(DateTimeOffset Start, DateTimeOffset From, DateTimeOffset To)> Overlapping(
        DateTimeOffset from,
        DateTimeOffset to,
        BucketSize size,
        TimeZoneInfo zone
    ) => Cache.GetOrAdd((from, to, size, zone.Id), _ => [.. Walk(from, to, size, zone)]);

    static IEnumerable<(DateTimeOffset Start, DateTimeOffset From, DateTimeOffset To)> Walk(
        DateTimeOffset from,
        DateTimeOffset to,
        BucketSize size,
        TimeZoneInfo zone
    )
    {
        var start = from;
        while (!IsBucketStart(start, size, zone))
            start -= Step;
        var inside = from;
        for (var at = from + Step; at <= to; at += Step)
        {
            if (at < to && !IsBucketStart(at, size, zone))
                continue;
            yield return (start.ToUniversalTime(), inside.ToUniversalTime(), at.ToUniversalTime());
            start = inside = at;
        }
    }

    static bool IsBucketStart(DateTimeOffset at, BucketSize size, TimeZoneInfo zone)
    {
        var (local, before) = (TimeZoneInfo.ConvertTime(at, zone), TimeZoneInfo.ConvertTime(at - Step, zone));
        if (size == BucketSize.Hour)
            return local.Minute == 0 || local.Hour != before.Hour;
        return local.Date != before.Date
            && Enumerable
                .Range(1, LookbackSteps)
                .All(back => Label(at - (back * Step), size, zone) < Label(at, size, zone));
    }

    /// <summary>The date, the Monday of its week, or the first of its month.</summary>
    static DateTime Label(DateTimeOffset at, BucketSize size, TimeZoneInfo zone)
    {
        var date = TimeZoneInfo.ConvertTime(at, zone).Date;
        if (size == BucketSize.Month)
            return new DateTime(date.Year, date.Month, 1);
        return size == BucketSize.Day ? date : date.AddDays(-(((int)date.DayOfWeek + 6) % 7));
    }
}
