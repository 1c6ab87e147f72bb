using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Analyses;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.AnalysisJobs.JobCalls;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary>Replays of analysis jobs, started from the command line.</summary>
[Release]
public sealed class RequestReplayTests
{
    const int Count = 60;

    static (string, string)[] Settings(string algorithms) =>
        [
            ("Pipeline__Processors__Roles", "analysis,results-postgres"),
            ("Pipeline__Analysis__PythonFolder", Path.Combine(Repository.Root, "python")),
            ("Pipeline__Analysis__PythonAlgorithms", algorithms),
            ("Pipeline__Analysis__Lease", "00:00:03"),
            ("Pipeline__Analysis__LongFrom", "00:01:00"),
        ];

    static Task WriteAsync(string folder, string version, string body) =>
        File.WriteAllTextAsync(
            Path.Combine(folder, "effort.py"),
            $"""
            from pipeline_algorithms import Input, Parameters, Result, algorithm


            @algorithm(version="{version}")
            def effort(given: Input, params: Parameters) -> Result:
                "What a piece of work took."
                first, other = given.series()
                {body}
            """
        );

    static TopicRecord Effort(int i) =>
        Record($"r{i:D2}", $$$"""{"request_id":"r{{{i:D2}}}","algorithm":"effort","input":{"values":[{{{i}}},1]}}""");

    static Task<List<string>> JobRowsAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.RowsAsync("SELECT t::text FROM control.tasks t ORDER BY request_id", r => r.GetString(0));

    [Fact]
    [ChildProcess("Processors")]
    public async Task A_new_algorithm_version_is_compared_with_the_stored_results_despite_a_processor_kill()
    {
        var folder = Directory.CreateTempSubdirectory("replayed").FullName;
        await WriteAsync(folder, "1", """return {"value": float(first + other)}""");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(3);
        var (host, api) = await StartAsync(pipeline, Settings(folder), ReplayCalls.Operations);
        await PythonAsync(host);
        await pipeline.Requests.PublishAsync([
            .. Enumerable.Range(0, Count).Select(Effort),
            Record("sum", Sum("sum", 1)),
        ]);
        await EndedAsync(pipeline, Count + 1);
        var (jobRows, resultOffsets) = (await JobRowsAsync(pipeline), await pipeline.Results.EndOffsetsAsync());
        Task<(int Code, string Output)> RunAsync(params string[] args) =>
            CommandLineTests.RunAsync(api, ["replay", "requests", .. args]);

        await DeployNewVersionAsync(folder, host);
        var (code, output) = await RunAsync("start", "--algorithm", "effort", "--name", "two", "--rate", "3", "--json");
        Assert.True(code == 0, output);
        await KillDuringReplayAsync(pipeline, host, folder);

        (code, output) = await RunAsync("diff", "two", "--json");
        Assert.True(code == 0, output);
        var diff = JsonNode.Parse(output)!;
        Assert.Equal(
            "60 requests, 53 same, 6 differing, 1 failed now, 0 without an answer",
            $"{diff["counts"]!["requests"]} requests, {diff["counts"]!["same"]} same, {diff["counts"]!["differing"]} differing, {diff["counts"]!["failed_now"]} failed now, {diff["counts"]!["no_answer"]} without an answer"
        );
        Assert.Equal(
            [
                "r07 failed_now  1:8.0 2:algorithm_failed",
                "r03 answered 0.5/value 1:4.0 2:8.0",
                "r13 answered 0.5/value 1:14.0 2:28.0",
                "r23 answered 0.5/value 1:24.0 2:48.0",
                "r33 answered 0.5/value 1:34.0 2:68.0",
                "r43 answered 0.5/value 1:44.0 2:88.0",
                "r53 answered 0.5/value 1:54.0 2:108.0",
            ],
            diff["requests"]!.AsArray().Select(Line)
        );
        Assert.Equal(jobRows, await JobRowsAsync(pipeline));
        Assert.Equal(resultOffsets, await pipeline.Results.EndOffsetsAsync());

        Assert.Equal(0, (await RunAsync("discard", "two")).Code);
        await Until.DoneAsync(
            "the replay's rows are deleted",
            () =>
                pipeline.Database.ValueAsync<long>(
                    "SELECT (SELECT count(*) FROM control.replayed_requests) + (SELECT count(*) FROM control.request_replays)"
                ),
            n => n == 0
        );
        Directory.Delete(folder, recursive: true);
    }

