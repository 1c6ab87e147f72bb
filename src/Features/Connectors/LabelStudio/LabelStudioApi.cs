using System.Runtime.CompilerServices;
using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports.LabelStudio;

namespace Pipeline.Features.Connectors.LabelStudio;

/// <param name="Total">The number of tasks on this page and all later ones.</param>
sealed record TaskPage(IReadOnlyList<JsonElement> Tasks, long Total)
{
    public bool IsLast => Tasks.Count >= Total;

    public static long IdOf(JsonElement task) => task.GetProperty("id").GetInt64();

    public static DateTimeOffset UpdatedAtOf(JsonElement task) => task.GetProperty("updated_at").GetDateTimeOffset();
}

/// <summary>
/// The paged lists of Label Studio's API, as version 1.23 serves them. A project contains its
/// <c>task_data_password</c>, so a response must never be stored or logged.
/// </summary>
sealed class LabelStudioApi(ToolHttp http)
{
    public static readonly DateTimeOffset Beginning = DateTimeOffset.UnixEpoch;

    const string StateFields = "id,created_at,updated_at,is_labeled";

    const int StatesPerPage = 1000;

    public async Task<List<JsonElement>> ListProjectsAsync(
        string path,
        string? fields,
        CancellationToken cancellationToken
    )
    {
        var projects = new Dictionary<long, JsonElement>();
        for (var page = 1; ; page++)
        {
            var response = await GetAsync(
                $"{path}?page_size=100&page={page}",
                fields,
                failFast: false,
                cancellationToken
            );
            // A project was deleted since the previous page.
            if (page > 1 && IsPastTheEnd(response))
                break;
            var (json, known) = (response.RequireJson(), projects.Count);
            foreach (var project in json.GetProperty("results").EnumerateArray())
                projects.TryAdd(project.GetProperty("id").GetInt64(), project);
            if (projects.Count == known || json.GetProperty("next").ValueKind == JsonValueKind.Null)
                break;
        }
        return [.. projects.Values];
    }

