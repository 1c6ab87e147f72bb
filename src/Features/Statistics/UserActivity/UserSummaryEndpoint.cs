using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics.Windows;
using Pipeline.Features.Statistics.Workloads;

namespace Pipeline.Features.Statistics.UserActivity;

/// <param name="LastEventAt">When the newest stored event occurred, whatever the window is.</param>
/// <param name="LastEventTimeUnknown">Whether that event is from a table row with only a date.</param>
/// <param name="Current">The metrics of <paramref name="Window"/>.</param>
/// <param name="Previous">The metrics of <paramref name="PreviousWindow"/>. Both are null for an open window.</param>
/// <param name="TasksCompleteFrom">Null if the task metrics are complete.</param>
sealed record UserSummary(
    string UserId,
    string? UserName,
    bool Known,
    DateTime? LastEventAt,
    bool LastEventTimeUnknown,
    MetricValues Today,
    MetricValues ThisWeek,
    MetricValues ThisMonth,
    ReportWindow Window,
    MetricValues Current,
    ReportWindow? PreviousWindow,
    MetricValues? Previous,
    DateTime? TasksCompleteFrom,
    DateTime? TasksCompleteTo
);

/// <summary>A user's metrics today, this week and this month, and in a window beside the one before it.</summary>
static class UserSummaryEndpoint
{
    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/users/{user_id}/summary", GetAsync)
            .WithName("GetUserSummary")
            .ConfinedBy("user_id", "project_id")
            .WithSummary("Get a user's metrics today, this week, this month, in a window and in the window before it")
            .AsReport<UserSummary>();

    static async Task<Results<JsonHttpResult<UserSummary>, Problem>> GetAsync(
        [FromRoute(Name = "user_id")] string userId,
        [FromQuery(Name = "project_id"), Description("Include only this project.")] string? projectId,
        [AsParameters] ActiveTimeQuery parameters,
        HttpContext http,
        MetricsReader metrics,
        DirectoryReader directory,
        VisibleNames names
    )
    {
        userId = http.GetRawSegment(fromEnd: 1) ?? userId;
        if (parameters.Read(userId, projectId, out var query) is { } problem)
            return problem;
        var now = WindowTimes.Now(parameters.Clock);
        var previous = Periods.PreviousQuery(query, parameters.Period, parameters.TimeZone);
        var current = await metrics.ReadAsync(query, http.RequestAborted);
        var projects = await directory.ReadAsync(
            query.Tenant,
            NamedKind.Project,
            search: null,
            within: query.UserIds,
            after: null,
            int.MaxValue,
            http.RequestAborted,
            onlyId: query.ProjectId
        );
        var latest = projects.MaxBy(project => project.LastActivity);
        return TypedResults.Json(
            new UserSummary(
                userId,
                await names.ReadAsync(http, NamedKind.User, query.UserId!),
                current.Known,
                latest?.LastActivity,
                latest?.TimeUnknown ?? false,
                await ReadAsync(In(Periods.Resolve("today", now, parameters.TimeZone))),
                await ReadAsync(In(Periods.Resolve("this_week", now, parameters.TimeZone))),
                await ReadAsync(In(Periods.Resolve("this_month", now, parameters.TimeZone))),
                ReportWindow.Of(query),
                current.Values(),
                previous is null ? null : ReportWindow.Of(previous),
                previous is null ? null : await ReadAsync(previous),
                current.Tasks.From,
                current.Tasks.To
            ),
            ApiJson.Options
        );

        MetricsQuery In((DateTime From, DateTime To) window) => query with { Edges = [window.From, window.To] };

        async Task<MetricValues> ReadAsync(MetricsQuery part) =>
            (await metrics.ReadAsync(part, http.RequestAborted)).Values();
    }
}
