using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.OptionalServers;

/// <summary>
/// A machine with PostgreSQL and a broker alone: every role is listed, and neither RabbitMQ nor InfluxDB is configured.
/// </summary>
[Slow]
public sealed class MissingServersTests
{
    const string EveryRole = "events-postgres,events-influx,failures,analysis,results-postgres,schedules";

    static readonly TimeSpan Within = TimeSpan.FromSeconds(120);

    /// <summary>
    /// No interpreter: a name that nobody knows may be one of Python's, so that its request would be tried again.
    /// </summary>
    static (string, string)[] Settings(params (string, string)[] more) =>
        [
            ("Pipeline__Processors__Roles", EveryRole),
            ("Pipeline__Analysis__PythonInterpreter", "/bin/false"),
            ("Pipeline__Analysis__LongFrom", "00:00:00.0000102"),
            ("Pipeline__Analysis__Lease", "00:00:03"),
            .. more,
        ];

    static TopicRecord Record(string id, string request) =>
        new(Encoding.UTF8.GetBytes(id), Encoding.UTF8.GetBytes(request));

    /// <summary>
    /// One that can be answered, one that would be tried again, one that takes long by this measure, and one that can
    /// never work.
    /// </summary>
    static readonly TopicRecord[] OfEachKind =
    [
        Record("fine", """{"algorithm":"sum","input":{"values":[1,1]}}"""),
        Record("again", """{"algorithm":"of_python","input":{"values":[1]}}"""),
        Record(
            "long",
            $$$"""{"algorithm":"median","input":{"values":[{{{string.Join(',', Enumerable.Range(0, 101))}}}]}}"""
        ),
        Record("never", "not json"),
    ];

    static readonly string[] Ends = ["again|8|unavailable", "fine|7", "long|7", "never|8|malformed_request"];

    [Fact]
    public async Task Both_hosts_are_ready_and_say_what_is_missing_and_everything_else_works()
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var processors = await pipeline.StartProcessorsAsync(Settings());
        await ReadyAsync(processors);
        var ingest = await pipeline.StartIngestAsync(
            ("Pipeline__Ingest__Operations", "true"),
            ("Pipeline__Analysis__Engines__0", processors.Url.ToString())
        );
        await HealthAsync(processors, "Pipeline__RabbitMq__Uri", "Pipeline__Influx__Url");
        await HealthAsync(ingest, "Pipeline__Influx__Url");

