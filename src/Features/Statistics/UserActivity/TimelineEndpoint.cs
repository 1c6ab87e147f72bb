using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.UserActivity;

/// <param name="Kind">active or pause.</param>
/// <param name="End">Exclusive.</param>
sealed record TimelineInterval(string Kind, DateTime Start, DateTime End)
{
    public long DurationS => (long)(End - Start).TotalSeconds;
}

/// <summary>Active time and pauses, with the same meaning as in the whole timeline.</summary>
sealed record TimelinePart(long ActiveTimeS, long PauseTimeS, int Pauses, IReadOnlyList<TimelineInterval> Intervals);

/// <param name="GapS">The longest gap between events that still counts as active time.</param>
/// <param name="ActiveTimeS">The sum of the active intervals, which equals the metric active_time_s.</param>
/// <param name="PauseTimeS">The sum of the pauses.</param>
/// <param name="Pauses">The number of pauses.</param>
/// <param name="Intervals">In order and without holes. The first and the last one are active.</param>
/// <param name="TimeUnknownS">The time stated by table rows with only a date, whose clock times Pipeline chose.</param>
/// <param name="KnownTimes">The timeline without those rows. Null if the window has none.</param>
sealed record UserTimeline(
    string UserId,
    ReportWindow Window,
    int GapS,
    long ActiveTimeS,
    long PauseTimeS,
    int Pauses,
    IReadOnlyList<TimelineInterval> Intervals,
    double TimeUnknownS,
    TimelinePart? KnownTimes
);

/// <summary>Shows which time counted as active, and which as a pause.</summary>
static class TimelineEndpoint
{
    const string Active = "active",
        Pause = "pause";

    const int DaysMax = 31;

    /// <summary>A month can have an extra hour when the clocks change.</summary>
    static readonly TimeSpan WindowMax = TimeSpan.FromDays(DaysMax) + TimeSpan.FromHours(1);

    public sealed class TimelineWindow : ActiveTimeQuery
    {
        internal override int? DefaultDays => 1;
    }

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/users/{user_id}/timeline", GetAsync)
            .WithName("GetUserTimeline")
            .ConfinedBy("user_id", "project_id")
            .WithSummary("Get a user's active time and pauses as intervals, for up to 31 days (default: 1)")
            .AsReport<UserTimeline>();

    static async Task<Results<JsonHttpResult<UserTimeline>, Problem>> GetAsync(
        [FromRoute(Name = "user_id")] string userId,
        [FromQuery(Name = "project_id"), Description("Include only this project.")] string? projectId,
        [AsParameters] TimelineWindow parameters,
        HttpContext http,
        TimelineReader timeline
    )
    {
        userId = http.GetRawSegment(fromEnd: 1) ?? userId;
        if (parameters.Read(userId, projectId, out var query) is { } problem)
            return problem;
        if (query.Edges[^1] - query.Edges[0] > WindowMax)
            return new Problem(
                400,
                "invalid_range",
                $"The window from {QueryTime.Format(query.Edges[0])} to {QueryTime.Format(query.Edges[^1])} is too long. A timeline covers at most {DaysMax} days, so request it in parts."
            );
        var active = await timeline.ReadActiveAsync(query, http.RequestAborted);
        var (known, unknownSeconds) = await timeline.ReadKnownAsync(query, http.RequestAborted) ?? (active, 0);
        var all = AddPauses(active);
        return TypedResults.Json(
            new UserTimeline(
                userId,
                ReportWindow.Of(query),
                query.GapSeconds,
                all.ActiveTimeS,
                all.PauseTimeS,
                all.Pauses,
                all.Intervals,
                unknownSeconds,
                unknownSeconds == 0 && known.SequenceEqual(active) ? null : AddPauses(known)
            ),
            ApiJson.Options
        );
    }

    static TimelinePart AddPauses(List<(DateTime Start, DateTime End)> active)
    {
        var intervals = new List<TimelineInterval>();
        foreach (var (start, end) in active)
        {
            if (intervals.Count > 0)
                intervals.Add(new TimelineInterval(Pause, intervals[^1].End, start));
            intervals.Add(new TimelineInterval(Active, start, end));
        }
        var byKind = intervals.ToLookup(interval => interval.Kind, interval => interval.DurationS);
        return new TimelinePart(byKind[Active].Sum(), byKind[Pause].Sum(), byKind[Pause].Count(), intervals);
    }
}
