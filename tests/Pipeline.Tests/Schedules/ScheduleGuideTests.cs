using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Dashboards;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;
using Pipeline.Support.Http;
using static Pipeline.Pipeline.Tests.AnalysisJobs.JobCalls;

namespace Pipeline.Pipeline.Tests.Schedules;

/// <summary>Follows docs/analyze/schedules.md on an installation without RabbitMQ and InfluxDB.</summary>
[Slow]
public sealed class ScheduleGuideTests : IDisposable
{
    static readonly TimeSpan Within = TimeSpan.FromMinutes(2);

    readonly string _folder = Directory.CreateTempSubdirectory("schedules").FullName;
    readonly DateTime _now = DateTime.UtcNow;

    /// <summary>A zone in which it is about noon, so that no day ends during a test.</summary>
    string Zone => $"Etc/GMT{_now.Hour - 12:+0;-0}";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Release]
    public async Task A_custom_algorithm_reaches_the_topic_Alertmanager_and_Grafana_without_a_restart()
    {
        await using var alertmanager = await OwnAlertmanager.StartAsync();
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        await pipeline.Topic.PublishAsync([
            .. History("streets"),
            .. Day("streets", 1, 3),
            .. History("steady"),
            .. Day("steady", 1, 10),
        ]);
        var processors = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,analysis,results-postgres,schedules"),
            ("Pipeline__Analysis__PythonFolder", Path.Combine(Repository.Root, "python")),
            ("Pipeline__Analysis__PythonAlgorithms", Directory.CreateDirectory($"{_folder}/algorithms").FullName),
            ("Pipeline__Analysis__SchedulesFile", Write("schedules.yaml", "")),
            ("Pipeline__Advisor__AlertmanagerUrl", alertmanager.Url),
            ("Pipeline__Advisor__GrafanaUrl", "http://127.0.0.1:3000/grafana"),
            ("Pipeline__Advisor__SnapshotInterval", "00:00:02")
        );
        await PythonAsync(processors);
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Analysis__Engines__0", $"{processors.Url}"));

        Write("algorithms/sudden_drop.py", Example("sudden_drop.py"));
        await Until.TrueAsync("the algorithm is listed", Within, async () =>
            (
                await PipelineUnderTest.Http.GetStringIgnoringStatusAsync(new Uri(ingest.Url, "api/v1/algorithms"))
            ).Contains("sudden_drop", StringComparison.Ordinal)
        );
        var schedules = $"{Example("schedules.yaml")}  time_zone: {Zone}\n";
        Write("schedules.yaml", schedules);

        await CompletedAsync(pipeline, "sudden-drop", jobs: 2);
        var record = (await ResultsAsync(pipeline)).First(r => $"{r["metadata"]!["project_id"]}" == "streets");
        Assert.Equal("[27]", record["result"]!["anomalies"]!.ToJsonString());
        Assert.Equal("sudden-drop annotations_completed true", Names(record));

        var alerts = await alertmanager.UntilAsync("the alert fires", all =>
            all.Exists(a => a.Name == "AnalysisAnomaly")
        );
        var alert = Assert.Single(alerts, a => a.Name == "AnalysisAnomaly").Annotations;
        var yesterday = $"{_now.AddDays(-1):yyyy-MM-dd}";
        Assert.Contains($"\"streets\" was 3 on {yesterday}", alert["description"], StringComparison.Ordinal);

        var page = await new Viewer(pipeline.Database.Uri).FollowAsync(new Uri(alert["dashboard_url"]).PathAndQuery);
        Assert.Equal(
            ["Anomaly 3", "annotations_completed 3", "usual 10"],
            page["What did the latest run find?"]
                .Fields.Skip(1)
                .Select(f => $"{f.Labels!["part"]} {f.Values[^1]}")
                .Order(StringComparer.Ordinal)
        );
        Assert.Equal(yesterday, Assert.Single(page["Which values were anomalies?"].Column("When")).Text);

        await AssertPreviewAsync(pipeline, ingest, yesterday);
        await AssertInvalidFileIsReportedAsync(ingest, processors, schedules);
    }

    async Task AssertPreviewAsync(PipelineUnderTest pipeline, HostProcess ingest, string yesterday)
    {
        Assert.Contains(
            $"Anomalies: {yesterday}",
            await PreviewAsync(ingest, 0, "sudden-drop"),
            StringComparison.Ordinal
        );
        var earlier = await PreviewAsync(
            ingest,
            0,
            "sudden-drop",
            "--at",
            yesterday,
            "--project-id",
            "streets",
            "--json"
        );
        var job = Assert.Single(JsonNode.Parse(earlier)!["jobs"]!.AsArray())!["response"]!;
        Assert.Empty(job["result"]!["anomalies"]!.AsArray());
        Assert.Equal($"{_now.AddDays(-2):yyyy-MM-dd}", $"{job["metadata"]!["dates"]!.AsArray()[^1]}");
        Assert.Equal(0, await pipeline.CountAsync($"control.tasks WHERE request_id = '{job["request_id"]}'"));
        Assert.Contains("unknown_schedule", await PreviewAsync(ingest, 1, "other"), StringComparison.Ordinal);
        foreach (var time in (string[])["soon", "0001-01-01", "9999-12-31"])
            Assert.Contains(
                "invalid_time",
                await PreviewAsync(ingest, 1, "sudden-drop", "--at", time),
                StringComparison.Ordinal
            );
    }

    async Task AssertInvalidFileIsReportedAsync(HostProcess ingest, HostProcess processors, string schedules)
    {
        Write("schedules.yaml", schedules.Replace("cron:", "corn:", StringComparison.Ordinal));
        Assert.Contains("line 4: corn", await PreviewAsync(ingest, 1, "sudden-drop"), StringComparison.Ordinal);
        await Steps.DoctorReportsAsync(ingest, processors, "line 4: corn");
        Assert.Equal("""["sudden-drop"]""", $"{(await StateAsync()).GetProperty("names")}");

        Write("schedules.yaml", schedules);
        await Until.TrueAsync("the error is gone", Within, StateAsync, s => s.GetProperty("error").GetString() is null);

        async Task<JsonElement> StateAsync() =>
            (await SendAsync(HttpMethod.Get, new Uri(processors.Url, "health"))).Body.GetProperty("schedules");
    }

    [Fact]
    public async Task A_run_waits_for_a_backlog_or_is_incomplete_and_neither_raises_an_alert()
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(2)).WithAnalysisAsync(1);
        await pipeline.Topic.PublishAsync(History("steady"));
        var storing = await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        await storing.StopAsync(Within);
        await pipeline.Topic.PublishAsync(Day("steady", 1, 10));
        string Schedule(string name, string metric, string parameters = "min: 1") =>
            $$"""- { name: {{name}}, algorithm: threshold, parameters: { {{parameters}} }, cron: "{{_now.Minute}} * * * *", time_zone: {{Zone}}, input: { metric: {{metric}}, window: 7d, project_id: steady } }"""
            + "\n";

        await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "analysis,results-postgres,schedules"),
            ("Pipeline__Analysis__Python", "off"),
            (
                "Pipeline__Analysis__SchedulesFile",
                Write("a.yaml", Schedule("waits", "annotations_completed") + Schedule("task-times", "tasks_timed"))
            )
        );
        await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "schedules"),
            ("Pipeline__Analysis__ScheduleWaitMax", "00:00:01"),
            (
                "Pipeline__Analysis__SchedulesFile",
                Write("b.yaml", Schedule("hurried", "annotations_completed") + Schedule("invalid", "events", "min: x"))
            )
        );

        await EndedAsync(pipeline, 2);
        var results = (await ResultsAsync(pipeline)).OrderBy(Names).ToList();
        Assert.Equal(["hurried annotations_completed false", "invalid events false"], results.Select(Names));
        Assert.Equal("[6]", results[0]["result"]!["anomalies"]!.ToJsonString());
        Assert.Equal("abandoned", $"{results[1]["status"]}");
        Assert.Equal(2, await pipeline.CountAsync("control.scheduled_runs"));

        await pipeline.StartProcessorsAsync(("Pipeline__Processors__TaskTimesInterval", "00:00:06"));
        await CompletedAsync(pipeline, "waits", jobs: 1);
        await CompletedAsync(pipeline, "task-times", jobs: 1);
        await Until.TrueAsync("the runs are judged", Within, async () =>
            await pipeline.CountAsync("control.schedules WHERE name IN ('waits', 'hurried') AND state = 2") == 2
        );
        Assert.Equal(0, await pipeline.CountAsync("control.schedule_history WHERE state = 3"));
        Assert.Equal(1, await pipeline.CountAsync("control.schedule_history WHERE schedule = 'hurried' AND state = 4"));
    }

    /// <summary>Returns a file of the example, and checks that the guide shows the same text.</summary>
    static string Example(string name)
    {
        var text = File.ReadAllText(Path.Combine(Repository.Root, "examples/python/alert", name));
        var guide = File.ReadAllText(Path.Combine(Repository.Root, "docs/analyze/schedules.md"));
        foreach (var line in text.Split('\n').SkipWhile(l => l.StartsWith('"')))
            Assert.Contains(line, guide, StringComparison.Ordinal);
        return text;
    }

    string Write(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText($"{path}.new", text);
        File.Move($"{path}.new", path, overwrite: true);
        return path;
    }

    static async Task<string> PreviewAsync(HostProcess ingest, int exitCode, params string[] arguments)
    {
        var result = await PipelineCommand.RunAsync(
            ["schedules", "run", .. arguments],
            ("INGEST_URL", $"{ingest.Url}")
        );
        Assert.True(result.ExitCode == exitCode, $"{result}");
        return result.Output + result.Error;
    }

    static Task CompletedAsync(PipelineUnderTest pipeline, string schedule, int jobs) =>
        Until.TrueAsync($"{schedule} has a complete run", Within, async () =>
            await pipeline.CountAsync($"pipeline.panel_latest_runs WHERE schedule = '{schedule}'") == jobs
        );

    static async Task<List<JsonNode>> ResultsAsync(PipelineUnderTest pipeline)
    {
        var records = (await TopicRecords.ReadAsync(pipeline.Results)).ConvertAll(r => JsonNode.Parse(r.Value)!);
        Assert.All(records, record => Assert.True(JobSchemas.IsResult(record.ToJsonString()), $"{record}"));
        return records;
    }

    static string Names(JsonNode record) =>
        string.Join(' ', ((string[])["schedule", "metric", "is_complete"]).Select(name => record["metadata"]![name]));

    IEnumerable<TopicRecord> History(string project) =>
        Enumerable.Range(2, 27).SelectMany(day => Day(project, day, 10));

    /// <summary>One task, whose objects are created and saved.</summary>
    IEnumerable<TopicRecord> Day(string project, int daysAgo, int objects)
    {
        var (time, taskId) = (_now.AddDays(-daysAgo), $"{daysAgo}");
        TopicRecord Event(string type, object data) =>
            Record(
                "ada",
                JsonSerializer.Serialize(
                    new
                    {
                        event_type = type,
                        timestamp = time = time.AddSeconds(5),
                        user_id = "ada",
                        project_id = project,
                        task_id = taskId,
                        data,
                    }
                )
            );

        yield return Event("task_status", new { type = "start", taskId });
        for (var i = 0; i < objects; i++)
            foreach (var type in (string[])["create", "save"])
                yield return Event(
                    "annotation",
                    new
                    {
                        type,
                        annotationType = "box",
                        duration = 1000,
                        success = true,
                        objectId = $"{daysAgo}-{i}",
                    }
                );
        yield return Event("task_status", new { type = "submit", taskId });
    }
}
