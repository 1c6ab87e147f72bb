namespace Pipeline.Features.Statistics.Windows;

/// <summary>
/// Parses the start and end of a window. For aggregates, which are stored in 15-minute buckets, both must be
/// multiples of 15 minutes.
/// </summary>
static class WindowTimes
{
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
        if (
            TimeParameters.Read(parameters.From, "from", TimeLimits.Beginning, out var from, zone, parameters.Step) is
            { } invalidFrom
        )
            return invalidFrom;
        var to = Now(parameters.Clock);
        if (
            parameters.To != "now"
            && TimeParameters.Read(parameters.To, "to", TimeLimits.End, out to, zone, parameters.Step) is { } invalidTo
        )
            return invalidTo;
        if (parameters.DefaultDays is { } defaultDays)
        {
            to = parameters.To is null ? Now(parameters.Clock) : to;
            from = parameters.From is null ? TimeBuckets.DaysBefore(to, defaultDays, zone) : from;
        }
        // An end date includes its whole day, so compare the starts of two dates to find out whether they are swapped.
        if (
            TimeParameters.TryParseDate(parameters.From, out _)
            && TimeParameters.TryParseDate(parameters.To, out var last)
            && from > TimeBuckets.Begin(last, zone)
        )
            return QueryTime.ReversedRange("invalid_range", from, TimeBuckets.Begin(last, zone));
        window = (from, to);
        return from > to ? QueryTime.ReversedRange("invalid_range", from, to) : null;
    }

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
        return now.AddTicks(TimeParameters.Step.Ticks - (now.Ticks % TimeParameters.Step.Ticks));
    }
}
