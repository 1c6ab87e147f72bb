using System.Net;
using Pipeline.Support;
using RabbitMQ.Client;
using static Pipeline.Pipeline.Tests.AnalysisJobs.JobCalls;

namespace Pipeline.Pipeline.Tests.AnalysisJobs;

/// <summary>Submits, awaits, lists and cancels analysis jobs over HTTP.</summary>
[Slow]
public sealed class JobHttpTests
{
    [Fact]
    public async Task A_legacy_client_submits_a_job_and_reads_its_result()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(2);
        var (_, api) = await StartAsync(pipeline, Settings(queues), ("Pipeline__Ingest__Operations", "true"));
        var (status, accepted) = await SendAsync(
            HttpMethod.Post,
            new Uri(api, "api/v1/compute"),
            """{"algorithm":"matrix_multiply","parameters":{"matrix_a":[[1,2],[3,4]],"matrix_b":[[5,6],[7,8]]},"timeout_seconds":30}"""
        );
        Assert.Equal(HttpStatusCode.Accepted, status);
        var id = accepted.GetProperty("task_id").GetString()!;
        Assert.NotEqual(
            HttpStatusCode.NotFound,
            (await SendAsync(HttpMethod.Get, new Uri(api, $"api/v1/task/{id}"))).Status
        );
        var (_, task) = await SendAsync(HttpMethod.Get, new Uri(api, $"api/v1/task/{id}?wait=30"));
        Assert.Equal(
            ("completed", "[[19,22],[43,50]]"),
            (task.GetProperty("status").GetString(), task.GetProperty("result").GetProperty("matrix").GetRawText())
        );
        Assert.Equal(
            ["submitted", "queued", "running", "completed"],
            task.GetProperty("transitions").EnumerateArray().Select(t => t.GetProperty("status").GetString())
        );
        Assert.Equal(
            [1, 2, 3, 4],
            task.GetProperty("transitions").EnumerateArray().Select(t => t.GetProperty("sequence").GetInt32())
        );