    /// <summary>The new version doubles the result for inputs that end in 3, and rejects the input 7.</summary>
    static async Task DeployNewVersionAsync(string folder, HostProcess host)
    {
        await WriteAsync(
            folder,
            "2",
            """
            if first == 7:
                    raise ValueError("seven is no effort")
                return {"value": float(first + other) * (2 if first % 10 == 3 else 1)}
            """
        );
        await Until.TrueAsync("the new version is loaded", TimeSpan.FromSeconds(60), async () =>
            (
                await AnalysisCalls.PostAsync(
                    host.Url,
                    """{"algorithm":"effort","input":{"values":[3,1]}}""",
                    "analysis/analyze"
                )
            )
                .Body.ToString()
                .Contains('8')
        );
    }

    static async Task KillDuringReplayAsync(PipelineUnderTest pipeline, HostProcess host, string folder)
    {
        await Until.DoneAsync("some jobs are replayed", () => ExecutedAsync(pipeline), n => n > 5);
        host.Signal(HostProcess.SigKill);
        await host.WaitForExitAsync(TimeSpan.FromSeconds(10));
        Assert.InRange(await ExecutedAsync(pipeline), 6, Count - 1);
        await pipeline.StartProcessorsAsync(Settings(folder));
        await Until.DoneAsync(
            "the replay is done",
            () => pipeline.Database.ValueAsync<string>("SELECT state FROM control.request_replays"),
            s => s == "done"
        );
    }

    static Task<long> ExecutedAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.replayed_requests");

    static string Line(JsonNode? request)
    {
        var (before, now) = (request!["before"]!, request["now"]!);
        return $"{request["request_id"]} {request["outcome"]} {request["difference"]}{request["at"]} {before["version"]}:{Value(before)} {now["version"]}:{Value(now)}";
        static string Value(JsonNode response) =>
            (string?)response["result"]?["value"]?.ToJsonString() ?? ((string)response["value"]!).Split(':')[0];
    }

    [Fact]
    public async Task A_job_replay_reports_why_it_cannot_run_and_can_substitute_another_algorithm()
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var (_, api) = await StartAsync(
            pipeline,
            [("Pipeline__Processors__Roles", "analysis,results-postgres"), ("Pipeline__Analysis__Python", "off")],
            ReplayCalls.Operations
        );
        async Task<(int Code, string Note)> StartedAsync(params string[] args)
        {
            var (code, _) = await CommandLineTests.RunAsync(api, ["replay", "requests", "start", "--wait", .. args]);
            return (
                code,
                await pipeline.Database.ValueAsync<string>(
                    "SELECT coalesce(note, state) FROM control.request_replays ORDER BY requested_at DESC LIMIT 1"
                )
            );
        }
        Assert.Equal((1, "No job was submitted in that time range. Kafka has no jobs."), await StartedAsync());
        await pipeline.Requests.PublishAsync(Enumerable.Range(0, 20).Select(i => Record($"{i}", Sum($"{i}", i))));
        await EndedAsync(pipeline, 20);

