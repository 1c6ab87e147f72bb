using System.Text.Json.Serialization;
using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Statistics.Reports;

/// <param name="Name">Null for events without one.</param>
/// <param name="Durations">Events with a duration in range.</param>
/// <param name="TotalDurationMs">The sum of these durations.</param>
/// <param name="DurationOutliers">Events with a duration out of range.</param>
sealed record StoredCounts(
    string? Name,
    long Events,
    DateTime FirstEvent,
    DateTime LastEvent,
    long Durations,
    double TotalDurationMs,
    long DurationOutliers
)
{
    internal static StoredCounts Of(RawCounts counts) =>
        new(
            counts.Name.Length == 0 ? null : counts.Name,
            counts.Events,
            counts.First,
            counts.Last,
            counts.Durations,
            counts.DurationUs / 1000.0,
            counts.DurationOutliers
        );
}

/// <summary>Counts of stored events by the time they occurred. Each event id counts once.</summary>
/// <param name="Known">Whether any event of the user was ever stored.</param>
/// <param name="Xtreme1">The same counts under the names that clients of Xtreme1's efficiency service read.</param>
sealed record RawStatistics(
    string UserId,
    string? ProjectId,
    bool Known,
    ReportWindow Window,
    long Events,
    DateTime? FirstEvent,
    DateTime? LastEvent,
    long Durations,
    double TotalDurationMs,
    long DurationOutliers,
    IReadOnlyList<StoredCounts> ByEventType,
    IReadOnlyList<StoredCounts> ByProject,
    IReadOnlyList<StoredCounts> ByTool,
    IReadOnlyList<StoredCounts> ByAnnotationType,
    [property: JsonIgnore] Xtreme1RawStatistics Xtreme1,
    string Definitions = MetricDefinitions.Path
) : Xtreme1RawStatistics(Xtreme1)
{
    public string? UserName { get; init; }
}

/// <param name="TotalEvents">The same as <c>events</c>.</param>
/// <param name="EventDistribution">Events by type, under names like <c>EventType.ANNOTATION</c>.</param>
/// <param name="AvgFps">The mean of the frame rates from 0 to 200, accurate to 1 %. Null without data.</param>
/// <param name="LastUpdated">The time of the response, which counts every event stored until then.</param>
record Xtreme1RawStatistics(
    long TotalEvents,
    IReadOnlyDictionary<string, long> EventDistribution,
    double? AvgFps,
    DateTime LastUpdated
)
{
    const long FpsMax = 200,
        Millionths = 1_000_000;

    internal static Xtreme1RawStatistics Of(IReadOnlyList<RawCounts> rows, DateTimeOffset now)
    {
        var all = rows.SingleOrDefault(r => r.By == RawCountsBy.Nothing);
        return new Xtreme1RawStatistics(
            all?.Events ?? 0,
            rows.Where(r => r.By == RawCountsBy.EventType)
                .ToDictionary(r => $"EventType.{r.Name.ToUpperInvariant()}", r => r.Events),
            all?.Fps.Mean(FpsMax * Millionths) / Millionths,
            now.UtcDateTime
        );
    }
}

static class RawStatisticsEndpoint
{
    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("events/raw-stats/{user_id}", GetAsync)
            .WithName("GetRawStatistics")
            .ConfinedBy("user_id", "project_id")
            .WithSummary("Count a user's stored events by type, project, tool and annotation type")
            .AsReport<RawStatistics>();

    static async Task<Results<JsonHttpResult<RawStatistics>, Problem>> GetAsync(
        [FromRoute(Name = "user_id")] string userId,
        [AsParameters] WindowQuery parameters,
        [FromQuery(Name = "project_id"), Description("Only events in this project.")] string? projectId,
        HttpContext http,
        RawCountsReader counts,
        MemberReader members,
        VisibleNames names
    )
    {
        userId = http.GetRawSegment() ?? userId;
        if (parameters.Read(userId, projectId, out var query) is { } problem)
            return problem;
        var rows = await counts.ReadAsync(query, http.RequestAborted);
        var visible = query with { ProjectId = query.BoundProjectId };
        var known = rows.Count > 0 || (await members.ReadAsync(visible, null, 1, http.RequestAborted)).Count > 0;
        List<StoredCounts> By(RawCountsBy by) => [.. rows.Where(r => r.By == by).Select(StoredCounts.Of)];
        var all = By(RawCountsBy.Nothing).SingleOrDefault();
        return TypedResults.Json(
            new RawStatistics(
                userId,
                projectId,
                known,
                ReportWindow.Of(query),
                all?.Events ?? 0,
                all?.FirstEvent,
                all?.LastEvent,
                all?.Durations ?? 0,
                all?.TotalDurationMs ?? 0,
                all?.DurationOutliers ?? 0,
                By(RawCountsBy.EventType),
                By(RawCountsBy.Project),
                By(RawCountsBy.Tool),
                By(RawCountsBy.AnnotationType),
                Xtreme1RawStatistics.Of(rows, parameters.Clock.GetUtcNow())
            )
            {
                UserName = await names.ReadAsync(http, NamedKind.User, query.UserId!),
            },
            ApiJson.Options
        );
    }
}
