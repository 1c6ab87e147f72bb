using System.Net;
using System.Text;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.OptionalServers;

/// <summary>
/// A machine with only PostgreSQL and a broker. Every role is enabled, but RabbitMQ and InfluxDB are not configured.
/// </summary>
[Slow]
public sealed class MissingServersTests
{
    const string EveryRole = "events-postgres,events-influx,failures,analysis,results-postgres,schedules";

    static readonly TimeSpan Within = TimeSpan.FromSeconds(120);

    /// <summary>
    /// The Python interpreter can't start. An unknown algorithm could then be a Python one, so its job is retryable.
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
    /// One job that succeeds, one that is retryable, one that counts as long with these settings, and one that is
    /// malformed.
    /// </summary>
    static readonly TopicRecord[] JobsOfEachKind =
    [
        Record("fine", """{"algorithm":"sum","input":{"values":[1,1]}}"""),
        Record("again", """{"algorithm":"of_python","input":{"values":[1]}}"""),
        Record(
            "long",
            $$$"""{"algorithm":"median","input":{"values":[{{{string.Join(',', Enumerable.Range(0, 101))}}}]}}"""
        ),
        Record("never", "not json"),
    ];

    static readonly string[] FinalStates = ["again|8|unavailable", "fine|7", "long|7", "never|8|malformed_request"];

    [Fact]
    public async Task Both_hosts_become_ready_report_the_missing_servers_and_serve_all_other_features()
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
        await AssertPerformanceIsRejectedAsync(ingest);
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

    static async Task AssertPerformanceIsRejectedAsync(HostProcess ingest)
    {
        var performance = await SendAsync(ingest, HttpMethod.Get, "events/performance/p");
        Assert.Equal(
            (HttpStatusCode.NotImplemented, "influx_not_configured"),
            (performance.Status, performance.Body.GetProperty("code").GetString())
        );
        Assert.Contains("InfluxDB", performance.Body.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    /// <summary>The dead letter stays in PostgreSQL, because there is no queue to publish it to.</summary>
    static async Task AssertDeadLetterIsKeptAsync(PipelineUnderTest pipeline)
    {
        await pipeline.Topic.PublishAsync([new TopicRecord(null, "not json"u8.ToArray())]);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(
            ["events-postgres|f"],
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', consumer, published_at IS NOT NULL) FROM pipeline.dead_letters",
                r => r.GetString(0)
            )
        );
    }

    [Theory]
    [Release]
    [InlineData("RequestsAdmitted")]
    [InlineData("ResultsProduced")]
    [InlineData("FailuresStored")]
    [InlineData("FailuresAnswered")]
    public async Task After_a_kill_at_any_step_the_next_processor_gives_each_job_one_final_state(string point)
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        await pipeline.Requests.PublishAsync(JobsOfEachKind);
        await CrashProcessorAsync(pipeline, point);
        pipeline.LaunchProcessors(Settings());
        await AssertFinalStatesAsync(pipeline, FinalStates);
    }

