using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Hosting.Access;
using Pipeline.Support;
using Pipeline.Support.Http;

[assembly: AssemblyFixture(typeof(Pipeline.Features.Tests.Imports.Uploads.TeamHosts))]

namespace Pipeline.Features.Tests.Imports.Uploads;

/// <summary>Runs the processors and an Ingest that requires API keys. Each test uses its own tenant.</summary>
public sealed class TeamHosts : IAsyncDisposable
{
    internal static readonly Dictionary<string, NewKeyText> Keys = (
        (string[])["admin", "producer", "events,team"]
    ).ToDictionary(role => role, _ => NewKeyText.Make());

    internal static readonly Lazy<Task<(PipelineUnderTest Stores, Uri Url)>> Shared = new(async () =>
    {
        var stores = await PipelineUnderTest.CreateAsync(2);
        foreach (var (role, key) in Keys)
            await stores.Database.RowsAsync(
                "INSERT INTO control.keys (id, hash, name, role, made_by) VALUES ($1, $2, $3, $3, 'a test')",
                _ => 0,
                key.Id,
                key.Hash,
                role
            );
        stores.LaunchProcessors(
            ("Pipeline__Processors__Roles", "events-postgres"),
            ("Pipeline__Processors__DaysInterval", "00:00:01")
        );
        return (stores, (await stores.StartIngestAsync(("Pipeline__Auth__Mode", "Keys"))).Url);
    });

    public async ValueTask DisposeAsync()
    {
        if (Shared.IsValueCreated && Shared.Value.IsCompletedSuccessfully)
            await (await Shared.Value).Stores.DisposeAsync();
    }
}

/// <summary>An API client for one tenant.</summary>
sealed record Team(PipelineUnderTest Stores, Uri Url, string Tenant, string Role = "admin")
{
    public const string Hours = "Name,Project,Date,Hours\n",
        WithIds = "id,user,project,date,hours,objects\n",
        Shifts = "user,project,start,end,objects\n",
        November = "from=2025-11-01&to=2025-11-30";

    /// <summary>Overrides the role's API key.</summary>
    public string? Key { get; init; }

    /// <summary>Creates a team whose zone is UTC.</summary>
    public static async Task<Team> CreateAsync()
    {
        var team = await WithoutZoneAsync();
        await Pay.Statements.PayCalls.SetZoneAsync(team, "UTC");
        return team;
    }

    public static async Task<Team> WithoutZoneAsync()
    {
        var (stores, url) = await TeamHosts.Shared.Value;
        return new(stores, url, $"{Guid.NewGuid():N}");
    }

    /// <param name="body">Text, bytes, or an object to serialize.</param>
    public async Task<TestResponse> SendAsync(string method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(new(method), new Uri(Url, $"api/v1/{path}"));
        request.Headers.Add("X-API-Key", Key ?? TeamHosts.Keys[Role].Text);
        request.Headers.Add("X-Tenant", Tenant);
        if (body is byte[] file)
            request.Content = new ByteArrayContent(file);
        else if (body is not null)
            request.Content = new StringContent(
                body as string ?? JsonSerializer.Serialize(body),
                Encoding.UTF8,
                "application/json"
            );
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        return await TestResponse.ReadAsync(response);
    }

    /// <summary>Sends a request that must succeed, and waits until its events are stored.</summary>
    public async Task<JsonNode> OkAsync(string method, string path, object? body = null)
    {
        var response = await Until.DoneAsync(
            "no undo is pending",
            async () =>
            {
                var sent = await SendAsync(method, path, body);
                return (sent.Status, sent.Text);
            },
            r =>
                (r.Status != 202 || !r.Text.Contains("\"undoing\"", StringComparison.Ordinal))
                && !r.Text.Contains("\"undo_pending\"", StringComparison.Ordinal)
        );
        Assert.True(response.Status < 300, $"{method} {path}: {response.Status} {response.Text}");
        if (method == "POST" && !path.Contains("dry_run", StringComparison.Ordinal))
            await Stores.WaitUntilStoredAsync();
        return JsonNode.Parse(response.Text)!;
    }

