using System.Runtime.CompilerServices;
using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports.Cvat;

namespace Pipeline.Features.Connectors.Cvat;

/// <summary>Lists CVAT's projects and their jobs. A task without a project counts as a project.</summary>
/// <param name="selected">The ids of the selected projects. Empty for all, and for the tasks without a project.</param>
sealed class CvatProjects(CvatApi api, IReadOnlyList<long> selected)
{
    /// <summary>In JsonLogic, which CVAT's lists accept as <c>filter</c>.</summary>
    const string WithoutProject = """{"!":{"var":"project_id"}}""";

    const int PagesWorthCounting = 10;

    List<(ToolProject Project, DateTimeOffset? CreatedAt)>? _listed;

    /// <summary>
    /// Adds the counts of jobs only if the projects are few and large. Counting takes two requests per project in every
    /// poll. Without counts, the jobs are listed instead, but only in about one of ten polls.
    /// </summary>
    public async Task<IReadOnlyList<ToolProject>> ListWithCountsAsync(CancellationToken cancellationToken)
    {
        var projects = await ListAsync(cancellationToken);
        if (await CountJobsAsync([], cancellationToken) / CvatApi.PageSize >= PagesWorthCounting * projects.Count)
            for (var i = 0; i < projects.Count; i++)
            {
                var filter = FilterOf(projects[i]);
                projects[i] = projects[i] with
                {
                    Tasks = await CountJobsAsync([filter], cancellationToken),
                    ToDo = await CountJobsAsync([filter, ("stage", "annotation"), ("state", "new")], cancellationToken),
                };
            }
        return projects;
    }

    /// <summary>The list is read once.</summary>
    public async Task<List<ToolProject>> ListAsync(CancellationToken cancellationToken)
    {
        if (_listed is null)
        {
            var listed = await ReadAsync("projects", [], cancellationToken);
            if (selected.Count == 0)
                listed.AddRange(
                    await CvatApi.OptionalAsync(() =>
                        ReadAsync("tasks", [("filter", WithoutProject)], cancellationToken)
                    ) ?? await ReadAsync("tasks", [], cancellationToken)
                );
            _listed = listed;
        }
        return _listed.ConvertAll(p => p.Project);
    }

    /// <summary>When the first project or task was created. A task can be older than the project that it is in.</summary>
    public async Task<DateTimeOffset?> FindFirstCreationAsync(CancellationToken cancellationToken)
    {
        await ListAsync(cancellationToken);
        var times = _listed!.ConvertAll(p => p.CreatedAt);
        if (selected.Count == 0)
        {
            var response = await api.Http.GetAsync(
                api.Url("tasks", ("sort", "id"), ("page_size", 1)),
                cancellationToken
            );
            times.AddRange(response.RequireJson().GetProperty("results").EnumerateArray().Select(CreatedAt));
        }
        return times.Min();
    }

    public async IAsyncEnumerable<IReadOnlyList<ToolTask>> ListJobsAsync(
        ToolProject project,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await foreach (var page in api.ListAsync("jobs", [FilterOf(project)], cancellationToken))
            yield return page.ConvertAll(JobOf);
    }

    /// <summary>A task that was moved into a project is no longer a project of its own.</summary>
    public async Task<bool> IsDeletedAsync(string projectId, CancellationToken cancellationToken)
    {
        if (Parse(projectId) is not var (isTask, id) || (selected.Count > 0 && (isTask || !selected.Contains(id))))
            return false;
        var response = await api.Http.GetAsync($"api/{(isTask ? "tasks" : "projects")}/{id}", cancellationToken);
        // A proxy's 404 has no detail.
        return response is { Status: 404, Detail.Length: > 0 }
            || (isTask && response.IsSuccess && CvatApi.Field(response.RequireJson(), "project_id") is not null);
    }

    async Task<List<(ToolProject, DateTimeOffset?)>> ReadAsync(
        string path,
        (string, object?)[] filters,
        CancellationToken cancellationToken
    )
    {
        var found = new List<(ToolProject, DateTimeOffset?)>();
        var isTask = path == "tasks";
        await foreach (var page in api.ListAsync(path, filters, cancellationToken))
        foreach (var item in page)
        {
            var (id, name) = (CvatApi.IdOf(item), CvatApi.Field(item, "name")?.GetString());
            if (isTask ? CvatApi.Field(item, "project_id") is null : selected.Count == 0 || selected.Contains(id))
                found.Add((new(isTask ? $"{CvatIds.TaskPrefix}{id}" : $"{id}", name, null, null), CreatedAt(item)));
        }
        return found;
    }

    Task<long?> CountJobsAsync((string, object?)[] filters, CancellationToken cancellationToken) =>
        CvatApi.OptionalAsync<long?>(async () =>
            (await api.Http.GetAsync(api.Url("jobs", [.. filters, ("page_size", 1)]), cancellationToken))
                .RequireJson()
                .GetProperty("count")
                .GetInt64()
        );

    static (string, object?) FilterOf(ToolProject project) =>
        Parse(project.Id) is (true, var task) ? ("task_id", task) : ("project_id", project.Id);

    /// <summary>A change of stage resets the state to new, so a new job is to do only in the first stage.</summary>
    static ToolTask JobOf(JsonElement job)
    {
        var state = (job.GetProperty("stage").GetString(), job.GetProperty("state").GetString()) switch
        {
            ("annotation", "new") => ToolTaskState.ToDo,
            ("annotation", "in progress") or (_, "rejected") => ToolTaskState.Started,
            _ => ToolTaskState.Done,
        };
        var updatedAt = job.GetProperty("updated_date").GetDateTimeOffset();
        // Older versions don't report when a job was created.
        return new ToolTask(CvatApi.IdOf(job), state, CreatedAt(job) ?? updatedAt, updatedAt);
    }

    static DateTimeOffset? CreatedAt(JsonElement item) => CvatApi.Field(item, "created_date")?.GetDateTimeOffset();

    static (bool IsTask, long Id)? Parse(string projectId)
    {
        var isTask = projectId.StartsWith(CvatIds.TaskPrefix, StringComparison.Ordinal);
        var digits = projectId.AsSpan(isTask ? CvatIds.TaskPrefix.Length : 0);
        return long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? (isTask, id) : null;
    }
}
