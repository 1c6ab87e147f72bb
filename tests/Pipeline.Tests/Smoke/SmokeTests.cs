using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Backups;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Smoke;

/// <summary>The smoke tests on every server that the test run has.</summary>
public sealed class AllServersSmokeTests(SmokePipeline pipeline) : SmokeTests(pipeline, bare: false)
{
    [Fact]
    public async Task A_performance_event_appears_in_the_series_of_its_project()
    {
        _ = TestServers.InfluxUrl;
        var sample = Annotation("fay", "frames");
        (sample["event_type"], sample["data"]) = ("performance", new JsonObject { ["fps"] = 42 });
        await Shared.SendAsync(sample);
        var series = await Until.DoneAsync(
            "the point is in InfluxDB",
            async () => (await Shared.GetAsync("events/performance/frames")).GetProperty("metrics").GetProperty("fps"),
            points => points.GetArrayLength() > 0
        );
        Assert.Equal(42, Assert.Single(series.EnumerateArray()).GetProperty("value").GetDouble());
    }

    [Fact]
    public async Task A_dead_letter_is_announced_in_RabbitMQ()
    {
        _ = TestServers.RabbitMq;
        var watch = await Shared.Queues!.WatchAsync();
        await Shared.Stores.Topic.PublishAsync([new TopicRecord("gus"u8.ToArray(), "not JSON"u8.ToArray())]);
        await Until.DoneAsync("it is announced", () => Shared.Queues.CountAsync(watch), count => count > 0);
    }
}

/// <summary>The smoke tests on what a machine without servers gets: the embedded broker and PostgreSQL.</summary>
public sealed class EmbeddedBrokerSmokeTests(SmokePipeline pipeline) : SmokeTests(pipeline, bare: true);

/// <summary>One short end-to-end test per main feature. Each uses its own users and projects.</summary>
public abstract class SmokeTests(SmokePipeline pipeline, bool bare) : IClassFixture<SmokePipeline>, IAsyncLifetime
{
    protected SmokePipeline Shared => pipeline;