    /// <summary>Reads tasks with their annotations in the order of their ids, so edits can't shift the pages.</summary>
    public async Task<TaskPage> ReadTasksAsync(
        string project,
        string fields,
        TaskPageSize size,
        DateTimeOffset since,
        long afterId,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            var canShrink = size.Tasks > TaskPageSize.Min;
            try
            {
                var page = await ReadByIdAsync(
                    project,
                    $"page_size={size.Tasks}&fields=all&resolve_uri=false",
                    fields,
                    since,
                    afterId,
                    failFast: canShrink,
                    cancellationToken
                );
                size.RecordSuccess();
                return page;
            }
            catch (ToolException e) when (canShrink && MayBeDueToPageSize(e))
            {
                size.Shrink();
            }
            catch (ToolException e) when (e.Code == ToolException.TooLarge && fields != LabelStudioTask.ListedFields)
            {
                // The fields that only labels need must not block the work.
                fields = LabelStudioTask.ListedFields;
            }
        }
    }

    /// <exception cref="ToolException">The account can't read the project's tasks, or only as an annotator.</exception>
    public Task CheckAccessAsync(string project, CancellationToken cancellationToken) =>
        ReadAsync(project, "page_size=1&resolve_uri=false", StateFields, failFast: false, cancellationToken);

    public async IAsyncEnumerable<TaskPage> ListStatesAsync(
        string project,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        for (var afterId = 0L; ; )
        {
            var page = await ReadByIdAsync(
                project,
                $"page_size={StatesPerPage}&resolve_uri=false",
                StateFields,
                Beginning,
                afterId,
                failFast: false,
                cancellationToken
            );
            yield return page;
            if (page.IsLast)
                yield break;
            afterId = TaskPage.IdOf(page.Tasks[^1]);
        }
    }

    /// <param name="position">1 for the oldest change after <paramref name="since"/>.</param>
    /// <returns>Null if there are fewer changes.</returns>
    public async Task<DateTimeOffset?> ReadChangeTimeAsync(
        string project,
        DateTimeOffset since,
        long position,
        CancellationToken cancellationToken
    )
    {
        var query = Query("updated_at", ChangedAfter(since));
        var page = await ReadAsync(
            project,
            $"page_size=1&page={position}&query={query}",
            "id,updated_at",
            failFast: false,
            cancellationToken
        );
        return page.Tasks is [var task, ..] ? TaskPage.UpdatedAtOf(task) : null;
    }

    public async Task<bool> IsDeletedAsync(string project, CancellationToken cancellationToken) =>
        IsNoProject(
            await GetAsync($"api/tasks/?project={project}&page_size=1", "id", failFast: false, cancellationToken)
        );

    async Task<TaskPage> ReadByIdAsync(
        string project,
        string options,
        string fields,
        DateTimeOffset since,
        long afterId,
        bool failFast,
        CancellationToken cancellationToken
    )
    {
        options += $"&query={Query("id", ChangedAfter(since), Greater("id", "Number", afterId))}";
        var page = await ReadAsync(project, options, fields, failFast, cancellationToken);
        // An empty page where tasks are expected ends the list only if it stays empty.
        if (page.Tasks.Count == 0 && (afterId > 0 || !page.IsLast))
            page = await ReadAsync(project, options, fields, failFast, cancellationToken);
        var ids = page.Tasks.Select(TaskPage.IdOf).Prepend(afterId).ToList();
        return (page.Tasks.Count > 0 || page.IsLast) && ids.Zip(ids.Skip(1)).All(pair => pair.First < pair.Second)
            ? page
            : throw new ToolException(
                ToolException.UnexpectedResponse,
                $"Label Studio didn't return the tasks of project {project} that follow task {afterId}. If this "
                    + "persists, check that no proxy removes or caches the query of /api/tasks/."
            );
    }

    async Task<TaskPage> ReadAsync(
        string project,
        string options,
        string fields,
        bool failFast,
        CancellationToken cancellationToken
    )
    {
        var response = await GetAsync($"api/tasks/?project={project}&{options}", fields, failFast, cancellationToken);
        if (IsNoProject(response))
            throw new ToolException(
                ToolException.NoSuchProject,
                $"Project {project} was deleted during the sync. The next sync removes its tasks."
            );
        if (IsPastTheEnd(response))
            return new TaskPage([], 0);
        var json = response.RequireJson();
        List<JsonElement> tasks = [.. json.GetProperty("tasks").EnumerateArray()];
        if (tasks is [var first, ..] && IsAnnotatorView(first))
            throw new ToolException(
                ToolException.Forbidden,
                "Label Studio lists tasks without updated_at and is_labeled, as it does for the role Annotator, which "
                    + "can't read other people's work. Use the token of an owner or administrator."
            );
        return new TaskPage(tasks, json.GetProperty("total").GetInt64());
    }

    /// <param name="fields">They only make the response smaller, so a server that rejects them is asked for all.</param>
    async Task<ToolResponse> GetAsync(string url, string? fields, bool failFast, CancellationToken cancellationToken)
    {
        return fields is not null && await SendAsync($"{url}&include={fields}") is { Status: not 400 } response
            ? response
            : await SendAsync(url);

        Task<ToolResponse> SendAsync(string target) =>
            failFast ? http.GetOrFailFastAsync(target, cancellationToken) : http.GetAsync(target, cancellationToken);
    }

    /// <summary>uWSGI and proxies can end a slow request before our timeout, with a 5xx or by closing the connection.</summary>
    static bool MayBeDueToPageSize(ToolException e) =>
        e.RetryAfter is null
        && e.Code
            is ToolException.TooLarge
                or ToolException.TimedOut
                or ToolException.Failed
                or ToolException.Unreachable;

    /// <summary>See <c>LseTaskSerializerForAnnotators</c> in Label Studio's SDK.</summary>
    static bool IsAnnotatorView(JsonElement task) =>
        task.TryGetProperty("created_at", out _)
        && !task.TryGetProperty("updated_at", out _)
        && !task.TryGetProperty("is_labeled", out _);

    static bool IsPastTheEnd(ToolResponse response) => response is { Status: 404, Detail: "Invalid page." };

    /// <summary>The second text is that of Django REST framework before version 3.15.</summary>
    static bool IsNoProject(ToolResponse response) =>
        response is { Status: 404, Detail: "No Project matches the given query." or "Not found." };

    /// <summary>Any other format of the time gets a 500.</summary>
    static object ChangedAfter(DateTimeOffset time) =>
        Greater(
            "updated_at",
            "Datetime",
            time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture)
        );

    static object Greater(string field, string type, object value) =>
        new
        {
            filter = $"filter:tasks:{field}",
            @operator = "greater",
            type,
            value,
        };

    static string Query(string order, params object[] items) =>
        Uri.EscapeDataString(
            JsonSerializer.Serialize(
                new { filters = new { conjunction = "and", items }, ordering = (string[])[$"tasks:{order}"] }
            )
        );
}