    [Fact]
    [Release]
    public async Task A_job_suspected_of_two_crashes_is_dead_lettered_and_the_other_jobs_are_unaffected()
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        await pipeline.Requests.PublishAsync(JobsOfEachKind);
        await CrashProcessorAsync(pipeline, "RequestsAdmitted");
        await CrashProcessorAsync(pipeline, "SuspectClaimed");
        pipeline.LaunchProcessors(Settings());
        await AssertFinalStatesAsync(
            pipeline,
            [.. FinalStates.Select(e => e == "fine|7" ? "fine|8|killed_processor" : e)]
        );
    }

    /// <param name="storesResults">Whether results are stored before the last process runs. A result that is only in the
    /// results topic must count too.</param>
    [Theory]
    [Release]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_poison_job_crashes_two_processors_and_does_not_fail_other_jobs(bool storesResults)
    {
        var roles = storesResults ? EveryRole : EveryRole.Replace("results-postgres,", "", StringComparison.Ordinal);
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(2);
        await pipeline.Requests.PublishAsync(
            Enumerable
                .Range(0, 12)
                .Select(i =>
                    Record($"{i:D2}", $$$"""{"algorithm":"sum","input":{"values":[{{{(i == 5 ? 666 : i)}}}]}}""")
                )
        );
        // No job counts as long, even on a busy machine.
        (string, string)[] settings =
        [
            ("PIPELINE_ARMED_RECORD", "KILL:666"),
            ("Pipeline__Analysis__LongFrom", "00:00:01"),
        ];
        for (var crashes = 0; crashes < 2; crashes++)
            Assert.Equal(
                128 + HostProcess.SigKill,
                await pipeline
                    .LaunchProcessors(Settings([.. settings, ("Pipeline__Processors__Roles", roles)]))
                    .WaitForExitAsync(Within)
            );
        pipeline.LaunchProcessors(Settings(settings));
        await AssertFinalStatesAsync(
            pipeline,
            [.. Enumerable.Range(0, 12).Select(i => i == 5 ? "05|8|killed_processor" : $"{i:D2}|7")]
        );
    }

    [Fact]
    [Release]
    public async Task RabbitMQ_and_InfluxDB_catch_up_when_configured_later_and_no_result_is_produced_twice()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var influx = await InfluxStore.CreateAsync($"later{Guid.NewGuid():N}"[..16]);
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        await pipeline.Requests.PublishAsync(JobsOfEachKind);
        await pipeline.Topic.PublishAsync([
            new TopicRecord(
                "u"u8.ToArray(),
                """{"event_type":"performance","timestamp":"2024-01-01T00:00:00Z","user_id":"u","project_id":"p","data":{"fps":60}}"""u8.ToArray()
            ),
        ]);
        var before = await pipeline.StartProcessorsAsync(Settings());
        await AssertFinalStatesAsync(pipeline, FinalStates);
        await pipeline.WaitUntilStoredAsync();
        await before.StopAsync(Within);
        var resultCount = (await pipeline.Results.EndOffsetsAsync()).Values.Sum();

        var after = await pipeline.StartProcessorsAsync(
            Settings([.. queues.Settings, .. influx.Settings.Select(s => (s.Key, s.Value))])
        );
        await Until.TrueAsync(
            "all dead letters are published",
            Within,
            () =>
                pipeline.Database.ValueAsync<long>(
                    "SELECT count(*) FROM pipeline.dead_letters WHERE published_at IS NULL"
                ),
            n => n == 0
        );
        await queues.WaitUntilEmptyAsync();
        await Until.TrueAsync("the point is written", Within, influx.PointsAsync, n => n == 1);
        Assert.Equal(resultCount, (await pipeline.Results.EndOffsetsAsync()).Values.Sum());
        Assert.Equal(0, (await HealthAsync(after)).GetArrayLength());
    }

    [Fact]
    public async Task Scheduled_results_are_stored_and_get_their_points_once_InfluxDB_is_configured()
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
        // The schedule catches up on the last minute immediately. The run completes although the project has no events.
        (string, string)[] settings = Settings(
            ("Pipeline__Analysis__SchedulesFile", file),
            ("Pipeline__Analysis__LongFrom", "00:00:01")
        );
        var before = await pipeline.StartProcessorsAsync(settings);
        Task RunsAsync(string points) =>
            Until.TrueAsync($"a run has completed and its points_at {points}", Within, async () =>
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
    static async Task CrashProcessorAsync(PipelineUnderTest pipeline, string point) =>
        Assert.Equal(
            128 + HostProcess.SigKill,
            await pipeline
                .LaunchProcessors(
                    Settings(("PIPELINE_ARMED", $"{point}:KILL:1"), ("PIPELINE_STOPPED_ANALYSIS_CLOCK", "1"))
                )
                .WaitForExitAsync(Within)
        );

    /// <summary>
    /// Asserts that each job reaches exactly one final state, and that exactly the failed jobs are dead letters that
    /// keep their bytes.
    /// </summary>
    static async Task AssertFinalStatesAsync(PipelineUnderTest pipeline, string[] finalStates)
    {
        await Until.TrueAsync(
            "all jobs have finished",
            Within,
            async () =>
                await pipeline.Database.HasSchemaAsync()
                    ? await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks WHERE state >= 7")
                    : 0,
            n => n == finalStates.Length
        );
        Assert.Equal(
            finalStates,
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
            finalStates.Where(e => e.Contains("|8|", StringComparison.Ordinal)).Select(e => e.Split('|')[0]),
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

    /// <returns>The servers that are not configured. Each entry names its setting and its effect, which is logged
    /// once.</returns>
    static async Task<JsonElement> HealthAsync(HostProcess host, params string[] settings)
    {
        await ReadyAsync(host);
        // A host that is ready may still be waiting for its first response from PostgreSQL.
        var health = await Until.TrueAsync(
            $"{host.Name} is healthy",
            Within,
            async () =>
                JsonDocument
                    .Parse(await PipelineUnderTest.Http.GetStringIgnoringStatusAsync(new Uri(host.Url, "health")))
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
        using var response = await PipelineUnderTest.Http.SendAsync(request, TestContext.Current.CancellationToken);
        return (
            response.StatusCode,
            await response.Content.ReadFromJsonAsync<JsonElement>(TestContext.Current.CancellationToken)
        );
    }
}
