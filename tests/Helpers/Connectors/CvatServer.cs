using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Pipeline.Helpers.Imports;

namespace Pipeline.Helpers.Connectors;

/// <summary>
/// Responds as CVAT's source code does: cvat/apps/events (views.py, export.py, permissions.py, rules/events.rego),
/// redis_handler (background.py, serializers.py) and the lists of engine/views.py. The account is user 1.
/// </summary>
sealed class CvatServer : IAsyncDisposable
{
    public const string Token = "Ab3dEf9h.secret",
        Login = "root:pässword";

    public static readonly DateTimeOffset Morning = DateTimeOffset.FromUnixTimeSeconds(CvatBody.Morning);

    readonly ConcurrentDictionary<string, Export> _exports = new();

    public ToolServer Server { get; private set; } = null!;

    /// <summary>The header <c>Date</c>. Null for the real time.</summary>
    public DateTimeOffset? Now { get; set; } = Morning.AddDays(3);

    public ConcurrentBag<JsonObject> Events { get; } = [];
    public List<JsonObject> Projects { get; } = [Item(3, "Streets")];
    public List<JsonObject> Tasks { get; } = [Item(5, "Part 1").With("project_id", 3)];
    public List<JsonObject> Jobs { get; } = [];
    public string Group { get; set; } = "admin";

    /// <summary>The account's role in the organization <c>acme</c>.</summary>
    public string Role { get; set; } = "worker";
    public bool IsExpired { get; set; }
    public bool ForbidsExports { get; set; }
    public bool HasLogViewer { get; set; } = true;
    public bool HasPostApi { get; set; } = true;
    public bool HasGetApi { get; set; }
    public int ExportsToFail { get; set; }
    public int PageSizeMax { get; set; } = int.MaxValue;

    /// <summary>The origin in <c>result_url</c>, if it isn't this server's.</summary>
    public Uri? ResultOrigin { get; set; }

    /// <summary>The range of each export that was started.</summary>
    public ConcurrentQueue<(DateTimeOffset From, DateTimeOffset To)> Ranges { get; } = new();

    public static async Task<CvatServer> StartAsync()
    {
        var cvat = new CvatServer();
        cvat.Server = await ToolServer.StartAsync(cvat.RespondAsync);
        return cvat;
    }

    public static JsonObject Item(int id, string name) =>
        new()
        {
            ["id"] = id,
            ["name"] = name,
            ["created_date"] = Morning.UtcDateTime,
            ["updated_date"] = Morning.UtcDateTime,
        };

    public static JsonObject Job(int id, string stage = "annotation", string state = "new") =>
        Item(id, "").With("task_id", 5).With("project_id", 3).With("stage", stage).With("state", state);

    public void Log(params JsonObject[] events) => Array.ForEach(events, Events.Add);

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    async Task RespondAsync(HttpContext http)
    {
        var (status, body) = Respond(http.Request);
        http.Response.StatusCode = status;
        if (Now is { } now)
            http.Response.Headers.Date = now.ToString("R");
        await http.Response.WriteAsync(body?.ToString() ?? "");
    }

