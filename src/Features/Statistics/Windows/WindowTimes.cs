using System.Globalization;

namespace Pipeline.Features.Statistics.Windows;

/// <summary>
/// Parses the start and end of a window. Both must be multiples of 15 minutes, because aggregates are stored in
/// 15-minute buckets.
/// </summary>
static class WindowTimes
{
    public const int DaysMax = 36_600;

    static readonly TimeSpan Step = TimeSpan.FromMinutes(15);

    /// <returns>Null if the parameters are valid.</returns>
    public static Problem? Read(WindowQuery parameters, TimeZoneInfo zone, out (DateTime From, DateTime To) window)
    {
        window = default;
        if (parameters.Period is { } period)
        {
            window = Periods.Resolve(period, Now(parameters.Clock), zone);
            return parameters is { From: null, To: null, Days: null }
                ? null
                : Problem.InvalidParameter("period", "cannot be combined with from, to or days.");
        }
        if (parameters.Days is { } days)
            return ReadDays(parameters, days, out window);
        if (Read(parameters.From, "from", TimeLimits.Beginning, out var from, zone) is { } invalidFrom)
            return invalidFrom;
        var to = Now(parameters.Clock);
        if (parameters.To != "now" && Read(parameters.To, "to", TimeLimits.End, out to, zone) is { } invalidTo)
            return invalidTo;
        if (parameters.DefaultDays is { } defaultDays)
        {
            to = parameters.To is null ? Now(parameters.Clock) : to;
            from = parameters.From is null ? TimeBuckets.DaysBefore(to, defaultDays, zone) : from;
        }
        // An end date includes its whole day, so compare the starts of two dates to find out whether they are swapped.
        if (
            IsDate(parameters.From, out _)
            && IsDate(parameters.To, out var last)
            && from > TimeBuckets.Begin(last, zone)
        )
            return QueryTime.ReversedRange("invalid_range", from, TimeBuckets.Begin(last, zone));
        window = (from, to);
        return from > to ? QueryTime.ReversedRange("invalid_range", from, to) : null;
    }

    /// <summary>Parses a multiple of 15 minutes. Without a text, the result is <paramref name="open"/>.</summary>
    /// <param name="zone">The time zone of a date without a time. Null rejects such dates.</param>
    public static Problem? Read(string? text, string name, DateTime open, out DateTime time, TimeZoneInfo? zone = null)
    {
        time = open;
        if (text is null)
            return null;
        if (!QueryTime.TryRead(zone is null ? text : WithTime(text, zone, isEnd: name == "to"), out var us))
            return QueryTime.Invalid(name, acceptsDate: zone is not null);
        var stepUs = (long)Step.TotalMicroseconds;
        var nearest = Math.Min((long)Math.Round(us / (double)stepUs) * stepUs, QueryTime.CalendarEndUs - stepUs);
        if (nearest != us)
            return new Problem(
                400,
                "unaligned_time",
                $"{name} must be a multiple of 15 minutes; the nearest is {QueryTime.Format(QueryTime.FromUnixUs(nearest))}."
            )
            {
                Parameter = name,
            };
        time = QueryTime.FromUnixUs(us);
        time =
            time < TimeLimits.Beginning ? TimeLimits.Beginning
            : time > TimeLimits.End ? TimeLimits.End
            : time;
        return null;
    }

    /// <summary>
    /// Converts a date to its midnight in the zone. An end date includes its day, as in everyday speech.
    /// </summary>
    public static string WithTime(string text, TimeZoneInfo zone, bool isEnd) =>
        IsDate(text, out var date)
            ? QueryTime.Format(TimeBuckets.Begin(isEnd && date < DateOnly.MaxValue ? date.AddDays(1) : date, zone))
            : text;

    static bool IsDate(string? text, out DateOnly date) =>
        DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out date);

    static Problem? ReadDays(WindowQuery parameters, int days, out (DateTime From, DateTime To) window)
    {
        var to = Now(parameters.Clock);
        window = (to.AddDays(-days) is var from && from > TimeLimits.Beginning ? from : TimeLimits.Beginning, to);
        return (parameters.From ?? parameters.To) is null
            ? null
            : Problem.InvalidParameter("days", "cannot be combined with from or to.");
    }

    /// <summary>The end of the current 15-minute bucket, so that the latest events are included.</summary>
    public static DateTime Now(TimeProvider clock)
    {
        var now = clock.GetUtcNow().UtcDateTime;
        return now.AddTicks(Step.Ticks - (now.Ticks % Step.Ticks));
    }
}