        var (code, note) = await StartedAsync("--algorithm", "summ");
        Assert.Equal((1, true), (code, note.StartsWith("There is no algorithm summ", StringComparison.Ordinal)));
        Assert.Equal(
            (1, true),
            await StartedAsync("--from", "2999-01-01T00:00:00Z") is var (late, reason)
                ? (late, reason.StartsWith("No job was submitted in that time range", StringComparison.Ordinal))
                : default
        );
        Assert.Equal((0, "done"), await StartedAsync("--algorithm", "sum", "--as", "max", "--name", "max"));
        Assert.Equal(
            (0, "The replay stopped at its limit of 5 jobs (`--max`)."),
            await StartedAsync("--max", "5", "--name", "few")
        );
        Assert.Equal(
            ["few|5|0", "max|20|19"],
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', replay, count(*), count(*) FILTER (WHERE difference > 0)) FROM control.replayed_requests GROUP BY replay ORDER BY 1",
                r => r.GetString(0)
            )
        );
        var (_, output) = await CommandLineTests.RunAsync(api, "replay", "requests", "diff", "max", "--limit", "2");
        var lines = output.Trim().Split('\n');
        Assert.StartsWith(
            "max is done: 20 jobs. 1 have the same result, 19 differ, 0 fail now, 0 failed before",
            lines[0],
            StringComparison.Ordinal
        );
        Assert.Equal(["1", "sum", "answered", "0.5", "/value"], lines[2].Split('\t')[..5]);
        Assert.StartsWith("next page: --cursor ", lines[^1], StringComparison.Ordinal);

        var removed = await pipeline.Requests.EndOffsetsAsync();
        await Task.Delay(TimeSpan.FromMilliseconds(20), TestContext.Current.CancellationToken);
        var before = DateTime.UtcNow.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", null);
        await pipeline.Requests.PublishAsync([Record("later", Sum("later", 1))]);
        await EndedAsync(pipeline, 21);
        await pipeline.Requests.DeleteRecordsBeforeAsync(removed);
        (code, note) = await StartedAsync("--to", before);
        Assert.Equal(1, code);
        Assert.StartsWith(
            "Retention may have removed the jobs of that time range. The oldest job in Kafka was written at 20",
            note,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_poison_job_crashes_two_processors_during_a_replay_and_the_other_jobs_complete()
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        (string, string)[] settings =
        [
            ("Pipeline__Processors__Roles", "analysis,results-postgres"),
            ("Pipeline__Analysis__Python", "off"),
            ("Pipeline__Analysis__Lease", "00:00:03"),
        ];
        var (host, api) = await StartAsync(pipeline, settings, ReplayCalls.Operations);
        await pipeline.Requests.PublishAsync(
            Enumerable
                .Range(660, 10)
                .Select(i => Record($"{i}", $$$"""{"algorithm":"sum","input":{"values":[{{{i}}}]}}"""))
        );
        await EndedAsync(pipeline, 10);
        host.Signal(HostProcess.SigTerm);
        await host.WaitForExitAsync(TimeSpan.FromSeconds(30));

        settings = [.. settings, ("PIPELINE_ARMED_RECORD", "KILL:[666]")];
        host = pipeline.LaunchProcessors(settings);
        Assert.Equal(0, (await CommandLineTests.RunAsync(api, "replay", "requests", "start")).Code);
        var crashes = 0;
        await Until.DoneAsync(
            "the replay is done",
            async () =>
            {
                if (host.HasExited)
                {
                    // Check that the record killed the host. Otherwise, a host that can't start would be restarted
                    // forever.
                    Assert.Equal(128 + HostProcess.SigKill, await host.WaitForCompletionAsync());
                    crashes++;
                    host = pipeline.LaunchProcessors(settings);
                }
                return await pipeline.Database.ValueAsync<string>("SELECT state FROM control.request_replays");
            },
            s => s == "done"
        );
        Assert.Equal(2, crashes);
        Assert.Equal(
            ["answered|9|", "failed_now|1|killed_processor: Processors crashed while running this job."],
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', outcome, count(*), coalesce(min(value_now), '')) FROM control.replayed_requests GROUP BY outcome ORDER BY 1",
                r => r.GetString(0)
            )
        );
    }

    [Fact]
    public async Task A_live_request_preempts_a_replayed_job_on_the_only_worker()
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var (host, api) = await StartAsync(
            pipeline,
            [.. Settings(Repository.Fixture("python")), ("Pipeline__Analysis__PythonWorkersMax", "1")],
            ReplayCalls.Operations
        );
        await PythonAsync(host);
        await pipeline.Requests.PublishAsync([
            Record(
                "slow",
                """{"algorithm":"sleeps","parameters":{"s":15},"timeout_seconds":60,"input":{"values":[1]}}"""
            ),
        ]);
        await EndedAsync(pipeline, 1);
        Assert.Equal(0, (await CommandLineTests.RunAsync(api, "replay", "requests", "start")).Code);
        await Until.DoneAsync(
            "the worker is running the replayed job",
            async () => (await WorkersAsync(host)).GetProperty("running").GetInt32(),
            n => n == 1
        );
        var (_, response) = await AnalysisCalls.PostAsync(
            host.Url,
            """{"algorithm":"echo","input":{"values":[1,2]}}""",
            "analysis/analyze"
        );
        Assert.Equal(3, response.GetProperty("result").GetProperty("sum").GetDouble());
        Assert.Equal(0, await ExecutedAsync(pipeline));
        await Until.DoneAsync("the replayed job has run again", () => ExecutedAsync(pipeline), n => n == 1);
        Assert.Equal(
            ["answered|0"],
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', outcome, difference) FROM control.replayed_requests",
                r => r.GetString(0)
            )
        );
    }
}
