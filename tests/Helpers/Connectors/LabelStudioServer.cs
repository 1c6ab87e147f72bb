using System.Globalization;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Pipeline.Helpers.Connectors;

/// <summary>Responds as Label Studio 1.23 did in <c>api.json</c>, which supplies the users and the errors.</summary>
sealed class LabelStudioServer : IAsyncDisposable
{
    public const string Token = "header.personal-access-token.signature",
        LegacyToken = "0123456789abcdef0123456789abcdef01234567",
        DataPassword = "password-of-the-task-data";

    public static readonly string Recordings = Path.Combine(Repository.Root, "tests", "Fixtures", "label-studio");

    public static readonly JsonArray Exchanges = JsonNode
        .Parse(File.ReadAllText(Path.Combine(Recordings, "api.json")))!
        .AsArray();

    int _accessToken;

    public ToolServer Server { get; private set; } = null!;

    public LabelStudioData Data { get; } = new();

    public string ValidToken { get; set; } = Token;

    public bool AllowsLegacyTokens { get; set; }

    public int PageSizeMax { get; set; } = int.MaxValue;

    public bool IgnoresInclude { get; set; }

    /// <summary>Where the account has the Enterprise edition's role Annotator. This follows the SDK, not a recording.</summary>
    public HashSet<long> AnnotatorProjects { get; } = [];

    public string Users { get; set; } = "users; not paged";

    public static async Task<LabelStudioServer> StartAsync()
    {
        var tool = new LabelStudioServer();
        tool.Server = await ToolServer.StartAsync(tool.RespondAsync);
        return tool;
    }

    public void ExpireAccessTokens() => Interlocked.Increment(ref _accessToken);

    /// <summary>Runs an action before a page of annotated tasks that starts after this id or a later one, once.</summary>
    public void BeforePage(long afterId, Func<HttpContext, Task<bool>> action) =>
        Server.Intercept = async http =>
        {
            if (
                http.Request.Query["fields"] != "all"
                || (long?)Filter(http.Request, "id") is not { } id
                || id < afterId
            )
                return false;
            Server.Intercept = null;
            return await action(http);
        };

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    static (int, JsonNode) Recorded(string what)
    {
        var exchange = Exchanges.Single(e => (string?)e!["what"] == what)!;
        return ((int)exchange["status"]!, exchange["body"]!);
    }

    async Task RespondAsync(HttpContext http)
    {
        // Django reads no body without a length.
        var body = http.Request.ContentLength > 0 ? await JsonNode.ParseAsync(http.Request.Body) : null;
        string text;
        lock (Exchanges)
            lock (Data)
            {
                (http.Response.StatusCode, var json) = Respond(http.Request, body);
                text = json.ToJsonString();
            }
        http.Response.ContentType = "application/json";
        await http.Response.WriteAsync(text);
    }

    (int, JsonNode) Respond(HttpRequest request, JsonNode? body)
    {
        var authorization = request.Headers.Authorization.ToString();
        if (request.Path == "/api/version/")
            return AnnotatorProjects.Count > 0
                ? (200, new JsonObject { ["edition"] = "Enterprise" })
                : Recorded("version; needs no token");
        if (request.Path == "/api/token/refresh/")
            return (string?)body?["refresh"] == ValidToken
                ? (200, new JsonObject { ["access"] = $"access-{_accessToken}" })
                : Recorded("refresh with a wrong token");
        if (authorization == $"Token {LegacyToken}" && !AllowsLegacyTokens)
            return Recorded("a legacy token, off by default");
        if (authorization != $"Token {LegacyToken}" && authorization != $"Bearer access-{_accessToken}")
            return Recorded("no token");
        return request.Path.Value switch
        {
            "/api/current-user/whoami" => Recorded("whose token it is"),
            "/api/users/" => Recorded(Users),
            "/api/projects/" or "/api/projects/counts/" => Projects(request),
            "/api/tasks/" => Tasks(request),
            _ => (404, new JsonObject()),
        };
    }

