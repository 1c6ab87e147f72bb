using System.Net;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.AnalysisJobs.JobCalls;

namespace Pipeline.Pipeline.Tests.AnalysisJobs;

/// <summary>
/// Every analysis job reaches exactly one final state, even if processors, workers or RabbitMQ crash.
/// </summary>
[Slow]
public sealed class JobCrashTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Release]
    [ChildProcess("Processors")]
    public async Task Every_job_gets_exactly_one_final_state_while_processors_are_killed_at_random()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(4);
        const int count = 4000;
        (string, string)[] settings = Settings(queues, ("Pipeline__Analysis__LongFrom", "00:00:00.0000102"));
        var hosts = new[] { pipeline.LaunchProcessors(settings), pipeline.LaunchProcessors(settings) };
        // One job in ten counts as long with this threshold (a median of 101 values), and one in ten fails permanently.
        var loading = pipeline.Requests.PublishOverAsync(
            [
                .. Enumerable
                    .Range(0, count)
                    .Select(i =>
                        i % 10 == 3
                            ? Record(
                                $"{i:D5}",
                                $$$"""{"algorithm":"median","input":{"values":[{{{string.Join(',', Enumerable.Range(i, 101))}}}]}}"""
                            )
                        : i % 10 == 7 ? Record($"{i:D5}", """{"algorithm":"nothing"}""")
                        : Record($"{i:D5}", Sum($"{i:D5}", i))
                    ),
            ],
            TimeSpan.FromSeconds(20)
        );
        var random = CurrentTest.NewRandom();
        var kills = 0;
        while (!loading.IsCompleted)
        {
            await Task.Delay(random.Next(500, 2500), Cancellation);
            var which = random.Next(hosts.Length);
            hosts[which].Signal(HostProcess.SigKill);
            await hosts[which].WaitForExitAsync(TimeSpan.FromSeconds(10));
            hosts[which] = pipeline.LaunchProcessors(settings);
            kills++;
        }
        await loading;
        await EndedAsync(pipeline, count);
        CurrentTest.Log($"{kills} kills");
        Assert.Equal(
            ["3|7|400", "7|8|400"],
            (
                await pipeline.Database.RowsAsync(
                    "SELECT concat_ws('|', request_id::int % 10, state, count(*)) FROM control.tasks WHERE request_id::int % 10 IN (3, 7) GROUP BY request_id::int % 10, state ORDER BY 1",
                    r => r.GetString(0)
                )
            )
        );
        Assert.Equal(
            3200,
            await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM control.tasks WHERE state = 7 AND (result ->> 'value')::int = request_id::int + 1 AND request_id::int % 10 NOT IN (3, 7)"
            )
        );
        // Each job has exactly one final state, which is also its last state.
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM control.tasks WHERE states[cardinality(states)] <> state OR (SELECT count(*) FROM unnest(states) s WHERE s >= 7) <> 1"
            )
        );
        await queues.WaitUntilEmptyAsync();
        Assert.Equal(
            400,
            await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM pipeline.dead_letters WHERE consumer = 'analysis'"
            )
        );
    }

    [Fact]
    [Release]
    public async Task Every_job_finishes_when_RabbitMQ_is_killed_and_restarted_under_load()
    {
        await using var rabbit = await OwnRabbit.StartAsync();
        await using var queues = RabbitQueues.Create(rabbit, consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(2);
        const int count = 1000;
        var host = await pipeline.StartProcessorsAsync(
            Settings(queues, ("Pipeline__Analysis__LongFrom", "00:00:00.0000102"))
        );
        var loading = pipeline.Requests.PublishOverAsync(
            [
                .. Enumerable
                    .Range(0, count)
                    .Select(i =>
                        i % 5 == 0 ? Record($"{i}", """{"algorithm":"nothing"}""")
                        : i % 5 == 1
                            ? Record(
                                $"{i}",
                                $$$"""{"algorithm":"median","input":{"values":[{{{string.Join(',', Enumerable.Range(i, 101))}}}]}}"""
                            )
                        : Record($"{i}", Sum($"{i}", i))
                    ),
            ],
            TimeSpan.FromSeconds(12)
        );
        await Until.DoneAsync(
            "some jobs have finished",
            async () =>
                await pipeline.Database.HasSchemaAsync()
                    ? await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks WHERE state >= 7")
                    : 0,
            n => n > 100
        );
        await rabbit.KillAsync();
        await Until.TrueAsync("the partitions wait", TimeSpan.FromSeconds(30), async () =>
            (await host.PartitionsAsync("analysis")).Any(p => p.State == "waiting")
        );
        await rabbit.EnsureRunningAsync();
        await loading;
        await EndedAsync(pipeline, count);
        await queues.WaitUntilEmptyAsync();
        Assert.Equal(
            ["7|800", "8|200"],
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', state, count(*)) FROM control.tasks GROUP BY state ORDER BY 1",
                r => r.GetString(0)
            )
        );
        Assert.Equal(
            200,
            await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM pipeline.dead_letters WHERE consumer = 'analysis'"
            )
        );
    }

    [Fact]
    [Release]
    public async Task A_job_that_crashes_every_processor_is_abandoned_and_dead_lettered_and_the_others_complete()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(2);
        await pipeline.Requests.PublishAsync(
            Enumerable
                .Range(0, 40)
                .Select(i =>
                    Record($"{i:D2}", i == 20 ? """{"algorithm":"sum","input":{"values":[666]}}""" : Sum($"{i:D2}", i))
                )
        );
        (string, string)[] settings = Settings(
            queues,
            ("PIPELINE_ARMED_RECORD", "KILL:666"),
            ("Pipeline__RabbitMq__DeliveryLimit", "2")
        );
        var host = pipeline.LaunchProcessors(settings);
        var crashes = 0;
        await Until.DoneAsync(
            "all jobs have finished",
            async () =>
            {
                if (host.HasExited && ++crashes > 0)
                    host = pipeline.LaunchProcessors(settings);
                return await pipeline.Database.HasSchemaAsync()
                    ? await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks WHERE state >= 7")
                    : 0;
            },
            n => n == 40
        );
        CurrentTest.Log($"{crashes} processes crashed");
        Assert.InRange(crashes, 2, 8);
        Assert.Equal(
            ["20|8|killed_processor"],
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', request_id, state, error_code) FROM control.tasks WHERE state <> 7",
                r => r.GetString(0)
            )
        );
        Assert.Equal(
            ["killed_processor"],
            await pipeline.Database.RowsAsync(
                "SELECT reason FROM pipeline.dead_letters WHERE consumer = 'analysis'",
                r => r.GetString(0)
            )
        );
        await queues.WaitUntilEmptyAsync();
    }

    [Fact]
    public async Task A_job_that_always_crashes_its_worker_exhausts_its_attempts_without_affecting_other_jobs()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(2);
        var (host, api) = await StartAsync(pipeline, WithPython(queues));
        await PythonAsync(host);
        // A job that was estimated as short but runs long moves to the queue for long jobs, and no longer blocks its
        // partition.
        await SendAsync(
            HttpMethod.Post,
            new Uri(api, "api/v1/compute"),
            """{"request_id":"slow","algorithm":"sleeps","parameters":{"s":4},"input":{"values":[1]},"timeout_seconds":60}"""
        );
        foreach (
            var (id, algorithm) in ((string, string)[])
                [("dies", "exits"), ("lives", "echo"), ("useless", "returns_a_number")]
        )
            Assert.Equal(
                HttpStatusCode.Accepted,
                (
                    await SendAsync(
                        HttpMethod.Post,
                        new Uri(api, "api/v1/compute"),
                        $$$"""{"request_id":"{{{id}}}","algorithm":"{{{algorithm}}}","input":{"values":[1,2]}}"""
                    )
                ).Status
            );
        await EndedAsync(pipeline, 4);
        Assert.Equal(
            ["dies|8|5|worker_crashed", "lives|7|1", "slow|7|2", "useless|8|1|algorithm_failed"],
            await RowsAsync(pipeline)
        );
        Assert.Equal(
            ["{1,2,4,2,3,4,7}"],
            await pipeline.Database.RowsAsync("SELECT states::text FROM control.tasks WHERE request_id = 'slow'", r =>
                r.GetString(0)
            )
        );
        Assert.Equal(
            ["{1,2,4,5,6,3,4,5,6,3,4,5,6,3,4,5,6,3,4,8}"],
            await pipeline.Database.RowsAsync("SELECT states::text FROM control.tasks WHERE request_id = 'dies'", r =>
                r.GetString(0)
            )
        );
        await Until.DoneAsync(
            "the dead letters are stored",
            () =>
                pipeline.Database.ValueAsync<long>(
                    "SELECT count(*) FROM pipeline.dead_letters WHERE consumer = 'analysis'"
                ),
            n => n == 2
        );
        Assert.Equal(
            ["engine:algorithm_failed|analysis_refused|1", "engine:worker_crashed|retries_exhausted|5"],
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', fingerprint, reason, attempts) FROM pipeline.dead_letters WHERE consumer = 'analysis' ORDER BY 1",
                r => r.GetString(0)
            )
        );
        await queues.WaitUntilEmptyAsync();
    }
}