    (int, object?) Respond(HttpRequest request)
    {
        var basic = $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(Login))}";
        if (IsExpired || (request.Headers.Authorization != $"Bearer {Token}" && request.Headers.Authorization != basic))
            return Error(401, "Invalid token.");
        var query = request.Query;
        if (query.TryGetValue("org", out var organization) && organization != "acme")
            return Error(404, $"{organization} organization does not exist.");
        var self = new JsonObject { ["id"] = 1, ["username"] = "root" };
        return (request.Method, request.Path.Value!.Split('/')[2..]) switch
        {
            ("GET", ["users", "self"]) => (200, self.With("groups", new JsonArray(Group))),
            ("GET", ["server", "about"]) => (200, new JsonObject { ["version"] = "2.77.0" }),
            ("GET", ["server", "plugins"]) => (200, new JsonObject { ["ANALYTICS"] = HasLogViewer }),
            ("GET", ["users"]) => Page([self, new() { ["id"] = 7, ["username"] = "ada.l" }], query),
            ("GET", ["memberships"]) => Page([Item(1, "").With("user", self).With("role", Role)], query),
            ("GET", ["projects"]) => Page(Projects, query),
            ("GET", ["tasks"]) => Page(
                Tasks.Where(t => !query.ContainsKey("filter") || t["project_id"] is null),
                query
            ),
            ("GET", ["jobs"]) => Page(Jobs.Where(j => Matches(j, query)), query),
            ("GET", ["projects", var id]) => One(Projects, id),
            ("GET", ["tasks", var id]) => One(Tasks, id),
            ("POST", ["events", "export"]) when HasPostApi => ForbidsExports
                ? Error(403, "You do not have permission to perform this action.")
                : Start(query, "rq_id", $"action=export&target=events&id={Guid.NewGuid()}&user_id=1"),
            ("GET", ["requests", var id]) when _exports.TryGetValue(id, out var export) => Poll(id, export),
            ("GET", ["events", "download"]) => (200, _exports[query["rq_id"]!].Csv),
            ("GET", ["events"]) => HasGetApi ? OlderApi(query) : Error(405, "Method \"GET\" not allowed."),
            _ => Error(404, "Not found."),
        };
    }

    (int, object?) Start(IQueryCollection query, string idField, string id)
    {
        var seesAll =
            Group == "admin" || (query.ContainsKey("org") && Group == "user" && Role is "owner" or "maintainer");
        if (!seesAll && query.TryGetValue("user_id", out var user) && user != "1")
            return Error(403, $"You don't have permission to view events with user_id={user}");
        var (from, to) = (Time(query["from"]), Time(query["to"]));
        Ranges.Enqueue((from, to));
        var events = Events
            .Where(e =>
                TimeOf(e) >= from && TimeOf(e) <= to && Matches(e, query) && (seesAll || $"{e["user_id"]}" == "1")
            )
            .OrderBy(TimeOf)
            .ToArray();
        // Without rows, ClickHouse's client reports no column names either.
        _exports[id] = new Export(
            ExportsToFail-- > 0 ? null
            : events.Length == 0 ? "\r\n"
            : CvatBody.Export(",", events)
        );
        return (202, new JsonObject { [idField] = id });
    }

    (int, object?) Poll(string id, Export export)
    {
        var status =
            export.Polls++ == 0 ? "queued"
            : export.Csv is null ? "failed"
            : "finished";
        var url = $"{ResultOrigin ?? Server.Url}api/events/download?rq_id={Uri.EscapeDataString(id)}";
        return (200, new JsonObject { ["status"] = status, ["result_url"] = status == "finished" ? url : null });
    }

    (int, object?) OlderApi(IQueryCollection query)
    {
        var id = (string?)query["query_id"] ?? $"{Guid.NewGuid()}";
        if (!_exports.TryGetValue(id, out var export))
            return Start(query, "query_id", id);
        if (export.Csv is not null && query["action"] != "download")
            return (201, null);
        _exports.TryRemove(id, out _);
        return export.Csv is null ? (500, "\"OperationalError\"") : (200, export.Csv);
    }

    (int, object?) Page(IEnumerable<JsonObject> items, IQueryCollection query)
    {
        var all = items.OrderBy(i => (int)i["id"]! * (query["sort"] == "id" ? 1 : -1)).ToList();
        var (page, size) = (Number(query["page"], 1), Math.Min(Number(query["page_size"], 10), PageSizeMax));
        if (page > 1 && (page - 1) * size >= all.Count)
            return Error(404, "Invalid page.");
        return (
            200,
            new JsonObject
            {
                ["count"] = all.Count,
                ["next"] = page * size < all.Count ? $"{Server.Url}?page={page + 1}" : null,
                ["results"] = new JsonArray([.. all.Skip((page - 1) * size).Take(size).Select(i => i.DeepClone())]),
            }
        );
    }

    static (int, object?) One(List<JsonObject> items, string id) =>
        items.Find(i => $"{i["id"]}" == id) is { } item ? (200, item) : Error(404, "Not found.");

    static (int, object?) Error(int status, string detail) => (status, new JsonObject { ["detail"] = detail });

    static bool Matches(JsonObject item, IQueryCollection query) =>
        query
            .Where(p => p.Key is "project_id" or "task_id" or "user_id" or "stage" or "state")
            .All(p => $"{item[p.Key]}" == p.Value);

    static int Number(string? text, int fallback) => int.TryParse(text, out var number) ? number : fallback;

    static DateTimeOffset Time(string? text) => DateTimeOffset.Parse(text!, CultureInfo.InvariantCulture);

    static DateTimeOffset TimeOf(JsonObject e) =>
        DateTimeOffset.FromUnixTimeMilliseconds(
            (long)(decimal.Parse((string)e["timestamp"]!, CultureInfo.InvariantCulture) * 1000)
        );

    /// <param name="Csv">Null if the export fails.</param>
    sealed record Export(string? Csv)
    {
        public int Polls { get; set; }
    }
}