        await AssertOneJobPerIdAsync(api);
        await AssertRejectedAsync(api);
        await AssertDocumentedCallsAsync(api);
        await AssertListsAsync(api, id);
    }

    /// <summary>Reusing an id returns the same job if the request is the same, and a conflict otherwise.</summary>
    static async Task AssertOneJobPerIdAsync(Uri api)
    {
        foreach (var expected in (HttpStatusCode[])[HttpStatusCode.Accepted, HttpStatusCode.Accepted])
            Assert.Equal(
                expected,
                (await SendAsync(HttpMethod.Post, new Uri(api, "api/v1/compute"), Sum("mine", 1))).Status
            );
        Assert.Equal(
            (HttpStatusCode.Conflict, "request_conflict"),
            Code(await SendAsync(HttpMethod.Post, new Uri(api, "api/v1/compute"), Sum("mine", 2)))
        );
        Assert.Equal(
            "completed",
            (await SendAsync(HttpMethod.Get, new Uri(api, "api/v1/task/mine?wait=30")))
                .Body.GetProperty("status")
                .GetString()
        );
        Assert.Equal(
            (HttpStatusCode.Conflict, "task_ended"),
            Code(await SendAsync(HttpMethod.Delete, new Uri(api, "api/v1/task/mine")))
        );
    }

    static async Task AssertRejectedAsync(Uri api)
    {
        Assert.Equal(
            (HttpStatusCode.NotFound, "no_such_task"),
            Code(await SendAsync(HttpMethod.Get, new Uri(api, "api/v1/task/other")))
        );
        Assert.Equal(
            (HttpStatusCode.BadRequest, "invalid_parameter"),
            Code(await SendAsync(HttpMethod.Get, new Uri(api, "api/v1/task/mine?wait=-1")))
        );
        Assert.Equal(
            (HttpStatusCode.BadRequest, "malformed_request"),
            Code(await SendAsync(HttpMethod.Post, new Uri(api, "api/v1/compute"), "{"))
        );
        Assert.Equal(
            (HttpStatusCode.BadRequest, "invalid_request"),
            Code(
                await SendAsync(
                    HttpMethod.Post,
                    new Uri(api, "api/v1/compute"),
                    """{"algorithm":"sum","timeout_seconds":-1}"""
                )
            )
        );
        Assert.Equal(
            (HttpStatusCode.RequestEntityTooLarge, "too_large"),
            Code(await SendAsync(HttpMethod.Post, new Uri(api, "api/v1/compute"), new string(' ', 1_000_000)))
        );
    }

    /// <summary>Runs the requests that the manual shows.</summary>
    static async Task AssertDocumentedCallsAsync(Uri api)
    {
        var commands = File.ReadLines(Repository.PathOf("docs/analyze/jobs.md"))
            .Concat(File.ReadLines(Repository.PathOf("docs/analyze/methods.md")))
            .Where(l => l.StartsWith("curl ", StringComparison.Ordinal))
            .ToList();
        Assert.Equal(3, commands.Count);
        // Jobs go through Kafka, but the last call needs an engine, which Ingest finds by polling the registry.
        await Until.TrueAsync("Ingest has found the engine", TimeSpan.FromSeconds(60), async () =>
            (await SendAsync(HttpMethod.Get, new Uri(api, "api/v1/algorithms"))).Status == HttpStatusCode.OK
        );
        foreach (
            var (line, text) in commands.Zip(
                (string[])["\"task_id\":\"try-1\"", "\"result\":{\"value\":2,\"n\":3}", "\"consensus\":{\"1\":\"cat\"}"]
            )
        )
            Assert.Contains(
                text,
                (
                    await Bash.RunAsync($"INGEST_URL={api.ToString().TrimEnd('/')}; {line}", TimeSpan.FromSeconds(30))
                ).Output,
                StringComparison.Ordinal
            );
    }

    /// <summary>Checks the job lists of the operations API.</summary>
    /// <param name="id">The job that exists in addition to those from the previous steps.</param>
    static async Task AssertListsAsync(Uri api, string id)
    {
        var (_, list) = await SendAsync(HttpMethod.Get, new Uri(api, "api/v1/ops/tasks?limit=1"));
        Assert.Equal("try-1", list.GetProperty("tasks")[0].GetProperty("task_id").GetString());
        var (_, rest) = await SendAsync(
            HttpMethod.Get,
            new Uri(api, $"api/v1/ops/tasks?state=completed&cursor={list.GetProperty("next_cursor").GetString()}")
        );
        Assert.Equal(
            ["mine", id],
            rest.GetProperty("tasks").EnumerateArray().Select(t => t.GetProperty("task_id").GetString())
        );
        var statistics = (await SendAsync(HttpMethod.Get, new Uri(api, "api/v1/ops/tasks/algorithms")))
            .Body.GetProperty("algorithms")
            .EnumerateArray()
            .ToList();
        Assert.Equal(
            [("matrix_multiply", 1, 0.0), ("median", 1, 0.0), ("sum", 1, 0.0)],
            statistics.Select(f =>
                (
                    f.GetProperty("algorithm").GetString(),
                    f.GetProperty("completed").GetInt32(),
                    f.GetProperty("failure_share").GetDouble()
                )
            )
        );
        foreach (
            var wrong in (string[])
                ["state=done", "priority=urgent", "limit=0", "older_than_s=x", "cursor=x", "colour=red"]
        )
            Assert.Equal(
                (HttpStatusCode.BadRequest, "invalid_parameter"),
                Code(await SendAsync(HttpMethod.Get, new Uri(api, $"api/v1/ops/tasks?{wrong}")))
            );
    }

    [Fact]
    public async Task Long_jobs_of_every_priority_are_queued_and_complete()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(2);
        var (_, api) = await StartAsync(
            pipeline,
            Settings(queues, ("Pipeline__Analysis__LongFrom", "00:00:00"), ("Pipeline__Analysis__JobsMax", "1"))
        );
        string[] priorities = ["low", "normal", "high"];
        foreach (var (i, priority) in Enumerable.Range(0, 30).Select(i => (i, priorities[i % 3])))
            Assert.Equal(
                HttpStatusCode.Accepted,
                (
                    await SendAsync(
                        HttpMethod.Post,
                        new Uri(api, "api/v1/compute"),
                        $$$"""{"request_id":"{{{i}}}","priority":"{{{priority}}}","algorithm":"sum","input":{"values":[{{{i}}}]}}"""
                    )
                ).Status
            );
        await EndedAsync(pipeline, 30);
        Assert.Equal(
            30,
            await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM control.tasks WHERE state = 7 AND states = '{1,2,3,4,7}' AND (result ->> 'value')::int = request_id::int"
            )
        );
        await queues.WaitUntilEmptyAsync();
    }

    [Theory]
    [Release]
    [InlineData("00:00:10")]
    [InlineData("00:00:00")]
    public async Task A_job_that_is_cancelled_while_it_waits_for_a_retry_never_runs_again(string longFrom)
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis", firstDelayMs: 3_600_000);
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var (host, api) = await StartAsync(pipeline, WithPython(queues, ("Pipeline__Analysis__LongFrom", longFrom)));
        await PythonAsync(host);
        var job = new Uri(api, "api/v1/task/a");
        await SendAsync(
            HttpMethod.Post,
            new Uri(api, "api/v1/compute"),
            """{"request_id":"a","algorithm":"sleeps","input":{"values":[1]},"timeout_seconds":1}"""
        );
        await Until.DoneAsync("the retry is waiting", () => queues.CountAsync(queues.Retry), count => count == 1);
        Assert.Equal("retrying", (await SendAsync(HttpMethod.Get, job)).Body.GetProperty("status").GetString());

        var (status, cancelled) = await SendAsync(HttpMethod.Delete, job);
        Assert.Equal((HttpStatusCode.OK, "cancelled"), (status, cancelled.GetProperty("status").GetString()));

        // Deliver the retry, as RabbitMQ does at the end of its delay.
        await queues.WithChannelAsync(async channel =>
        {
            var retry = (await channel.BasicGetAsync(queues.Retry, autoAck: true))!;
            await channel.BasicPublishAsync(
                "",
                queues.Work,
                true,
                new BasicProperties(retry.BasicProperties),
                retry.Body
            );
        });
        await queues.WaitUntilEmptyAsync();
        // The host finishes the messages that it has received before it exits.
        Assert.Equal(0, await host.StopAsync(WaitLimits.Default.Total));
        await queues.WaitUntilEmptyAsync();
        Assert.Equal(cancelled.GetRawText(), (await SendAsync(HttpMethod.Get, job)).Body.GetRawText());
        Assert.Equal(1, cancelled.GetProperty("attempts").GetInt32());
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"));
    }

    [Theory]
    [Release]
    [InlineData("00:00:10")]
    [InlineData("00:00:00")]
    public async Task Cancel_immediately_ends_both_running_and_waiting_jobs(string longFrom)
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var (host, api) = await StartAsync(
            pipeline,
            WithPython(queues, ("Pipeline__Analysis__LongFrom", longFrom), ("Pipeline__Analysis__JobsMax", "1"))
        );
        await PythonAsync(host);
        string[] ids = ["a", "b"];
        foreach (var id in ids)
            await SendAsync(
                HttpMethod.Post,
                new Uri(api, "api/v1/compute"),
                $$$"""{"request_id":"{{{id}}}","algorithm":"sleeps","input":{"values":[600]},"timeout_seconds":600}"""
            );
        // Which job runs first depends on the partitioning.
        var running = await Until.DoneAsync(
            "one job is running",
            () =>
                pipeline.Database.ValueAsync<string>(
                    "SELECT coalesce(min(request_id), '') FROM control.tasks WHERE state = 4"
                ),
            id => id.Length > 0
        );
        foreach (var id in ids.OrderBy(id => id == running))
        {
            var (status, task) = await SendAsync(HttpMethod.Delete, new Uri(api, $"api/v1/task/{id}"));
            Assert.Equal((HttpStatusCode.OK, "cancelled"), (status, task.GetProperty("status").GetString()));
        }
        await Until.DoneAsync(
            "the worker is free again",
            async () => (await WorkersAsync(host)).GetProperty("running").GetInt32(),
            running => running == 0
        );
        // The partition, or the slot for long jobs, is free for other jobs again.
        await SendAsync(HttpMethod.Post, new Uri(api, "api/v1/compute"), Sum("next", 1));
        Assert.Equal(
            "completed",
            (await SendAsync(HttpMethod.Get, new Uri(api, "api/v1/task/next?wait=30")))
                .Body.GetProperty("status")
                .GetString()
        );
        await queues.WaitUntilEmptyAsync();
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"));
    }
}