    /// <summary>Runs <c>pipeline</c> with the role's key and without a terminal.</summary>
    public Task<(int ExitCode, string Output, string Error)> RunAsync(params string[] arguments) =>
        PipelineCommand.RunAsync(arguments, ("INGEST_URL", $"{Url}"), ("PIPELINE_API_KEY", TeamHosts.Keys[Role].Text));

    public Task<JsonNode> PreviewAsync(string file, string query = "") =>
        OkAsync("POST", $"sources?dry_run=true&{query}", file);

    /// <returns>The import's id.</returns>
    public async Task<string> ImportAsync(string file, string query = "")
    {
        var report = await OkAsync("POST", $"sources?{query}", file);
        Assert.True(report["import_id"] is not null, $"{report}");
        return (string)report["import_id"]!;
    }

    /// <summary>Imports a file and deletes the record of its upload, because earlier releases stored none.</summary>
    public async Task ImportUnlistedAsync(string file)
    {
        var id = Guid.Parse(await ImportAsync(file));
        foreach (var table in (string[])["imports", "import_events", "upload_rows"])
            await Stores.Database.RowsAsync($"DELETE FROM control.{table} WHERE import_id = $1", _ => 0, id);
    }

    public Task<JsonNode> UndoAsync(string id) => OkAsync("DELETE", $"imports/{id}");

    /// <summary>Returns the items of a list endpoint.</summary>
    public async Task<JsonNode[]> ListAsync(string path) =>
        [.. (await OkAsync("GET", path)).AsObject().First().Value!.AsArray().OfType<JsonNode>()];

    public async Task<double> HoursAsync(string window = November) =>
        (double)(await OkAsync("GET", $"stats/timesheet/summary?{window}"))["total"]!["payable_hours"]!;

    /// <summary>The month's hours, and whether any of its work is uncounted.</summary>
    public async Task<(double Hours, bool IsWhole)> PayAsync(string window = November)
    {
        var summary = await OkAsync("GET", $"stats/timesheet/summary?{window}");
        return ((double)summary["total"]!["payable_hours"]!, (int)summary["uncounted"]!["rows"]! == 0);
    }

    /// <summary>Sends a file that must be refused for a conflict.</summary>
    public async Task<JsonNode> ConflictAsync(string file, string query = "")
    {
        var response = await SendAsync("POST", $"sources?{query}", file);
        response.AssertProblem(409, "conflicting_rows");
        return JsonNode.Parse(response.Text)!;
    }

    /// <summary>Sends the file with the first answer to its conflict.</summary>
    public async Task<string> AnswerAsync(string file, string query = "")
    {
        var answer = (await ConflictAsync(file, query))["choices"]![0]!["parameters"]!.AsObject();
        return await ImportAsync(file, string.Join('&', answer.Select(p => $"{p.Key}={p.Value}").Append(query)));
    }

    public async Task<bool> HasUnfinishedAsync() =>
        (await OkAsync("GET", $"stats/timesheet/summary?{November}"))["incomplete_reasons"]!
            .AsArray()
            .Any(reason => (string?)reason!["code"] == "import_unfinished");

    public static JsonObject Entry(double hours, params (string Field, JsonNode? Value)[] fields)
    {
        var entry = new JsonObject
        {
            ["user_id"] = "ada",
            ["project_id"] = "streets",
            ["date"] = "2025-11-03",
            ["hours"] = hours,
            ["reason"] = "Training for Ada",
        };
        foreach (var (field, value) in fields)
            entry[field] = value?.DeepClone();
        return entry;
    }

    /// <summary>Joins the values of the named fields with spaces.</summary>
    public static string Fields(JsonNode? node, string names) =>
        string.Join(' ', names.Split(' ').Select(name => node![name]?.ToString() ?? "null"));

    public static string Warnings(JsonNode report) =>
        string.Join(' ', report["warnings"]!.AsArray().Select(w => w!["reason"]));

    public static string Conflicts(JsonNode report) => string.Join(' ', report["changes"]!["conflicts"]!.AsArray());

    public static string Counts(JsonNode report) =>
        Fields(report["changes"], "new_rows unchanged_rows changed_rows missing_rows");

    public static string Proposed(JsonNode report) =>
        string.Join(',', report["changes"]!["replaces"]!.AsArray().Select(upload => upload!["id"]));
}
