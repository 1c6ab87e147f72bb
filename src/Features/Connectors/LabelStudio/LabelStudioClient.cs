using System.Runtime.CompilerServices;
using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.LabelStudio;

namespace Pipeline.Features.Connectors.LabelStudio;

/// <summary>The connector for Label Studio. A task is to do until Label Studio calls it <c>is_labeled</c>.</summary>
sealed class LabelStudioClient : IToolClient
{
    public static readonly ToolKind Kind = new(
        "label-studio",
        "Label Studio",
        "Create a personal access token under Account & Settings in Label Studio.",
        TimeSpan.FromMinutes(1),
        connection => new LabelStudioClient(connection)
    );

    static readonly string[] CountFields =
    [
        "task_number",
        "finished_task_number",
        "total_annotations_number",
        "skipped_annotations_number",
    ];

    readonly ToolConnection _connection;
    readonly LabelStudioApi _api;
    readonly Dictionary<string, string> _counts = [];
    readonly TaskPageSize _refetchSize = new();

    LabelStudioClient(ToolConnection connection)
    {
        (_connection, _api) = (connection, new LabelStudioApi(connection.Http));
        connection.Http.Authorize = new LabelStudioLogin(connection.Http, connection.Token).AuthorizeAsync;
    }

    public async Task<ToolAccount> CheckAsync(CancellationToken cancellationToken)
    {
        var http = _connection.Http;
        var user = (await http.GetAsync("api/current-user/whoami", cancellationToken)).RequireJson();
        string? edition = null;
        var version = await OptionalAsync(async () =>
        {
            var about = (await http.GetAsync("api/version/", cancellationToken)).RequireJson();
            edition = Text(about, "edition");
            return Text(about, "release");
        });
        // The Community edition has no roles.
        if (edition != "Community")
            await CheckRoleAsync(cancellationToken);
        return new ToolAccount(Text(user, "email") ?? NameOf(user) ?? "unknown", version, OwnWorkOnly: false);
    }

    public async Task<IReadOnlyList<ToolProject>> ListProjectsAsync(CancellationToken cancellationToken)
    {
        var projects = await _api.ListProjectsAsync("api/projects/", "id,title", cancellationToken);
        // Older versions have the counts only in the slower, complete list.
        var counted = await OptionalAsync(() => _api.ListProjectsAsync("api/projects/counts/", null, cancellationToken))
            ?? await _api.ListProjectsAsync("api/projects/", null, cancellationToken);
        var countsById = counted.ToDictionary(TaskPage.IdOf, p => CountFields.Select(f => Number(p, f)).ToArray());
        List<ToolProject> selected = [];
        foreach (var project in projects.Where(p => IsSelected(TaskPage.IdOf(p))).OrderBy(TaskPage.IdOf))
        {
            var (id, counts) = (TaskPage.IdOf(project), countsById.GetValueOrDefault(TaskPage.IdOf(project)));
            if (counts?[0] is not null)
                _counts[$"{id}"] = string.Join(' ', counts);
            selected.Add(new ToolProject($"{id}", Text(project, "title"), counts?[0], counts?[0] - counts?[1]));
        }
        return selected;
    }

    public Task PullAsync(IPull pull, CancellationToken cancellationToken) =>
        new LabelStudioPull(pull, _api, _connection.Http, _connection.Clock).RunAsync(_counts, cancellationToken);

    public async IAsyncEnumerable<IReadOnlyList<ToolTask>> ListTasksAsync(
        ToolProject project,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await foreach (var page in _api.ListStatesAsync(project.Id, cancellationToken))
            yield return
            [
                .. page.Tasks.Select(task => new ToolTask(
                    TaskPage.IdOf(task),
                    task.GetProperty("is_labeled").GetBoolean() ? ToolTaskState.Done : ToolTaskState.ToDo,
                    task.GetProperty("created_at").GetDateTimeOffset(),
                    TaskPage.UpdatedAtOf(task)
                )),
            ];
    }

    /// <summary>A large import can commit long after the times of its tasks, when the cursor has passed them.</summary>
    public async Task RefetchAsync(
        ToolProject project,
        IReadOnlyList<ToolTask> tasks,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        var wanted = new SortedSet<long>(tasks.Select(t => t.Number));
        while (wanted.Count > 0)
        {
            var page = await _api.ReadTasksAsync(
                project.Id,
                LabelStudioTask.FieldsFor(session),
                _refetchSize,
                LabelStudioApi.Beginning,
                wanted.Min - 1,
                cancellationToken
            );
            foreach (var task in page.Tasks.Where(t => wanted.Contains(TaskPage.IdOf(t))))
            foreach (var e in LabelStudioTask.ReadListed(task, project.Id, session))
                await session.AddAsync(e, cancellationToken);
            wanted.RemoveWhere(id => page.IsLast || id <= TaskPage.IdOf(page.Tasks[^1]));
        }
    }

    public async Task<bool> IsDeletedAsync(string projectId, CancellationToken cancellationToken) =>
        long.TryParse(projectId, out var id)
        && id > 0
        && projectId == $"{id}"
        && IsSelected(id)
        && await _api.IsDeletedAsync(projectId, cancellationToken);

    public static string? NameOf(JsonElement user) =>
        $"{Text(user, "first_name")} {Text(user, "last_name")}".Trim() is { Length: > 0 } name
            ? name
            : Text(user, "username") ?? Text(user, "email");

    public static string? Text(JsonElement json, string name) => new LabelStudioObject(json).Text(name);

    /// <summary>Whether other routes may still work after this error.</summary>
    public static bool IsOfOneRoute(ToolException e) =>
        e
            is {
                Code: ToolException.Failed or ToolException.Forbidden or ToolException.UnexpectedResponse,
                RetryAfter: null
            };

    /// <summary>Roles can differ by project, so one readable project is enough. The sync reports the others.</summary>
    async Task CheckRoleAsync(CancellationToken cancellationToken)
    {
        ToolException? forbidden = null;
        foreach (var project in (await ListProjectsAsync(cancellationToken)).Where(p => p.Tasks != 0))
            try
            {
                await _api.CheckAccessAsync(project.Id, cancellationToken);
                return;
            }
            catch (ToolException e) when (e.Code == ToolException.Forbidden)
            {
                forbidden ??= e;
            }
            catch (Exception e) when (ToolException.From(e, Kind) is { RetryAfter: null })
            {
                // A broken project says nothing about the role, and must not stop the sync of the others.
                return;
            }
        if (forbidden is not null)
            throw forbidden;
    }

    static long? Number(JsonElement json, string name) =>
        json.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.Number ? value.GetInt64() : null;

    static async Task<T?> OptionalAsync<T>(Func<Task<T>> read)
        where T : class?
    {
        try
        {
            return await read();
        }
        catch (Exception e) when (ToolException.From(e, Kind) is { } error && IsOfOneRoute(error))
        {
            return null;
        }
    }

    bool IsSelected(long project) => _connection.Projects.Count == 0 || _connection.Projects.Contains(project);
}
