using Pipeline.Hosting.Http;

namespace Pipeline.Sinks.Queries;

/// <summary>Parses time and time zone parameters. Times must align with the 15-minute buckets.</summary>
static class TimeParameters
{
    public const int MaxDays = 36_600;

    public static readonly TimeSpan Step = TimeSpan.FromMinutes(15);

    /// <summary>Parses a time on a 15-minute boundary. Null yields <paramref name="defaultTime"/>.</summary>
    /// <param name="zone">The time zone of a date without a time. Null rejects such dates.</param>
    /// <param name="step">Another interval than 15 minutes that the time must be a multiple of.</param>
    public static Problem? Read(
        string? text,
        string name,
        DateTime defaultTime,
        out DateTime time,
        TimeZoneInfo? zone = null,
        TimeSpan? step = null
    )
    {
        time = defaultTime;
        if (text is null)
            return null;
        if (!QueryTime.TryRead(zone is null ? text : ExpandDate(text, zone, isEnd: name == "to"), out var us))
            return QueryTime.Invalid(name, acceptsDate: zone is not null);
        var stepUs = (long)(step ?? Step).TotalMicroseconds;
        var nearest = Math.Min((long)Math.Round(us / (double)stepUs) * stepUs, QueryTime.CalendarEndUs - stepUs);
        if (nearest != us)
            return new Problem(
                400,
                "unaligned_time",
                step == TimeSpan.FromMinutes(1)
                    ? $"{name} must be a whole minute; the nearest is {QueryTime.Format(UnixTime.FromUs(nearest))}."
                    : $"{name} must be a multiple of 15 minutes; the nearest is {QueryTime.Format(UnixTime.FromUs(nearest))}."
            )
            {
                Parameter = name,
            };
        time = UnixTime.FromUs(us);
        time =
            time < TimeLimits.Beginning ? TimeLimits.Beginning
            : time > TimeLimits.End ? TimeLimits.End
            : time;
        return null;
    }

    /// <summary>
    /// Converts a date to midnight in the time zone. End dates are inclusive, so they become the next midnight.
    /// </summary>
    public static string ExpandDate(string text, TimeZoneInfo zone, bool isEnd) =>
        TryParseDate(text, out var date)
            ? QueryTime.Format(TimeBuckets.Begin(isEnd && date < DateOnly.MaxValue ? date.AddDays(1) : date, zone))
            : text;

    public static bool TryParseDate(string? text, out DateOnly date) =>
        DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out date);

    public static Problem? ReadZone(string? name, out TimeZoneInfo zone)
    {
        zone = TimeZoneInfo.Utc;
        return name is null || ZoneNames.TryFind(name, out zone)
            ? null
            : Problem.InvalidParameter("tz", "must be an IANA time zone, such as Europe/Berlin.");
    }
}
