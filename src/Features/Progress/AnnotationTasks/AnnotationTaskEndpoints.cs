using Pipeline.Features.Common.Downloads;
using Pipeline.Features.People.Names;
using Pipeline.Features.People.Team;

namespace Pipeline.Features.Progress.AnnotationTasks;

/// <summary>The annotation tasks of a project.</summary>
static class AnnotationTaskEndpoints
{
    const int PageDefault = 50,
        PageMax = 500;

    public static void MapAnnotationTasks(this IEndpointRouteBuilder api)
    {
        var project = api.MapGroup("projects/{project_id}").AddEndpointFilter<StoreFilter>().ReadsFromReplica();
        project
            .MapLazyGet("tasks", ListAsync)
            .WithName("GetAnnotationTasks")
            .ConfinedBy("user_id", "project_id")
            .WithSummary("List a project's annotation tasks, starting with the longest in their current state")
            .Produces<AnnotationTaskList>(200, "application/json", "text/csv")
            .ProducesProblems(400, 503);
        project
            .MapLazyGet("tasks/{task_id}", GetAsync)
            .WithName("GetAnnotationTask")
            .ConfinedBy("project_id")
            .WithMetadata(new FiltersByCaller("user_id"))
            .WithSummary("Get an annotation task with its history, its reviews and each user's time")
            .Produces<AnnotationTaskDetails>()
            .ProducesProblems(400, 404, 503);
        ThroughputEndpoint.Map(api);
        TaskTimesEndpoint.Map(api);
        OpenTasksEndpoint.Map(api);
    }

    static async Task<Results<JsonHttpResult<AnnotationTaskList>, TableStream, Problem>> ListAsync(
        [FromRoute(Name = "project_id")] string projectId,
        [AllowedValues("to_do", "in_work", "submitted", "accepted", "returned", "skipped")]
        [Description("Include only tasks in this state: to_do, in_work, submitted, accepted, returned or skipped.")]
            string? state,
        [FromQuery(Name = "user_id")]
        [Description("Include only tasks that this user was assigned, worked on, submitted or reviewed.")]
            string? userId,
        [Description("Part of the task id. Case-insensitive.")] string? search,
        [Range(1, PageMax), Description("The page size, 1 to 500. Default 50. CSV and XLSX files contain all tasks.")]
            int? limit,
        [Description("The next_cursor of the previous page.")] Cursor<TaskPageKey>? cursor,
        [AsParameters] TableFormat format,
        HttpContext http,
        AnnotationTaskReader tasks,
        MemberReader members,
        NameStore names,
        VisibleNames visibleNames
    )
    {
        projectId = http.GetRawSegment(fromEnd: 1) ?? projectId;
        if (IdRules.Check(projectId, userId) is { } invalidId)
            return invalidId;
        var (tenant, cancellationToken) = (http.Tenant(), http.RequestAborted);
        var project = await StoredIdAsync(members, http, projectId);
        var filter = new TaskFilter(
            string.IsNullOrWhiteSpace(search) ? null : search.Trim(),
            state is null ? null : Enum.GetValues<TaskPhase>().Single(s => TaskResponses.Format(s) == state),
            userId is null ? null : http.PersonQuery(IdText.Normal(userId)).UserIds,
            HidesOthers: http.Caller().UserId is not null
        );
        if (!format.IsJson)
            return await format.StreamAsync("tasks", AllPagesAsync());
        var size = limit ?? PageDefault;
        var (page, next) = Pager.Page(
            await tasks.ReadAsync(tenant, project, filter, cursor?.After, size + 1, cancellationToken),
            size,
            TaskPageKey.Of
        );
        var projectName = await visibleNames.ReadAsync(http, NamedKind.Project, project);
        return TypedResults.Json(
            new AnnotationTaskList(projectId, projectName, await WithNamesAsync(page), next),
            ApiJson.Options
        );

        async Task<List<AnnotationTask>> WithNamesAsync(IReadOnlyList<TaskStateRow> rows)
        {
            var userNames = await names.OfPeopleAsync(http, rows.SelectMany(r => r.UserIds()));
            return [.. rows.Select(new TaskResponses(userNames).Of)];
        }

        async IAsyncEnumerable<IEnumerable<AnnotationTask>> AllPagesAsync()
        {
            TaskPageKey? after = null;
            do
            {
                var rows = await tasks.ReadAsync(
                    tenant,
                    project,
                    filter,
                    after,
                    PageMax,
                    cancellationToken,
                    byId: true
                );
                yield return await WithNamesAsync(rows);
                after = rows.Count < PageMax ? null : TaskPageKey.Of(rows[^1]);
            } while (after is not null);
        }
    }

    static async Task<Results<JsonHttpResult<AnnotationTaskDetails>, Problem>> GetAsync(
        [FromRoute(Name = "project_id")] string projectId,
        [FromRoute(Name = "task_id")] string taskId,
        HttpContext http,
        AnnotationTaskReader tasks,
        MemberReader members,
        VerdictCommentReader verdicts,
        NameStore names
    )
    {
        projectId = http.GetRawSegment(fromEnd: 2) ?? projectId;
        taskId = http.GetRawSegment() ?? taskId;
        if (IdRules.Check(projectId, taskId) is { } invalidId)
            return invalidId;
        var (tenant, cancellationToken) = (http.Tenant(), http.RequestAborted);
        var project = await StoredIdAsync(members, http, projectId);
        var rows = await tasks.ReadAsync(tenant, project, taskId, cancellationToken);
        if (http.Caller().UserId is { } user)
        {
            rows = rows is null ? null : TaskVisibility.Of(rows, http.PersonQuery(user).UserIds);
            // A missing task gets the same response, so that the key can't probe for ids.
            if (rows is null)
                return new Problem(403, "outside_of_key", $"Your key is bound to user '{user}', who has no such task.");
        }
        if (rows is null)
            return new Problem(
                404,
                "unknown_task",
                "This project has no task with this id. A task appears with its first task_status event, until it is deleted."
            );
        var userNames = await names.OfPeopleAsync(http, rows.UserIds());
        var projectName = await names.ReadAsync(tenant, NamedKind.Project, project, cancellationToken);
        // A comment on an erased person's work may name them. A bound key gets only verdicts by or for its own user.
        var comments = await verdicts.ReadAsync(
            tenant,
            rows.Submissions.Where(s => (s.UserId ?? http.Caller().UserId) is not null)
                .Select(s => s.Verdict(project, taskId)),
            cancellationToken
        );
        return TypedResults.Json(
            new TaskResponses(userNames).Of(rows, projectId, projectName, CommentOf),
            ApiJson.Options
        );

        string? CommentOf(TaskSubmissionRow submission) =>
            submission.Verdict(project, taskId) is { } verdict ? comments.GetValueOrDefault(verdict) : null;
    }

    /// <summary>The project id as it's spelled in the stored events.</summary>
    static async Task<string> StoredIdAsync(MemberReader members, HttpContext http, string projectId) =>
        (
            await members.ResolveSpellingAsync(MetricsQuery.For(http.Tenant(), null, projectId), http.RequestAborted)
        ).ProjectId!;
}
