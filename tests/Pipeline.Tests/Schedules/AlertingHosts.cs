using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Schedules;

/// <summary>Hosts without RabbitMQ and InfluxDB, and a real Alertmanager.</summary>
sealed class AlertingHosts : IAsyncDisposable
{
    public static readonly TimeSpan Within = TimeSpan.FromMinutes(1);

    public string Folder { get; } = Directory.CreateTempSubdirectory("schedules").FullName;

    public OwnAlertmanager Alertmanager { get; private set; } = null!;

    public PipelineUnderTest Pipeline { get; private set; } = null!;

    public HostProcess Processors { get; private set; } = null!;

    public HostProcess Ingest { get; private set; } = null!;

    /// <summary>A cron expression that isn't due during the test.</summary>
    public static string Rarely => $"0 {(DateTime.UtcNow.Hour + 12) % 24} * * *";

    /// <param name="algorithms">The name and the body of each Python function. Without any, Python is off.</param>
    public static async Task<AlertingHosts> StartAsync(params (string Name, string Body)[] algorithms)
    {
        var hosts = new AlertingHosts { Alertmanager = await OwnAlertmanager.StartAsync() };
        hosts.Pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        hosts.WriteFile("");
        foreach (var (name, body) in algorithms)
            File.WriteAllText($"{hosts.Folder}/{name}.py", $"import time\n\ndef {name}(data, params):\n    {body}\n");
        await hosts.StartProcessorsAsync();
        hosts.Ingest = await hosts.Pipeline.StartIngestAsync(
            ("Pipeline__Analysis__Engines__0", $"{hosts.Processors.Url}"),
            ("Pipeline__Ingest__Operations", "true")
        );
        return hosts;
    }

    public async Task StartProcessorsAsync() =>
        Processors = await Pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,analysis,results-postgres,schedules"),
            ("Pipeline__Analysis__Python", Directory.GetFiles(Folder, "*.py") is [] ? "off" : "on"),
            ("Pipeline__Analysis__PythonFolder", Path.Combine(Repository.Root, "python")),
            ("Pipeline__Analysis__PythonAlgorithms", Folder),
            ("Pipeline__Analysis__SchedulesFile", $"{Folder}/schedules.yaml"),
            ("Pipeline__Analysis__Lease", "00:00:03"),
            ("Pipeline__Advisor__AlertmanagerUrl", Alertmanager.Url)
        );

    public void WriteFile(string schedules)
    {
        File.WriteAllText($"{Folder}/new", schedules);
        File.Move($"{Folder}/new", $"{Folder}/schedules.yaml", overwrite: true);
    }

    /// <param name="fields">The fields of <c>data</c> as JSON, with single quotes.</param>
    public static JsonNode Event(string name, double hoursAgo, string fields = "", string type = "custom") =>
        Json(
            $$"""
            {'event_type':'{{type}}','timestamp':'{{DateTime.UtcNow.AddHours(
                -hoursAgo
            ):O}}','user_id':'ada','project_id':'p',
             'task_id':'1','data':{'{{(type == "custom" ? "name" : "action")}}':'{{name}}'{{(
                fields == "" ? "" : ","
            )}}{{fields}} } }
            """
        );

    public async Task SendAsync(params IEnumerable<JsonNode> events)
    {
        var (status, body) = await CallAsync(
            HttpMethod.Post,
            "events/batch",
            new JsonObject { ["events"] = new JsonArray([.. events]) }
        );
        Assert.True((int)status is 200 or 202, $"{body}");
    }

    /// <summary>A schedule with the limit 1,000 on hourly buckets.</summary>
    public static JsonNode Limit(string input, string algorithm = "threshold", string more = "") =>
        Json(
            $$"""
            {'algorithm':'{{algorithm}}','parameters':{{(
                algorithm == "threshold" ? "{'max':1000}" : "null"
            )}},'cron':'{{Rarely}}',{{more}}
             'input':{'bucket':'hour','window':'24h',{{input}} } }
            """
        );

    public static JsonNode Json(string text) => JsonNode.Parse(text.Replace('\'', '"'))!;

    public async Task<JsonElement> PutAsync(string name, JsonNode definition)
    {
        var (status, body) = await CallAsync(HttpMethod.Put, $"schedules/{name}", definition);
        Assert.True((int)status is 200 or 201, $"{name}: {body}");
        return body;
    }

    public async Task RunAsync(string name) =>
        Assert.Equal(HttpStatusCode.Accepted, (await CallAsync(HttpMethod.Post, $"schedules/{name}/run")).Status);

    public async Task DismissAsync(string name, string senders) =>
        Assert.Equal(
            HttpStatusCode.Accepted,
            (await CallAsync(HttpMethod.Post, $"schedules/{name}/dismissals", Json(senders))).Status
        );

    public Task<(HttpStatusCode Status, JsonElement Body)> CallAsync(
        HttpMethod method,
        string path,
        JsonNode? body = null
    ) => AnalysisJobs.JobCalls.SendAsync(method, new Uri(Ingest.Url, $"api/v1/{path}"), body?.ToJsonString());

    public async Task<JsonElement> GetAsync(string path) => (await CallAsync(HttpMethod.Get, path)).Body;

    /// <summary>Waits until the schedule has finished a run and isn't running.</summary>
    public Task<JsonElement> JudgedAsync(string name) =>
        Until.TrueAsync(
            $"{name} is judged",
            Within,
            () => GetAsync($"schedules/{name}"),
            schedule =>
                schedule.TryGetProperty("state", out var state)
                && $"{state}" != "new"
                && !schedule.GetProperty("is_running").GetBoolean()
        );

    public async Task<string> StateAsync(string name) => $"{(await JudgedAsync(name)).GetProperty("state")}";

    /// <summary>
    /// Waits until Alertmanager has exactly these alerts of schedules, each as its name, schedule and group.
    /// </summary>
    public Task<List<ReceivedAlert>> AlertsAreAsync(params IEnumerable<string> expected) =>
        Alertmanager.UntilAsync($"the alerts are {string.Join(", ", expected)}", alerts =>
            alerts
                .Where(a => a.Labels.ContainsKey("schedule"))
                .Select(a => $"{a.Name} {a.Labels["schedule"]} {a.Labels.GetValueOrDefault("group")}".TrimEnd())
                .Order()
                .SequenceEqual(expected.Order())
        );

    public Task ExecuteAsync(string sql) => Pipeline.Database.RowsAsync(sql, _ => 0);

    public async ValueTask DisposeAsync()
    {
        await Pipeline.DisposeAsync();
        await Alertmanager.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }
}
