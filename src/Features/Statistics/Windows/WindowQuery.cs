using Pipeline.Features.People.Team;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Statistics.Windows;

/// <summary>The parameters that select a window.</summary>
/// <remarks><c>from</c> and <c>to</c> are strings because the meaning of a date depends on <c>tz</c>.</remarks>
class WindowQuery
{
    [FromQuery(Name = "from")]
    [Description(
        "The start of the window: an RFC 3339 time that is a multiple of 15 minutes, or a date, which starts at "
            + "midnight in tz. Default: no start."
    )]
    public virtual string? From { get; init; }

    [FromQuery(Name = "to")]
    [Description(
        "The end of the window: a time (exclusive), now, or a date (the whole day is included). Default: no end, or "
            + "now if the response has buckets."
    )]
    public string? To { get; init; }

    [FromQuery(Name = "days"), Range(1, TimeParameters.MaxDays)]
    [Description("The number of days up to now. Use it instead of from and to.")]
    public int? Days { get; init; }

    [FromQuery(Name = "period")]
    [AllowedValues(
        "today",
        "yesterday",
        "this_week",
        "last_week",
        "this_month",
        "last_month",
        "last_7_days",
        "last_30_days",
        "last_90_days"
    )]
    [Description(
        "A named window in tz, instead of from, to and days: today, yesterday, this_week, last_week, this_month, "
            + "last_month, last_7_days, last_30_days or last_90_days. The last three include today."
    )]
    public string? Period { get; init; }

    [FromQuery(Name = "tz")]
    [Description("The IANA time zone for dates and buckets, such as Asia/Kathmandu. Default: the team's, or UTC.")]
    public string? Zone { get; init; }

    [FromServices]
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    [FromServices]
    public required Pseudonyms Pseudonyms { get; init; }

    /// <summary>Identifies the caller and the tenant.</summary>
    public required HttpContext Http { get; init; }

    /// <summary>The zone that <c>tz</c> names. It is set by <c>Read</c>.</summary>
    internal TimeZoneInfo TimeZone { get; private set; } = TimeZoneInfo.Utc;

    /// <summary>The times in <c>from</c> and <c>to</c> must be multiples of this.</summary>
    internal virtual TimeSpan Step => TimeParameters.Step;

    /// <summary>The length of the window if the request gives no start. Null leaves the window open.</summary>
    internal virtual int? DefaultDays => null;

    /// <summary>Whether the start of the window moves back to the start of its bucket.</summary>
    internal virtual bool StartsWithWholeBucket => From is null && Days is null && Period is null;

    /// <summary>Whether the last bucket is still in progress because the request names no end.</summary>
    internal bool EndsWithUnfinishedBucket => To is null && Period is not ("yesterday" or "last_week" or "last_month");

    /// <summary>Whether the window has a start, which it needs to be split into buckets.</summary>
    internal bool IsClosed => Days is not null || DefaultDays is not null || From is not null || Period is not null;

    /// <summary>Returns the date of a UTC time in <c>tz</c>. The parameters must be valid.</summary>
    internal DateOnly? LocalDate(DateTime? time) => time is { } utc ? Periods.DateOf(utc, TimeZone) : null;

    /// <returns>Null if the parameters are valid.</returns>
    internal virtual Problem? Read(string? userId, string? projectId, out MetricsQuery query)
    {
        query = MetricsQuery.For(Http.Tenant(), userId, projectId);
        if (IdRules.Check(userId, projectId) is { } invalidId)
            return invalidId;
        if (TimeParameters.ReadZone(Zone, out var zone) is { } invalidZone)
            return invalidZone;
        TimeZone = zone;
        if (WindowTimes.Read(this, zone, out var window) is { } invalidWindow)
            return invalidWindow;
        query = query with
        {
            UserPseudonym = Pseudonyms.AlternateId(query.Tenant, userId),
            BoundProjectId = Http.Caller().ProjectId,
            Edges = [window.From, window.To],
        };
        query = query.WithMerges(Http.People());
        return null;
    }

    /// <summary>Splits the query's window into buckets, unless <paramref name="bucket"/> is null.</summary>
    /// <param name="bucket">A <see cref="BucketUnit"/>, which the endpoint's <c>[AllowedValues]</c> has checked.</param>
    internal Problem? SplitIntoBuckets(string? bucket, ref MetricsQuery query)
    {
        if (bucket is null)
            return null;
        if (!IsClosed)
            return Problem.InvalidParameter("bucket", "requires from or days.");
        var edges = query.Edges;
        // The future has no buckets.
        if (To is null && edges[^1] == TimeLimits.End)
            edges = [edges[0], WindowTimes.Now(Clock)];
        if (edges[0] >= edges[^1])
            return QueryTime.ReversedRange("invalid_range", edges[0], edges[^1]);
        var unit = Enum.Parse<BucketUnit>(bucket, ignoreCase: true);
        var from = StartsWithWholeBucket ? TimeBuckets.Begin(edges[0], unit, TimeZone) : edges[0];
        if (TimeBuckets.Edges(from, edges[^1], unit, TimeZone) is not { } found)
            return new Problem(
                400,
                "too_many_buckets",
                unit == BucketUnit.Minute
                    ? "Buckets of a minute need a window of at most a day. Use a shorter window or larger buckets."
                    : $"A series can have at most {TimeBuckets.BucketsMax} buckets. Use a shorter window or larger buckets."
            )
            {
                Parameter = "bucket",
            };
        query = query with { Edges = found };
        return null;
    }
}