        await AssertDeadLetterIsKeptAsync(pipeline);
        Assert.Equal(
            "completed",
            (
                await SendAsync(
                    ingest,
                    HttpMethod.Post,
                    "compute",
                    """{"request_id":"a","algorithm":"sum","input":{"values":[1]}}"""
                )
            ).Status == HttpStatusCode.Accepted
                ? (await SendAsync(ingest, HttpMethod.Get, "task/a?wait=30")).Body.GetProperty("status").GetString()
                : "not accepted"
        );
        Assert.Equal(
            HttpStatusCode.OK,
            (
                await SendAsync(
                    ingest,
                    HttpMethod.Post,
                    "analyze",
                    """{"algorithm":"median","input":{"values":[1,2,3]}}"""
                )
            ).Status
        );
        await AssertPerformanceIsRefusedAsync(ingest);
        var erasure = (await SendAsync(ingest, HttpMethod.Delete, "events/events/somebody"))
            .Body.GetProperty("erasure_id")
            .GetString();
        await Until.TrueAsync(
            "the erasure is done",
            Within,
            async () =>
                (await SendAsync(ingest, HttpMethod.Get, $"erasures/{erasure}")).Body.GetProperty("status").GetString(),
            s => s == "done"
        );
        var metrics = await PipelineUnderTest.Http.GetStringAsync(
            new Uri(processors.Url, "metrics"),
            TestContext.Current.CancellationToken
        );
        foreach (
            var name in (string[])
                [
                    "pipeline_outbox_backlog",
                    "pipeline_dependency_up",
                    "pipeline_process_breaker_open{dependency=\"rabbitmq\"} 0",
                ]
        )
            Assert.Contains(name, metrics, StringComparison.Ordinal);
        await AssertDeadLettersAreCountedAsync(pipeline, processors);
    }

    /// <summary>The alert and the dashboards read this counter, whichever consumer failed.</summary>
    static async Task AssertDeadLettersAreCountedAsync(PipelineUnderTest pipeline, HostProcess processors)
    {
        await pipeline.Requests.PublishAsync([
            Record("again", """{"algorithm":"of_python","input":{"values":[1]}}"""),
            Record("never", "not json"),
        ]);
        foreach (var reason in (string[])["analysis_refused", "retries_exhausted"])
            await Until.TrueAsync(
                $"{reason} is counted",
                Within,
                () => PipelineUnderTest.Http.GetStringAsync(new Uri(processors.Url, "metrics")),
                text => text.Contains($"process_dead_letters_total{{reason=\"{reason}\"}} 1", StringComparison.Ordinal)
            );
    }

    static async Task AssertPerformanceIsRefusedAsync(HostProcess ingest)
    {
        var performance = await SendAsync(ingest, HttpMethod.Get, "events/performance/p");
        Assert.Equal(
            (HttpStatusCode.NotImplemented, "influx_not_configured"),
            (performance.Status, performance.Body.GetProperty("code").GetString())
        );
        Assert.Contains("InfluxDB", performance.Body.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    /// <summary>It stays in PostgreSQL: there is no queue to publish it to.</summary>
    static async Task AssertDeadLetterIsKeptAsync(PipelineUnderTest pipeline)
    {
        await pipeline.Topic.PublishAsync([new TopicRecord(null, "not json"u8.ToArray())]);
        await pipeline.StoredToTheEndAsync();
        Assert.Equal(
            ["events-postgres|f"],
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', consumer, published_at IS NOT NULL) FROM pipeline.dead_letters",
                r => r.GetString(0)
            )
        );
    }

    [Theory]
    [InlineData("RequestsAdmitted")]
    [InlineData("ResultsProduced")]
    [InlineData("FailuresStored")]
    [InlineData("FailuresAnswered")]
    public async Task Killed_at_any_step_its_successor_brings_each_request_to_its_one_end(string point)
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        await pipeline.Requests.PublishAsync(OfEachKind);
        await DiesAsync(pipeline, point);
        pipeline.LaunchProcessors(Settings());
        await EndAsync(pipeline, Ends);
    }

    [Fact]
    public async Task One_of_which_two_processes_may_have_died_is_a_dead_letter_and_the_others_are_not()
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        await pipeline.Requests.PublishAsync(OfEachKind);
        await DiesAsync(pipeline, "RequestsAdmitted");
        await DiesAsync(pipeline, "SuspectClaimed");
        pipeline.LaunchProcessors(Settings());
        await EndAsync(pipeline, [.. Ends.Select(e => e == "fine|7" ? "fine|8|killed_processor" : e)]);
    }

    /// <param name="answers">
    /// Whether answers are stored before the last process runs: one that is only in its topic is an answer, too.
    /// </param>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_request_that_ends_processes_ends_two_and_no_other_request_with_it(bool answers)
    {
        var roles = answers ? EveryRole : EveryRole.Replace("results-postgres,", "", StringComparison.Ordinal);
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(2);
        await pipeline.Requests.PublishAsync(
            Enumerable
                .Range(0, 12)
                .Select(i =>
                    Record($"{i:D2}", $$$"""{"algorithm":"sum","input":{"values":[{{{(i == 5 ? 666 : i)}}}]}}""")
                )
        );
        // None of them is long, however busy the machine is.
        (string, string)[] settings =
        [
            ("PIPELINE_ARMED_RECORD", "KILL:666"),
            ("Pipeline__Analysis__LongFrom", "00:00:01"),
        ];
        for (var lives = 0; lives < 2; lives++)
            Assert.Equal(
                128 + HostProcess.SigKill,
                await pipeline
                    .LaunchProcessors(Settings([.. settings, ("Pipeline__Processors__Roles", roles)]))
                    .ExitAsync(Within)
            );
        pipeline.LaunchProcessors(Settings(settings));
        await EndAsync(
            pipeline,
            [.. Enumerable.Range(0, 12).Select(i => i == 5 ? "05|8|killed_processor" : $"{i:D2}|7")]
        );
    }

    [Fact]
    public async Task Configured_later_RabbitMQ_is_told_of_the_dead_letters_and_InfluxDB_gets_the_points_and_nobody_is_answered_twice()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var influx = await InfluxStore.CreateAsync($"later{Guid.NewGuid():N}"[..16]);
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        await pipeline.Requests.PublishAsync(OfEachKind);
        await pipeline.Topic.PublishAsync([
            new TopicRecord(
                "u"u8.ToArray(),
                """{"event_type":"performance","timestamp":"2024-01-01T00:00:00Z","user_id":"u","project_id":"p","data":{"fps":60}}"""u8.ToArray()
            ),
        ]);
        var before = await pipeline.StartProcessorsAsync(Settings());
        await EndAsync(pipeline, Ends);
        await pipeline.StoredToTheEndAsync();
        await before.StopAsync(Within);
        var answers = (await pipeline.Results.EndsAsync()).Values.Sum();

        var after = await pipeline.StartProcessorsAsync(
            Settings([.. queues.Settings, .. influx.Settings.Select(s => (s.Key, s.Value))])
        );
        await Until.TrueAsync(
            "all are told",
            Within,
            () =>
                pipeline.Database.ValueAsync<long>(
                    "SELECT count(*) FROM pipeline.dead_letters WHERE published_at IS NULL"
                ),
            n => n == 0
        );
        await queues.EmptyAsync();
        await Until.TrueAsync("the point is there", Within, influx.PointsAsync, n => n == 1);
        Assert.Equal(answers, (await pipeline.Results.EndsAsync()).Values.Sum());
        Assert.Equal(0, (await HealthAsync(after)).GetArrayLength());
    }

    [Fact]
    public async Task Scheduled_analyses_have_their_rows_and_get_their_points_when_InfluxDB_is_configured()
    {
        await using var influx = await InfluxStore.CreateAsync($"later{Guid.NewGuid():N}"[..16]);
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(
            file,
            """
            - name: mean-a-day
              algorithm: mean
              cron: "* * * * *"
              input: { metric: annotations_completed, bucket: day, window: 7d, project_id: p }
            """,
            TestContext.Current.CancellationToken
        );
        // The last minute is caught up with at once. The run completes although the project has no events.
        (string, string)[] settings = Settings(
            ("Pipeline__Analysis__SchedulesFile", file),
            ("Pipeline__Analysis__LongFrom", "00:00:01")
        );
        var before = await pipeline.StartProcessorsAsync(settings);
        Task RunsAsync(string points) =>
            Until.TrueAsync($"a run is completed, its points {points}", Within, async () =>
                await pipeline.Database.HasSchemaAsync()
                && await pipeline.Database.ValueAsync<bool>(
                    $"SELECT EXISTS (SELECT FROM pipeline.scheduled_results WHERE state = 'completed' AND points_at {points})"
                )
            );
        await RunsAsync("IS NULL");
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM pipeline.scheduled_results WHERE points_at IS NOT NULL"
            )
        );
        await before.StopAsync(Within);
        await pipeline.StartProcessorsAsync([.. settings, .. influx.Settings.Select(s => (s.Key, s.Value))]);
        await RunsAsync("IS NOT NULL");
        File.Delete(file);
    }

    /// <summary>On a busy machine, the first job of a new process could time out while its code is compiled.</summary>
    static async Task DiesAsync(PipelineUnderTest pipeline, string point) =>
        Assert.Equal(
            128 + HostProcess.SigKill,
            await pipeline
                .LaunchProcessors(
                    Settings(("PIPELINE_ARMED", $"{point}:KILL:1"), ("PIPELINE_STOPPED_ANALYSIS_CLOCK", "1"))
                )
                .ExitAsync(Within)
        );

    /// <summary>
    /// Each has one end, its answer is in the topic and never another one, and exactly the abandoned ones are dead
    /// dead letters, with their bytes.
    /// </summary>
    static async Task EndAsync(PipelineUnderTest pipeline, string[] ends)
    {
        await Until.TrueAsync(
            "all have ended",
            Within,
            async () =>
                await pipeline.Database.HasSchemaAsync()
                    ? await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks WHERE state >= 7")
                    : 0,
            n => n == ends.Length
        );
        Assert.Equal(
            ends,
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', request_id, state, error_code) FROM control.tasks ORDER BY request_id",
                r => r.GetString(0)
            )
        );
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM control.tasks WHERE (SELECT count(*) FROM unnest(states) s WHERE s >= 7) <> 1"
            )
        );
        Assert.Equal(
            ends.Where(e => e.Contains("|8|", StringComparison.Ordinal)).Select(e => e.Split('|')[0]),
            await pipeline.Database.RowsAsync(
                "SELECT encode(key, 'escape') FROM control.dead_letters WHERE consumer = 'analysis' AND value IS NOT NULL ORDER BY 1",
                r => r.GetString(0)
            )
        );
        foreach (
            var message in await pipeline.Database.RowsAsync(
                "SELECT error_message FROM control.tasks WHERE error_code = 'unavailable'",
                r => r.GetString(0)
            )
        )
            Assert.Contains("Set Pipeline__RabbitMq__Uri", message, StringComparison.Ordinal);
    }

    static Task ReadyAsync(HostProcess host) =>
        Until.TrueAsync($"{host.Name} is ready", Within, async () =>
            (await PipelineUnderTest.Http.GetAsync(new Uri(host.Url, "health/ready"))).IsSuccessStatusCode
        );

    /// <returns>
    /// What is not configured: each entry names its server and its setting in one line, which the log says once.
    /// </returns>
    static async Task<JsonElement> HealthAsync(HostProcess host, params string[] settings)
    {
        await ReadyAsync(host);
        // Ready, a host may still await its first answer from PostgreSQL.
        var health = await Until.TrueAsync(
            $"{host.Name} is healthy",
            Within,
            async () =>
                JsonDocument
                    .Parse(await PipelineUnderTest.Http.GetStringAnyAsync(new Uri(host.Url, "health")))
                    .RootElement,
            health => health.GetProperty("status").GetString() == "healthy"
        );
        var missing = health.GetProperty("not_configured");
        Assert.Equal(settings, missing.EnumerateArray().Select(m => m.GetProperty("setting").GetString()));
        foreach (var effect in missing.EnumerateArray().Select(m => m.GetProperty("effect").GetString()!))
            Assert.Equal(2, host.Output.Split(effect).Length);
        return missing;
    }

    static async Task<(HttpStatusCode Status, JsonElement Body)> SendAsync(
        HostProcess ingest,
        HttpMethod method,
        string path,
        string? body = null
    )
    {
        using var request = new HttpRequestMessage(method, new Uri(ingest.Url, $"api/v1/{path}"))
        {
            Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json"),
        };
        using var answer = await PipelineUnderTest.Http.SendAsync(request, TestContext.Current.CancellationToken);
        return (
            answer.StatusCode,
            await answer.Content.ReadFromJsonAsync<JsonElement>(TestContext.Current.CancellationToken)
        );
    }
}
