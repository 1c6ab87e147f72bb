using Pipeline.Features.Common.Downloads;
using Pipeline.Features.People.Names;
using Pipeline.Features.People.Team;
using Pipeline.Features.Statistics;

namespace Pipeline.Features.Progress.AnnotationTasks;

/// <param name="State">returned, in_work or to_do.</param>
/// <param name="ReturnedAt">When the user's submission was returned, if it hasn't been submitted again since.</param>
/// <param name="ReturnedBy">The reviewer. Null for a key that is bound to a user.</param>
/// <param name="Comment">The data.comment or data.reason of the verdict.</param>
/// <param name="SinceTimeUnknown">Whether the current state is from a table row with only a date.</param>
sealed record OpenTask(
    string ProjectId,
    string? ProjectName,
    string TaskId,
    string State,
    DateTime Since,
    DateTime? ReturnedAt,
    string? ReturnedBy,
    string? ReturnedByName,
    string? Comment,
    bool SinceTimeUnknown
);

/// <summary>The counts cover all of the user's open tasks, including those beyond the limit.</summary>
sealed record OpenTaskList(string UserId, int Returned, int InWork, int ToDo, IReadOnlyList<OpenTask> Tasks);

/// <summary>The tasks that wait for one user: returned, started or assigned.</summary>
static class OpenTasksEndpoint
{
    const int LimitDefault = 50,
        LimitMax = 500;

    public static void Map(IEndpointRouteBuilder api) =>
        api.MapLazyGet("users/{user_id}/open-tasks", GetAsync)
            .WithName("GetOpenTasks")
            .ConfinedBy("user_id", "project_id")
            .WithSummary("List a user's returned, started and assigned annotation tasks in all projects")
            .AsReport<OpenTaskList>("text/csv");

    static async Task<Results<JsonHttpResult<OpenTaskList>, TableStream, Problem>> GetAsync(
        [FromRoute(Name = "user_id")] string userId,
        [FromQuery(Name = "project_id"), Description("Include only this project.")] string? projectId,
        [Range(1, LimitMax)]
        [Description("The most tasks to return, 1 to 500. Default 50. CSV and XLSX files contain all tasks.")]
            int? limit,
        [AsParameters] TableFormat format,
        HttpContext http,
        OpenTaskReader reader,
        VerdictCommentReader verdicts,
        NameStore names
    )
    {
        userId = http.GetRawSegment(fromEnd: 1) ?? userId;
        if (IdRules.Check(userId, projectId) is { } invalidId)
            return invalidId;
        var (tenant, cancellationToken) = (http.Tenant(), http.RequestAborted);
        var query = http.PersonQuery(userId, projectId);
        var all = await reader.ReadAsync(query, cancellationToken);
        var rows = all.Take(format.IsJson ? limit ?? LimitDefault : all.Count).ToList();
        if (http.Caller().UserId is not null)
            rows = rows.ConvertAll(row => row with { ReturnedBy = null });
        var projects = await names.ReadAsync(
            tenant,
            NamedKind.Project,
            rows.Select(r => r.ProjectId),
            cancellationToken
        );
        var users = await names.OfPeopleAsync(http, rows.Select(r => r.ReturnedBy));
        var comments = await verdicts.ReadAsync(tenant, rows.Select(r => r.Verdict()), cancellationToken);
        var tasks = rows.ConvertAll(row => new OpenTask(
            row.ProjectId,
            projects.GetValueOrDefault(row.ProjectId),
            row.TaskId,
            TaskResponses.Format(row.State),
            row.Since,
            row.ReturnedAt,
            row.ReturnedBy,
            row.ReturnedBy is null ? null : users.GetValueOrDefault(row.ReturnedBy),
            row.Verdict() is { } verdict ? comments.GetValueOrDefault(verdict) : null,
            row.SinceTimeUnknown
        ));
        if (!format.IsJson)
            return await format.StreamAsync("open-tasks", new IEnumerable<OpenTask>[] { tasks }.ToAsyncEnumerable());
        return TypedResults.Json(
            new OpenTaskList(userId, Count(TaskPhase.Returned), Count(TaskPhase.InWork), Count(TaskPhase.ToDo), tasks),
            ApiJson.Options
        );

        int Count(TaskPhase state) => all.Count(row => row.State == state);
    }
}