    public async ValueTask InitializeAsync() => await pipeline.StartOnceAsync(bare);

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (pipeline.Ingest is not null)
            Seeds.Say($"--- Ingest\n{pipeline.Ingest.Tail(30)}\n--- Processors\n{pipeline.Processors.Tail(30)}");
        return default;
    }

    protected static JsonObject Annotation(string user, string project) =>
        new()
        {
            ["event_id"] = Guid.NewGuid().ToString(),
            ["event_type"] = "annotation",
            ["timestamp"] = TimeProvider.System.GetUtcNow().AddHours(-1),
            ["user_id"] = user,
            ["project_id"] = project,
            ["data"] = new JsonObject
            {
                ["type"] = "create",
                ["annotationType"] = "cuboid",
                ["duration"] = 5000,
                ["success"] = true,
            },
        };

    async Task<int> MetricAsync(string user, string name = "total_annotations") =>
        (await pipeline.GetAsync($"events/stats/{user}")).GetProperty(name).GetInt32();

    [Fact]
    public async Task An_event_counts_once_whether_it_arrives_over_HTTP_or_through_the_topic()
    {
        var twice = Annotation("ada", "streets");
        await pipeline.SendAsync(twice);
        await pipeline.ProduceAsync(twice);
        await pipeline.ProduceAsync(Annotation("ada", "streets"));
        Assert.Equal((2, 10_000), (await MetricAsync("ada"), await MetricAsync("ada", "total_time")));
        Assert.StartsWith("stored\n", await pipeline.CommandAsync("trail", $"{twice["event_id"]}"));
    }

    [Theory]
    [InlineData("{", 400)]
    [InlineData("""{"events":[{}]}""", 422)]
    public async Task An_invalid_batch_is_rejected_with_an_error_code(string batch, int expected)
    {
        var (status, problem) = await pipeline.PostAsync("events/batch", batch);
        Assert.Equal(expected, status);
        Assert.NotEmpty(problem.GetProperty("code").GetString()!);
    }

    [Fact]
    public async Task An_invalid_record_becomes_a_dead_letter_and_is_stored_after_a_patched_redrive()
    {
        var invalid = Annotation("bob", "none");
        invalid.Remove("project_id");
        await pipeline.ProduceAsync(invalid);
        Assert.Equal(0, await MetricAsync("bob"));
        var (status, body) = await pipeline.PostAsync(
            "ops/dead-letters/redrive?reason=missing_field",
            """{"patch":[{"op":"add","path":"/project_id","value":"streets"}]}"""
        );
        Assert.True(status == 200, body.ToString());
        await pipeline.Stores.StoredToTheEndAsync();
        Assert.Equal(1, await MetricAsync("bob"));
    }

    [Fact]
    public async Task A_spreadsheet_is_imported_and_its_work_is_exported()
    {
        var file = Path.GetTempFileName();
        var day = TimeProvider.System.GetUtcNow().AddDays(-2);
        await File.WriteAllTextAsync(
            file,
            $"user_id;project_id;timestamp;count\ncid;sheets;{day:yyyy-MM-dd} 10:00;12\n"
        );
        await pipeline.CommandAsync("import", file);
        File.Delete(file);
        await pipeline.Stores.StoredToTheEndAsync();
        var csv = await pipeline.CommandAsync([
            "export",
            "metrics",
            "--set",
            "project_id=sheets",
            "--set",
            "columns=annotations_completed",
            "--set",
            "days=7",
        ]);
        Assert.Equal("annotations_completed\r\n12\r\n", csv.TrimStart('\uFEFF'));
    }

    [Fact]
    public async Task A_Label_Studio_webhook_is_counted()
    {
        var (status, body) = await pipeline.PostAsync(
            "sources/label-studio",
            SourcesTests.Webhook("ANNOTATION_CREATED", "09:00:00", 60)
        );
        Assert.True(status == 200, body.ToString());
        // A webhook may be acknowledged from PostgreSQL before it reaches the topic.
        await Until.DoneAsync("it is counted", () => MetricAsync("label-studio:5", "total_time"), ms => ms == 60_000);
    }

    [Fact]
    public async Task A_native_analysis_returns_its_result()
    {
        var (status, body) = await pipeline.PostAsync("analyze", """{"algorithm":"sum","input":{"values":[3,1,4]}}""");
        Assert.True(status == 200, body.ToString());
        Assert.Equal(8, body.GetProperty("result").GetProperty("value").GetDouble());
    }

    [Fact]
    public async Task A_Python_analysis_returns_its_result()
    {
        await AnalysisTasks.PythonAsync(pipeline.Processors);
        var (status, body) = await pipeline.PostAsync(
            "analyze",
            """{"algorithm":"kmeans","parameters":{"n_clusters":2},"input":{"values":[1,1,9,9]}}"""
        );
        Assert.True(status == 200, body.ToString());
        var labels = body.GetProperty("result").GetProperty("labels").Deserialize<int[]>()!;
        Assert.Equal([labels[0], labels[0], 1 - labels[0], 1 - labels[0]], labels);
    }

    [Fact]
    public async Task An_analysis_job_goes_through_the_topics_and_completes()
    {
        var (status, accepted) = await pipeline.PostAsync(
            "compute",
            """{"algorithm":"sum","input":{"values":[2,5]}}"""
        );
        Assert.True(status == 202, accepted.ToString());
        var job = await Until.DoneAsync(
            "the job has completed",
            () => pipeline.GetAsync($"task/{accepted.GetProperty("task_id")}"),
            j => j.GetProperty("status").GetString() == "completed"
        );
        Assert.Equal(7, job.GetProperty("result").GetProperty("value").GetDouble());
    }

    [Fact]
    public async Task An_erasure_removes_one_user_and_keeps_the_others()
    {
        await pipeline.SendAsync(Annotation("dan", "erasure"), Annotation("eve", "erasure"));
        var (_, receipt) = await AnalysisTasks.SendAsync(
            HttpMethod.Delete,
            new Uri(pipeline.Ingest.Url, "api/v1/events/events/dan")
        );
        await Until.DoneAsync(
            "the erasure is done",
            () => pipeline.GetAsync($"erasures/{receipt.GetProperty("erasure_id")}"),
            r => r.GetProperty("status").GetString() == "done"
        );
        Assert.Equal((0, 1), (await MetricAsync("dan"), await MetricAsync("eve")));
    }

    [Fact]
    public async Task A_replay_matches_the_live_data_and_is_promoted()
    {
        await pipeline.SendAsync(Annotation("hal", "replay"));
        var replays = new ReplayCalls(pipeline.Ingest);
        await replays.StartAsync("name=smoke");
        await replays.CaughtUpAsync("smoke");
        await replays.AssertAlikeAsync("smoke");
        await replays.PromoteAsync("smoke");
        await pipeline.SendAsync(Annotation("hal", "replay"));
        Assert.Equal(2, await MetricAsync("hal"));
    }

    [Fact]
    public async Task A_traffic_rule_drops_the_events_of_one_user()
    {
        await pipeline.CommandAsync("switch", "drop", "--user-id", "ian");
        await Until.DoneAsync(
            "an event is dropped",
            async () =>
            {
                await pipeline.SendAsync(Annotation("ian", "rules"));
                return await pipeline.Stores.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.switched");
            },
            dropped => dropped > 0
        );
        var before = await MetricAsync("ian");
        await pipeline.SendAsync(Annotation("ian", "rules"), Annotation("joy", "rules"));
        Assert.Equal((before, 1), (await MetricAsync("ian"), await MetricAsync("joy")));
    }

    [Fact]
    public async Task A_backup_is_restored_into_an_empty_database()
    {
        using var folder = new BackupFolder(pipeline.Stores);
        await pipeline.SendAsync(Annotation("kim", "backup"));
        await using var empty = await TestDatabase.CreateAsync($"restored_{Guid.NewGuid():N}");
        await folder.RestoreAsync(await folder.BackUpAsync(), ("Pipeline__Postgres__ConnectionString", empty.Uri));
        Assert.Equal(1, await empty.ValueAsync<long>("SELECT count(*) FROM pipeline.events WHERE user_id = 'kim'"));
    }

    [Fact]
    public async Task The_doctor_finds_nothing_wrong()
    {
        var (exitCode, findings) = await Until.DoneAsync(
            "pipeline doctor has no findings about the pipeline",
            RunDoctorAsync,
            // A nearly full disk is a correct finding about the machine that runs the tests.
            result => result.Findings.All(finding => finding.Contains("DiskFull", StringComparison.Ordinal))
        );
        Assert.Equal(findings.Length == 0 ? 0 : 1, exitCode);
    }

    async Task<(int ExitCode, string[] Findings)> RunDoctorAsync()
    {
        var (exitCode, output) = await CommandLineTests.RunAsync(
            pipeline.Ingest.Url,
            ["doctor", "--json", "--processors-url", $"{pipeline.Processors.Url}"]
        );
        return (exitCode, [.. JsonNode.Parse(output)!.AsArray().Select(finding => finding!.ToJsonString())]);
    }

    [Theory]
    [InlineData("docs", "<html")]
    [InlineData("demo", "<html")]
    [InlineData("openapi/v1.json", "/api/v1/events/batch")]
    [InlineData("metrics", "pipeline_")]
    public async Task A_page_is_served(string path, string expected) =>
        Assert.Contains(expected, await PipelineUnderTest.Http.GetStringAsync(new Uri(pipeline.Ingest.Url, path)));
}
