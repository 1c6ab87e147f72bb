using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Cvat;
using Pipeline.Features.Imports.Files;
using Pipeline.Hosting.Http;

namespace Pipeline.Helpers.Imports;

/// <summary>Builds events as CVAT's server logs them, in each format that the importer accepts.</summary>
static class CvatBody
{
    /// <summary>2026-05-04 09:30:00 UTC.</summary>
    public const long Morning = 1_777_887_000;

    static readonly string[] Columns =
    [
        "scope",
        "obj_name",
        "obj_id",
        "obj_val",
        "source",
        "timestamp",
        "count",
        "duration",
        "project_id",
        "task_id",
        "job_id",
        "user_id",
        "user_name",
        "user_email",
        "org_id",
        "org_slug",
        "payload",
    ];

    /// <summary>In job 12 of task 5 of project 3, by Ada, whose id is 7.</summary>
    public static JsonObject Event(string scope, string source = "client", double after = 0.123456) =>
        new()
        {
            ["scope"] = scope,
            ["timestamp"] = $"{Morning + Math.Round((decimal)after, 9):0.#########}",
            ["source"] = source,
            ["project_id"] = 3,
            ["task_id"] = 5,
            ["job_id"] = 12,
            ["user_id"] = 7,
            ["user_name"] = "ada",
            ["payload"] = "{}",
        };

    public static JsonObject With(this JsonObject e, string field, JsonNode? value)
    {
        e[field] = value;
        return e;
    }

    /// <summary>The objects that a save changed.</summary>
    public static JsonObject Objects(string scope, string? type, params int[] ids)
    {
        var kinds = scope.Split(':')[1];
        var payload = new JsonObject
        {
            [kinds] = new JsonArray([.. ids.Select(id => new JsonObject { ["id"] = id })]),
            ["request"] = new JsonObject { ["id"] = "5b0a" },
        };
        return Event(scope, "server")
            .With("obj_name", type)
            .With("count", ids.Length)
            .With("payload", payload.ToJsonString());
    }

    public static JsonObject JobChange(string property, string value, int user, double after) =>
        Event("update:job", "server", after).With("obj_name", property).With("obj_val", value).With("user_id", user);

    /// <summary>A save that creates one shape, whose id is the time.</summary>
    public static JsonObject Save(int user, int after) =>
        Objects("create:shapes", "polygon", after).With("timestamp", $"{Morning + after}").With("user_id", user);

    /// <summary>Sets the HTTP request that caused the event.</summary>
    public static JsonObject In(this JsonObject e, string request)
    {
        var payload = JsonNode.Parse((string)e["payload"]!)!;
        payload["request"] = JsonNode.Parse(request);
        return e.With("payload", payload.ToJsonString());
    }

    /// <summary>NDJSON as Vector sends it, with the field that Vector adds.</summary>
    public static string Lines(params JsonObject[] events) =>
        string.Join("\n", events.Select(e => ((JsonObject)e.DeepClone()).With("path", "/").ToJsonString())) + "\n";

    public static string Array(params JsonObject[] events) =>
        new JsonArray([.. events.Select(e => e.DeepClone())]).ToJsonString();

    /// <summary>
    /// CSV as Python writes ClickHouse's rows: whole milliseconds, 0 for no duration, and empty for null.
    /// </summary>
    public static string Export(string separator, params JsonObject[] events)
    {
        var rows = events.Select(e =>
            string.Join(separator, Columns.Select(c => Quoted(Row(e)[c]?.ToString() ?? "", separator)))
        );
        return string.Join("\r\n", [string.Join(separator, Columns), .. rows, ""]);
    }

    /// <summary>As ClickHouse's JSONEachRow writes them.</summary>
    public static string ExportLines(params JsonObject[] events) =>
        string.Join("\n", events.Select(e => Row(e).ToJsonString()));

    static JsonObject Row(JsonObject e)
    {
        var row = new JsonObject();
        foreach (var column in Columns)
            row[column] = e[column]?.DeepClone();
        var ms = (long)(decimal.Parse((string)e["timestamp"]!) * 1000);
        row["timestamp"] = $"{DateTimeOffset.FromUnixTimeMilliseconds(ms):yyyy-MM-dd HH:mm:ss.fff}";
        row["duration"] ??= 0;
        return row;
    }

    static string Quoted(string cell, string separator) =>
        cell.Contains('"') || cell.Contains(separator) ? $"\"{cell.Replace("\"", "\"\"")}\"" : cell;

    public static Task<CvatResult> ReadAsync(params JsonObject[] events) => ReadAsync(Lines(events));

    public static async Task<CvatResult> ReadAsync(string body, Features.Imports.Notes.IImportNotes? notes = null)
    {
        var events = new List<ImportedEvent>();
        var session = new ImportSession("default", "cvat", (_, chunk, _) =>
        {
            events.AddRange(chunk);
            return Task.CompletedTask;
        });
        session.Notes = notes;
        var cancellationToken = TestContext.Current.CancellationToken;
        var (file, problem) = await ImportFile.ReadAsync(
            new MemoryStream(Encoding.UTF8.GetBytes(body)),
            int.MaxValue,
            cancellationToken
        );
        await using var closed = file;
        problem ??= await new CvatImporter().ReadAsync(file!, session, cancellationToken);
        await session.FlushAsync(cancellationToken);
        return new CvatResult(events, session, problem);
    }
}

sealed record CvatResult(List<ImportedEvent> Events, ImportSession Session, Problem? Problem)
{
    /// <summary>The single event. Fails if there are others, or any errors.</summary>
    public ImportedEvent One
    {
        get
        {
            Assert.Null(Problem);
            Assert.Empty(Session.Rejections);
            return Assert.Single(Events);
        }
    }

    public string Data => One.Data.ToJsonString(new JsonSerializerOptions());
}
