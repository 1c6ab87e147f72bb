using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Pipeline.Tests.Backups;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Pipeline.Tests.Imports;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Smoke;

/// <summary>The smoke tests on every server that the test run has.</summary>
[Smoke]
public sealed class AllServersSmokeTests(SmokePipeline pipeline) : SmokeTests(pipeline, bare: false)
{
    [Fact]
    public async Task Counters_that_dashboards_and_alerts_use_exist_before_their_first_increment()
    {
        _ = (TestServers.InfluxUrl, TestServers.RabbitMq);
        var ops = Path.Combine(Repository.Root, "ops");
        var counters = Directory
            .EnumerateFiles(Path.Combine(ops, "grafana", "dashboards"), "*.json", SearchOption.AllDirectories)
            .Concat(Directory.EnumerateFiles(Path.Combine(ops, "prometheus", "rules")))
            .SelectMany(file => Regex.Matches(File.ReadAllText(file), @"\bpipeline_\w+_total\b"))
            .Select(match => match.Value)
            .ToHashSet();
        string[] series =
        [
            """pipeline_ingest_rejected_events_total{reason="too_deep"} 0""",
            """pipeline_ingest_refused_batches_total{code="backlog_full"} 0""",
            """pipeline_process_failures_total{kind="fatal",road="results-postgres"} 0""",
            """pipeline_process_retries_total{attempt="1",consumer="analysis"}""",
            """pipeline_write_skipped_events_total{reason="no_bucket",road="events-influx"} 0""",
            """pipeline_analysis_executions_total{algorithm="iqr",engine="native",outcome="timeout"} 0""",
        ];
        Assert.NotEmpty(counters);

        await Until.TrueAsync(
            "no series is missing",
            TimeSpan.FromSeconds(60),
            async () =>
            {
                var metrics =
                    await PipelineUnderTest.Http.GetStringAsync(new Uri(Shared.Ingest.Url, "metrics"))
                    + await PipelineUnderTest.Http.GetStringAsync(new Uri(Shared.Processors.Url, "metrics"));
                return string.Join(
                    ' ',
                    counters.Concat(series).Where(s => !metrics.Contains($"\n{s}", StringComparison.Ordinal))
                );
            },
            missing => missing.Length == 0
        );
    }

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
    public async Task Names_are_imported_set_and_removed()
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "kind,id,name\nuser,n1,One\nuser,n2,Two\n");
        await Shared.CommandAsync("names", "import", file);
        File.Delete(file);
        await Shared.CommandAsync("names", "set", "project", "n3", "Roads, \"North\"");
        await Shared.CommandAsync("names", "remove", "user", "n1");
        var lines = (await Shared.CommandAsync("names", "list")).Split('\n');
        Assert.Equal(
            ["project\tn3\tRoads, \"North\"", "user\tn2\tTwo"],
            lines.Where(line => line.Split('\t') is [_, "n1" or "n2" or "n3", _]).Order(StringComparer.Ordinal)
        );
    }

    [Theory]
    [InlineData("Pipeline:Auth:Mode=Keys", "keys add wall --role reader")]
    [InlineData("Pipeline:Auth:Mode=Keys", "erasure start nobody --tenant acme --yes")]
    [InlineData("404 not_found", "erasure show 00000000-0000-0000-0000-000000000001")]
    public async Task A_rejected_command_does_not_blame_a_setting_that_is_correct(string cause, string command)
    {
        var (exitCode, output) = await Shared.Stores.CommandAsync(
            "Cli",
            command.Split(' '),
            ("INGEST_URL", $"{Shared.Ingest.Url}")
        );
        Assert.Equal(1, exitCode);
        Assert.Contains(cause, output, StringComparison.Ordinal);
        Assert.DoesNotContain("Pipeline:Ingest:Operations", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_dry_run_predicts_failures_that_parsing_alone_does_not_find()
    {
        var (stored, future) = (Annotation("ned", "dry"), Annotation("ned", "dry"));
        await Shared.SendAsync(stored);
        stored["project_id"] = "conflicting";
        future["timestamp"] = "2999-01-01T00:00:00Z";
        await Shared.ProduceAsync(stored);
        await Shared.ProduceAsync(future);
        async Task<string[]> PredictAsync(string patch)
        {
            var (_, body) = await Shared.PostAsync(
                "ops/dead-letters/redrive?user_id=ned",
                $$"""{"dry_run":true,"patch":{{patch}}}"""
            );
            return
            [
                .. body.GetProperty("outcomes")
                    .EnumerateArray()
                    .Select(o => $"{o.GetProperty("outcome")} {o.GetProperty("detail")}".Split(':', '.')[0].Trim()),
            ];
        }
        const string Fix =
            """[{"op":"remove","path":"/event_id"},{"op":"add","path":"/timestamp","value":"2024-01-01T00:00:00Z"}]""";

        Assert.Equal(
            ["would_fail conflicting_duplicate", "would_fail timestamp_out_of_range"],
            await PredictAsync("null")
        );
        var dryRun = await CommandLineTests.RunAsync(Shared.Ingest.Url, "dlq", "redrive", "--user", "ned", "--dry-run");
        Assert.Equal(0, dryRun.Code);
        Assert.Contains("would_fail", dryRun.Output, StringComparison.Ordinal);
        Assert.Equal(["ready", "ready"], await PredictAsync(Fix));
        var rule = await AddRuleAsync("redirect", "--user", "ned");
        Assert.Equal(
            Enumerable.Repeat($"would_fail Traffic rule {rule} would redirect it", 2),
            await PredictAsync(Fix)
        );
        await Shared.CommandAsync("switch", "end", rule);
        await Shared.CommandAsync("dlq", "discard", "--user", "ned", "--yes");
    }

    [Fact]
    public async Task A_forecast_of_stored_events_has_dates_and_explains_days_without_work()
    {
        var today = TimeProvider.System.GetUtcNow().UtcDateTime.Date;
        int[] daysAgo = [.. Enumerable.Range(1, 20).Where(day => day % 7 > 1)];
        await Shared.SendAsync([
            .. daysAgo.Select(day =>
            {
                var work = Annotation("gil", "forecast");
                (work["timestamp"], work["data"]!["duration"]) = (
                    today.AddDays(-day).AddHours(9),
                    100_000 + (day % 3 * 10_000)
                );
                return work;
            }),
        ]);
        await JobCalls.PythonAsync(Shared.Processors);
        Task<(int Status, JsonElement Body)> AnalyzeAsync(string algorithm, string parameters, string more = "") =>
            Shared.PostAsync(
                "analyze",
                $$$"""
                {"algorithm":"{{{algorithm}}}","parameters":{{{parameters}}},"input":{"events":
                  {"metric":"annotations_per_hour","project_id":"forecast","days":28{{{more}}}}},"timeout_seconds":120}
                """
            );
        static string[] Texts(JsonElement body, string name) =>
            body.GetProperty("metadata").GetProperty(name).Deserialize<string[]>()!;

        foreach (
            var (algorithm, option) in ((string, string)[])
                [("mean", "parameters.nan"), ("arima", "parameters.missing"), ("dbscan", "input.events.skip_empty")]
        )
        {
            var (rejected, problem) = await AnalyzeAsync(algorithm, "{}");
            Assert.Equal(422, rejected);
            Assert.Contains($"set {option} to", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        }
        var (_, skipped) = await AnalyzeAsync("mean", "{}", ",\"skip_empty\":true");
        Assert.Equal(daysAgo.Reverse().Select(day => $"{today.AddDays(-day):yyyy-MM-dd}"), Texts(skipped, "dates"));

        // The second response comes from the cache.
        for (var i = 0; i < 2; i++)
        {
            var (status, body) = await AnalyzeAsync("arima", """{"missing":"skip","steps":2}""");
            Assert.True(status == 200, body.ToString());
            var end = body.GetProperty("metadata").GetProperty("window").GetProperty("to").GetDateTime();
            Assert.InRange(end, today, TimeProvider.System.GetUtcNow().UtcDateTime);
            Assert.Equal(
                ((end - today.AddDays(-20)).Days, $"{end.AddDays(-1):yyyy-MM-dd}"),
                (Texts(body, "dates").Length, Texts(body, "dates")[^1])
            );
            Assert.Equal([$"{end:yyyy-MM-dd}", $"{end.AddDays(1):yyyy-MM-dd}"], Texts(body, "forecast_dates"));
            Assert.Equal($"{end:s}Z", Texts(body, "forecast_rows")[0]);
        }
    }

    [Fact]
    public async Task A_float64_analysis_is_cached_for_its_own_tenant_only()
    {
        await JobCalls.PythonAsync(Shared.Processors);
        async Task<bool> IsCachedAsync(string tenant)
        {
            const string Query = """algorithm=kmeans&parameters={"k":1}&options={"include_metadata":true}""";
            using var request = new HttpRequestMessage(
                HttpMethod.Post,
                new Uri(Shared.Processors.Url, $"api/v1/analyze?{Query}")
            )
            {
                Headers = { { "X-Tenant", tenant } },
                Content = new ByteArrayContent(new byte[80])
                {
                    Headers = { { "Content-Type", "application/x-float64" } },
                },
            };
            using var response = await PipelineUnderTest.Http.SendAsync(request);
            return (bool)JsonNode.Parse(await response.Content.ReadAsStringAsync())!["metadata"]!["cached"]!;
        }
        Assert.Equal(
            (false, true, false),
            (await IsCachedAsync("acme"), await IsCachedAsync("acme"), await IsCachedAsync("other"))
        );
    }

    [Fact]
    public async Task The_export_command_escapes_formulas_unless_bom_is_false()
    {
        await Shared.SendAsync(Annotation("=1+1", "formulas"));
        foreach (var table in (string[])["timesheet", "people", "metrics"])
        {
            var csv = await Shared.CommandAsync("export", table, "--set", "project_id=formulas");
            Assert.Contains("'=1+1,", csv, StringComparison.Ordinal);
        }
        var exact = await Shared.CommandAsync(
            "export",
            "timesheet",
            "--set",
            "project_id=formulas",
            "--set",
            "bom=false"
        );
        Assert.Contains(",=1+1,", exact, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_dead_letter_is_announced_in_RabbitMQ()
    {
        _ = TestServers.RabbitMq;
        var watch = await Shared.Queues!.SubscribeToDeadLettersAsync();
        await Shared.Stores.Topic.PublishAsync([new TopicRecord("gus"u8.ToArray(), "not JSON"u8.ToArray())]);
        await Until.DoneAsync(
            "the dead letter is announced",
            () => Shared.Queues.CountAsync(watch),
            count => count > 0
        );
        await Shared.Stores.WaitUntilStoredAsync();
        await Shared.CommandAsync("dlq", "discard", "--user", "gus", "--yes");
    }
}

/// <summary>The smoke tests on the setup of a machine without servers: the embedded broker and PostgreSQL.</summary>
[Smoke]
public sealed class EmbeddedBrokerSmokeTests(SmokePipeline pipeline) : SmokeTests(pipeline, bare: true);

/// <summary>The smoke tests on a database and topics that have many unusual settings at once.</summary>
[Release]
public sealed class UnusualSettingsSmokeTests(SmokePipeline pipeline)
    : SmokeTests(pipeline, bare: false, unusual: true);

/// <summary>The smoke tests on the newest PostgreSQL, with the embedded broker.</summary>
[Release]
public sealed class NewestPostgresSmokeTests(SmokePipeline pipeline)
    : SmokeTests(pipeline, bare: true, newestPostgres: true)
{
    [Fact]
    public async Task The_server_has_the_version_that_the_documentation_lists() =>
        Assert.StartsWith(
            "18.",
            await Shared.Stores.Database.ValueAsync<string>("SHOW server_version"),
            StringComparison.Ordinal
        );
}

/// <summary>One short end-to-end test per main feature. Each uses its own users and projects.</summary>
public abstract class SmokeTests(SmokePipeline pipeline, bool bare, bool unusual = false, bool newestPostgres = false)
    : IClassFixture<SmokePipeline>,
        IAsyncLifetime
{
    protected SmokePipeline Shared => pipeline;

    public async ValueTask InitializeAsync() => await pipeline.StartOnceAsync(bare, unusual, newestPostgres);

    public ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (pipeline.Ingest is not null)
            CurrentTest.Log($"--- Ingest\n{pipeline.Ingest.Tail(30)}\n--- Processors\n{pipeline.Processors.Tail(30)}");
        return default;
    }

    internal static JsonObject Annotation(string user, string project) =>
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

    [Fact]
    public async Task The_advisor_measures_a_stored_event()
    {
        await pipeline.SendAsync(Annotation("advised", "advice"));

        await Until.DoneAsync(
            "a snapshot has the event",
            () => pipeline.GetAsync("ops/advice"),
            advice =>
                advice
                    .GetProperty("objectives")
                    .EnumerateArray()
                    .Single(o => o.GetProperty("name").GetString() == "stored_within_60s")
                    .GetProperty("actual")
                    .ValueKind == JsonValueKind.Number
        );
        Assert.Matches(@"Score: \d+ of 100", await pipeline.CommandAsync("advise"));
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
        await pipeline.Stores.WaitUntilStoredAsync();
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
        await pipeline.CommandAsync("import", file, "--set", "time_zone=UTC");
        File.Delete(file);
        await pipeline.Stores.WaitUntilStoredAsync();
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
        await Until.DoneAsync(
            "the webhook is counted",
            () => MetricAsync("label-studio:5", "total_time"),
            ms => ms == 60_000
        );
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
        await JobCalls.PythonAsync(pipeline.Processors);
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
        await pipeline.SendAsync(Annotation("dan/1", "erasure"), Annotation("eve", "erasure"));
        Assert.Equal(1, await MetricAsync("dan%2F1"));
        // Without --yes, a script erases nothing.
        Assert.Equal(2, (await CommandLineTests.RunAsync(pipeline.Ingest.Url, "erasure", "start", "eve")).Code);
        var receipt = JsonNode.Parse(
            await pipeline.CommandAsync("erasure", "start", "dan/1", "--yes", "--wait", "--json")
        )!;
        var id = $"{receipt["erasure_id"]}";
        Assert.StartsWith($"{id} done\n", await pipeline.CommandAsync("erasure", "show", id));
        Assert.Equal((0, 1), (await MetricAsync("dan%2F1"), await MetricAsync("eve")));
    }

    [Fact]
    public async Task A_replay_matches_the_live_data_and_is_promoted()
    {
        await pipeline.SendAsync(Annotation("hal", "replay"));
        var replays = new ReplayCalls(pipeline.Ingest);
        await replays.StartAsync($"name=smoke&topic={pipeline.Stores.Topic.Name}");
        await replays.CaughtUpAsync("smoke");
        await replays.AssertMatchesLiveAsync("smoke");
        await replays.PromoteAsync("smoke");
        await pipeline.SendAsync(Annotation("hal", "replay"));
        Assert.Equal(2, await MetricAsync("hal"));
    }

    [Fact]
    public async Task A_traffic_rule_drops_the_events_of_one_user()
    {
        var rule = await AddRuleAsync("drop", "--user-id", "ian");
        await Until.DoneAsync(
            "an event is dropped",
            async () =>
            {
                await pipeline.SendAsync(Annotation("ian", "rules"));
                // The rules of other tests leave rows too, even if they dropped nothing.
                return await pipeline.Stores.Database.ValueAsync<long>(
                    $"SELECT count(*) FROM pipeline.switched WHERE switch_id = {rule} AND events > 0"
                );
            },
            dropped => dropped > 0
        );
        var before = await MetricAsync("ian");
        await pipeline.SendAsync(Annotation("ian", "rules"), Annotation("joy", "rules"));
        Assert.Equal((before, 1), (await MetricAsync("ian"), await MetricAsync("joy")));

        var dropped = await pipeline.Stores.Database.ValueAsync<long>(
            "SELECT sum(events)::bigint FROM pipeline.switched"
        );
        Assert.Contains($"dropped {dropped} user", await TrailAsync("ian"));
        Assert.Contains("dropped 0 user", await TrailAsync("joy"));
        Assert.Contains((await RunDoctorAsync()).Findings, f =>
            f.Contains($"drop rule {rule} ", StringComparison.Ordinal)
        );
        await pipeline.CommandAsync("switch", "end", rule);
    }

    /// <returns>The id of the rule.</returns>
    protected async Task<string> AddRuleAsync(params string[] arguments) =>
        $"{JsonNode.Parse(await pipeline.CommandAsync(["switch", .. arguments, "--json"]))![0]!["id"]}";

    /// <returns>The state, count and scope of each line.</returns>
    async Task<string[]> TrailAsync(string user) =>
        [
            .. (await pipeline.CommandAsync("trail", "--user", user, "--days", "2"))
                .Split('\n')
                .Select(line => string.Join(' ', line.Split('\t').Take(3))),
        ];

    [Fact]
    public async Task The_missing_work_of_one_user_is_accounted_for()
    {
        var (invalid, misdated) = (Annotation("liv", "trail"), Annotation("liv", "trail"));
        invalid.Remove("project_id");
        misdated["timestamp"] = "2020-01-01T00:00:00Z";
        misdated["data"]!["duration"] = TimeSpan.FromHours(9).TotalMilliseconds;
        await pipeline.SendAsync(Annotation("liv", "trail"), misdated, Annotation("max", "trail"));
        await pipeline.ProduceAsync(invalid);
        Assert.Equal(
            422,
            (
                await pipeline.PostAsync("events/batch", JsonSerializer.Serialize(new { events = new[] { invalid } }))
            ).Status
        );
        await Until.DoneAsync(
            "Ingest has written its counts",
            () => pipeline.GetAsync("stats/quality"),
            quality => quality.GetProperty("rejected").TryGetProperty("missing_field", out _)
        );

        var pause = await AddRuleAsync("pause", "events-postgres");
        await Until.DoneAsync(
            "the consumer is paused",
            () => PipelineUnderTest.Http.GetStringAsync(new Uri(pipeline.Processors.Url, "health")),
            health =>
                JsonNode.Parse(health)!["roads"]!["events-postgres"]!
                    .AsArray()
                    .All(p => (string?)p!["state"] == "paused")
        );
        JsonObject[] events = [Annotation("liv", "trail"), Annotation("liv", "trail"), Annotation("max", "trail")];
        await pipeline.PostAsync("events/batch", JsonSerializer.Serialize(new { events }));
        var trail = await TrailAsync("liv");
        await pipeline.CommandAsync("switch", "end", pause);
        await pipeline.Stores.WaitUntilStoredAsync();

        Assert.Equal(
            ["stored 1 user", "stored 1 user", "waiting 2 user", "dropped 0 user", "dead_lettered 1 user"],
            trail[1..6]
        );
        Assert.Matches(@"^rejected [1-9]\d* tenant$", trail[6]);
        var quality = await pipeline.GetAsync("stats/quality?user_id=liv");
        var window = quality.GetProperty("window");
        Assert.InRange(
            (window.GetProperty("to").GetDateTime() - window.GetProperty("from").GetDateTime()).TotalDays,
            7,
            8
        );
        Assert.Equal(
            (4, 1, 1, """{"missing_field":1}""", JsonValueKind.Null),
            (
                quality.GetProperty("received").GetInt32(),
                quality.GetProperty("outliers").GetInt32(),
                quality.GetProperty("late_share").GetDouble(),
                quality.GetProperty("dead_letters").GetRawText(),
                quality.GetProperty("duplicates").ValueKind
            )
        );
        Assert.Contains((await RunDoctorAsync()).Findings, f =>
            f.Contains("1 missing_field", StringComparison.Ordinal)
        );
        await pipeline.CommandAsync("dlq", "discard", "--user", "liv", "--yes");
    }

    [Fact]
    public async Task A_backup_is_restored_into_an_empty_database()
    {
        TestServers.NeedsPostgresClient();
        using var folder = new BackupFolder(pipeline.Stores);
        await pipeline.SendAsync(Annotation("kim", "backup"));
        await using var empty = await TestDatabase.CreateAsync(
            $"restored_{Guid.NewGuid():N}",
            pipeline.Postgres?.Uri()
        );
        // pg_dump rejects a server that is newer than itself.
        (string, string)[] client = pipeline.Postgres is { } own
            ? [("PATH", $"{own.Bin}{Path.PathSeparator}{Environment.GetEnvironmentVariable("PATH")}")]
            : [];
        var nested = Path.Combine(folder.Name, "new", "folder", "a.dump");
        Assert.Equal(0, (await pipeline.Stores.CommandAsync("Cli", ["backup", nested], client)).ExitCode);
        await folder.RestoreAsync(nested, [("Pipeline__Postgres__ConnectionString", empty.Uri), .. client]);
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