    (int, JsonNode) Projects(HttpRequest request)
    {
        var (skip, size) = Paging(request, 100);
        if (skip > 0 && skip >= Data.Projects.Count)
            return Recorded("projects, past the last page");
        var results = Data
            .Projects.Skip(skip)
            .Take(size)
            .Select(p =>
            {
                var project = new JsonObject
                {
                    ["id"] = p.Key,
                    ["task_number"] = Data.Of(p.Key).Count(),
                    ["finished_task_number"] = Data.Of(p.Key).Count(t => t.IsLabeled),
                    ["total_annotations_number"] = Data.Of(p.Key).Sum(t => t.Annotations),
                };
                if (request.Path == "/api/projects/")
                    (project["title"], project["task_data_password"]) = (p.Value, DataPassword);
                return Include(project, request);
            });
        var next =
            skip + size < Data.Projects.Count ? $"http://127.0.0.1:1{request.Path}?page={skip / size + 2}" : null;
        return (
            200,
            new JsonObject
            {
                ["count"] = Data.Projects.Count,
                ["next"] = next,
                ["results"] = new JsonArray([.. results]),
            }
        );
    }

    (int, JsonNode) Tasks(HttpRequest request)
    {
        var project = long.Parse(request.Query["project"]!, CultureInfo.InvariantCulture);
        if (!Data.Projects.ContainsKey(project))
            return Recorded("tasks of a deleted project");
        var since = DateTimeOffset.MinValue;
        if (
            (string?)Filter(request, "updated_at") is { } time
            && !DateTimeOffset.TryParseExact(
                time,
                "yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'",
                null,
                DateTimeStyles.AssumeUniversal,
                out since
            )
        )
            return Recorded("a time with seven digits");
        var afterId = (long?)Filter(request, "id") ?? 0;
        var tasks = Data.Of(project).Where(t => t.UpdatedAt > since && t.Id > afterId).ToList();
        if ((string?)Query(request)?["ordering"]![0] == "tasks:updated_at")
            tasks = [.. tasks.OrderBy(t => t.UpdatedAt)];
        var (skip, size) = Paging(request, PageSizeMax);
        if (skip > 0 && skip >= tasks.Count)
            return Recorded("tasks, past the last page");
        var page = tasks
            .Skip(skip)
            .Take(size)
            .Select(t =>
            {
                var task = t.ToJson();
                if (request.Query["fields"] != "all")
                    task.Remove("annotations");
                foreach (var annotation in task["annotations"]?.AsArray() ?? [])
                foreach (var review in Include(annotation!.AsObject(), request)["reviews"]?.AsArray() ?? [])
                    Include(review!.AsObject(), request);
                if (AnnotatorProjects.Contains(project))
                {
                    task.Remove("updated_at");
                    task.Remove("is_labeled");
                }
                return Include(task, request);
            });
        return (200, new JsonObject { ["total"] = tasks.Count, ["tasks"] = new JsonArray([.. page]) });
    }

    JsonNode Include(JsonObject json, HttpRequest request)
    {
        if (!IgnoresInclude && request.Query["include"].ToString() is { Length: > 0 } fields)
            foreach (var name in json.Select(f => f.Key).Except(fields.Split(',')).ToList())
                json.Remove(name);
        return json;
    }

    static (int Skip, int Size) Paging(HttpRequest request, int sizeMax)
    {
        var size = Math.Min(sizeMax, int.TryParse(request.Query["page_size"], out var requested) ? requested : 100);
        return (int.TryParse(request.Query["page"], out var page) ? (page - 1) * size : 0, size);
    }

    static JsonNode? Query(HttpRequest request) =>
        request.Query["query"].ToString() is { Length: > 0 } query ? JsonNode.Parse(query) : null;

    static JsonNode? Filter(HttpRequest request, string field) =>
        Query(request)
            ?["filters"]!["items"]!.AsArray()
            .SingleOrDefault(i =>
                (string?)i!["filter"] == $"filter:tasks:{field}" && (string?)i["operator"] == "greater"
            )
            ?["value"];
}
