using Pipeline.Features.People.Names;
using Pipeline.Features.Statistics;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Progress.AnnotationTasks;

sealed record TimeOfTask(string TaskId, long ActiveTimeS);

/// <param name="ActiveTimeS">The time of all tasks plus the time outside any task.</param>
/// <param name="WithoutTaskS">Active time outside any task.</param>
/// <param name="Tasks">Longest first.</param>
sealed record PersonTaskTimes(
    string ProjectId,
    string? ProjectName,
    string UserId,
    string? UserName,
    ReportWindow Window,
    long ActiveTimeS,
    long WithoutTaskS,
    IReadOnlyList<TimeOfTask> Tasks
);

/// <summary>Splits a user's active time by annotation task.</summary>
static class TaskTimesEndpoint
{
    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("stats/projects/{project_id}/users/{user_id}/tasks", GetAsync)
            .WithName("GetTaskTimes")
            .ConfinedBy("project_id", "user_id")
            .WithSummary("Get a user's active time in a project by task; the parts add up to active_time_s")
            .AsReport<PersonTaskTimes>();

    static async Task<Results<JsonHttpResult<PersonTaskTimes>, Problem>> GetAsync(
        [FromRoute(Name = "project_id")] string projectId,
        [FromRoute(Name = "user_id")] string userId,
        [AsParameters] ActiveTimeQuery parameters,
        HttpContext http,
        AnnotationTaskReader tasks,
        MemberReader members,
        VisibleNames names
    )
    {
        projectId = http.GetRawSegment(fromEnd: 3) ?? projectId;
        userId = http.GetRawSegment(fromEnd: 1) ?? userId;
        if (parameters.Read(userId, projectId, out var query) is { } problem)
            return problem;
        query = await members.ResolveSpellingAsync(query, http.RequestAborted);
        var times = await tasks.ReadActiveTimesAsync(query, http.RequestAborted);
        return TypedResults.Json(
            new PersonTaskTimes(
                projectId,
                await names.ReadAsync(http, NamedKind.Project, query.ProjectId!),
                userId,
                await names.ReadAsync(http, NamedKind.User, query.UserId!),
                ReportWindow.Of(query),
                times.Sum(t => t.Seconds),
                times.Where(t => t.TaskId is null).Sum(t => t.Seconds),
                [.. times.Where(t => t.TaskId is not null).Select(t => new TimeOfTask(t.TaskId!, t.Seconds))]
            ),
            ApiJson.Options
        );
    }
}
