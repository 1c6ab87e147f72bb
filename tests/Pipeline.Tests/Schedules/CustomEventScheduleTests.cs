using System.Text.Json;
using Pipeline.Pipeline.Tests.Dashboards;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Analyses.AnalysisCalls;
using static Pipeline.Pipeline.Tests.AnalysisJobs.JobCalls;

namespace Pipeline.Pipeline.Tests.Schedules;

/// <summary>
/// Follows "Alert on a custom event" in docs/analyze/schedules.md, in a project without other events.
/// </summary>
[Slow]
public sealed class CustomEventScheduleTests : IDisposable
{
    const string Frames = "lidar_frame_loaded",
        BobsSensor = "bob's \"own\", 雷达\\";

    static readonly TimeSpan Within = TimeSpan.FromMinutes(1);

    readonly string _file = Path.GetTempFileName();
    readonly DateTime _now = DateTime.UtcNow;

    /// <summary>A zone in which it is about noon, so that no day ends during the test.</summary>
    string Zone => $"Etc/GMT{_now.Hour - 12:+0;-0}";

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task Only_the_sensor_over_the_limit_raises_an_alert_and_an_erasure_removes_the_users_groups()
    {
        await using var alertmanager = await OwnAlertmanager.StartAsync();
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1, withInflux: true)).WithAnalysisAsync(
            1
        );
        var processors = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,events-influx,analysis,results-postgres,schedules"),
            ("Pipeline__Analysis__Python", "off"),
            ("Pipeline__Analysis__SchedulesFile", _file),
            ("Pipeline__Advisor__AlertmanagerUrl", alertmanager.Url),
            ("Pipeline__Advisor__SnapshotInterval", "00:00:02")
        );
        var ingest = await pipeline.StartIngestAsync(
            ("Pipeline__Analysis__Engines__0", $"{processors.Url}"),
            ("Pipeline__Ingest__Operations", "true")
        );
        var api = ingest.Url;
        await SendEventsAsync(api);
        await pipeline.WaitUntilStoredAsync();
        WriteSchedules();
        await AssertRequestsAsync(api);
        await AssertPreviewsAsync(api);

        // The events of misspelled and of hidden are in the group (none).
        await EndedAsync(pipeline, 10);
        var alerts = await alertmanager.UntilAsync("both fire", all =>
            all.Count(a => a.Name == "AnalysisAnomaly") >= 2
        );
        var bySchedule = alerts.Where(a => a.Name == "AnalysisAnomaly").ToDictionary(a => a.Labels["schedule"]);
        Assert.Equal(["large-frames", "silent"], bySchedule.Keys.Order(StringComparer.Ordinal));
        var alert = bySchedule["large-frames"];
        Assert.Equal("data.sensor=front", alert.Labels["group"]);
        Assert.Contains(
            $"p95 of data.points of {Frames} with data.sensor=front was 195000",
            alert.Annotations["description"],
            StringComparison.Ordinal
        );
        var page = await new Viewer(pipeline.Database.Uri).FollowAsync($"/grafana{alert.Annotations["dashboard_url"]}");
        Assert.Equal("data.sensor=front", Assert.Single(page["Did the runs succeed?"].Column("For")).Text);
        Assert.Equal(
            5,
            await pipeline.CountAsync("pipeline.panel_latest_runs WHERE metadata ->> 'group' = group_label")
        );
        // Only Ada has a day without events. Bob's first one was yesterday.
        Assert.Equal(
            ["ada"],
            await pipeline.Database.RowsAsync(
                "SELECT user_id FROM pipeline.panel_anomalies WHERE user_id IS NOT NULL",
                r => r.GetString(0)
            )
        );
        Assert.Equal(
            ["many too_large"],
            await pipeline.Database.RowsAsync(
                "SELECT schedule || ' ' || error_code FROM pipeline.scheduled_results WHERE state <> 'completed' ORDER BY 1",
                r => r.GetString(0)
            )
        );
        await alertmanager.UntilAsync("the schedules that can't judge their data are reported", all =>
            all.Where(a => a.Name == "ScheduleFailing")
                .Select(a => a.Labels["schedule"])
                .Order()
                .SequenceEqual(["hidden", "many", "misspelled"])
        );
        await AssertErasureAsync(pipeline, api);

        await pipeline.Database.RowsAsync(
            $"INSERT INTO control.retention (revision, rows_from) VALUES ('rev_1', '{_now.AddDays(-2):O}') ON CONFLICT (revision) DO UPDATE SET rows_from = excluded.rows_from",
            _ => 0
        );
        Assert.Equal("[null,3]", await AnalyzeAsync(api, "'metric':'count'"));
    }

    async Task AssertRequestsAsync(Uri api)
    {
        Assert.Equal("[0,3]", await AnalyzeAsync(api, "'project_id':'streets','user_id':'ada'"));
        Assert.Equal("[0,300030]", await AnalyzeAsync(api, "'metric':'sum','value':'data.points'"));
        Assert.Equal("[null,10]", await AnalyzeAsync(api, "'metric':'min','value':'data.points'"));
        Assert.Equal("[200000]", await AnalyzeAsync(api, "'metric':'max','value':'data.points','skip_empty':true"));
        Assert.Equal("[0,1]", await AnalyzeAsync(api, "'filter':{'data.points':1e5,'data.cached':true}"));
        Assert.Equal("[0,0]", await AnalyzeAsync(api, "'filter':{'data.sensor':'roof'}"));
        Assert.Equal("[0,0]", await AnalyzeAsync(api, "'filter':{'data.z10000':1}"));
        Assert.Equal("invalid_input /input/events/name", await AnalyzeAsync(api, "'user_id':'adda'"));
        Assert.Equal(
            "invalid_input /input/events/value",
            await AnalyzeAsync(api, "'metric':'sum','value':'data.pionts'")
        );
        Assert.Equal("invalid_input /input/events/filter", await AnalyzeAsync(api, "'filter':{'data.senser':'a'}"));
        var (_, grouped) = await PostAsync(api, Request("correlation", "'group_by':['user_id','project_id']"));
        Assert.Contains(
            """
            "groups":["ada, streets","bob, streets"]
            """,
            $"{grouped}",
            StringComparison.Ordinal
        );
        await PostAsync(api, Request("correlation", "'group_by':'data.sensor'"), "api/v1/compute");
    }

    static async Task AssertPreviewsAsync(Uri api)
    {
        (string, int, string)[] previews =
        [
            ("large-frames", 0, "data.sensor=rear"),
            ("silent", 1, Frames),
            ("misspelled", 1, "data.sensor"),
        ];
        foreach (var (name, exitCode, text) in previews)
        {
            var result = await PipelineCommand.RunAsync(["schedules", "run", name], ("INGEST_URL", $"{api}"));
            Assert.Contains(text, result.Output + result.Error, StringComparison.Ordinal);
            Assert.Equal(exitCode, result.ExitCode);
        }
    }

    static async Task AssertErasureAsync(PipelineUnderTest pipeline, Uri api)
    {
        const string Jobs = "control.tasks t WHERE t::text LIKE '%bob%'";
        await HasPointsAsync(3);
        Assert.Equal(3, await pipeline.CountAsync(Jobs));
        var (status, _) = await SendAsync(HttpMethod.Delete, new Uri(api, "api/v1/events/events/bob"));
        Assert.Equal(202, (int)status);
        // The run is repeated for the other two sensors.
        await HasPointsAsync(2);
        Assert.Equal(0, await pipeline.CountAsync(Jobs));
        Assert.Equal(0, await pipeline.CountAsync("control.scheduled_runs r WHERE r::text LIKE '%bob%'"));
        Assert.Equal(0, await pipeline.CountAsync("control.schedule_groups g WHERE g::text LIKE '%bob%'"));
        Assert.Equal(2, await pipeline.CountAsync("pipeline.panel_latest_runs WHERE schedule = 'large-frames'"));
        Assert.Single(await pipeline.Influx!.AnalysesAsync("silent", "run", "count"));

        Task HasPointsAsync(int count) =>
            Until.TrueAsync($"{count} groups have a point", Within, async () =>
                await pipeline.CountAsync("control.scheduled_runs WHERE points_at IS NULL") == 0
                && (await pipeline.Influx!.AnalysesAsync("large-frames", "run", "count")).Count == count
            );
    }

    /// <returns>The analyzed series, or the error's code and path.</returns>
    async Task<string> AnalyzeAsync(Uri api, string fields)
    {
        var (_, body) = await PostAsync(api, Request("sum", fields, "'nan':'omit'"));
        return body.TryGetProperty("error", out var error)
            ? $"{error.GetProperty("code")} {error.GetProperty("path")}"
            : $"{body.GetProperty("metadata").GetProperty("values")}";
    }

    string Request(string algorithm, string fields, string parameters = "") =>
        $$"""{'algorithm':'{{algorithm}}','parameters':{ {{parameters}} },'input':{'events':{'name':'{{Frames}}','days':2,'tz':'{{Zone}}',{{fields}} } } }""".Replace(
            '\'',
            '"'
        );

    /// <summary>The guide's schedule and some others, due once during the test.</summary>
    void WriteSchedules()
    {
        var guide = File.ReadAllText(Path.Combine(Repository.Root, "docs/analyze/schedules.md"));
        var example = guide.Split("## Alert on a custom event")[1].Split("```")[1]["yaml".Length..];
        var cron = $"{_now.Minute} * * * *";
        File.WriteAllLines(
            $"{_file}.new",
            [
                $"{example.Replace("5 * * * *", cron, StringComparison.Ordinal)}  time_zone: {Zone}",
                Schedule("silent", "name: lidar_frame_loded"),
                Schedule("misspelled", $"name: {Frames}, each: data.senser"),
                Schedule("people", $"name: {Frames}, each: user"),
                Schedule("stranger", $"name: {Frames}, user_id: eve"),
                Schedule("hidden", "name: zoom, each: data.target"),
                Schedule("many", "name: tick, each: data.id, least_days: 2"),
            ]
        );
        File.Move($"{_file}.new", _file, overwrite: true);

        string Schedule(string name, string input) =>
            $$"""- { name: {{name}}, algorithm: threshold, parameters: { min: 1 }, cron: "{{cron}}", time_zone: {{Zone}}, input: { {{input}}, window: 2d } }""";
    }

    async Task SendEventsAsync(Uri api)
    {
        object[] events =
        [
            Frame("ada", "front", 100_000),
            Frame("ada", "front", 200_000),
            Frame("ada", "rear", 10),
            Frame("bob", BobsSensor, 20),
            Event("cy", new { action = "zoom", target = "map" }, "user_interaction", "other"),
            .. Enumerable.Range(0, 10_001).Select(id => Event("ada", new { name = "tick", id })),
            // This event is before every window. It has more fields than an analysis lists to check a request.
            Event(
                "ada",
                Enumerable
                    .Range(0, 10_001)
                    .Select(i => ($"z{i:00000}", (object)1))
                    .Append(("name", Frames))
                    .ToDictionary(),
                daysAgo: 10
            ),
        ];
        foreach (var batch in events.Chunk(1000))
        {
            var (status, body) = await PostAsync(
                api,
                JsonSerializer.Serialize(new { events = batch }),
                "api/v1/events/batch"
            );
            Assert.True((int)status is 200 or 202, $"{body}");
        }

        object Frame(string user, string sensor, int points) =>
            Event(
                user,
                new
                {
                    name = Frames,
                    sensor,
                    points,
                    cached = true,
                }
            );

        object Event(string user, object data, string type = "custom", string project = "streets", int daysAgo = 1) =>
            new
            {
                event_type = type,
                timestamp = _now.AddDays(-daysAgo),
                user_id = user,
                project_id = project,
                task_id = "1",
                data,
            };
    }
}
