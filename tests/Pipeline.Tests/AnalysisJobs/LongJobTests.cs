using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.AnalysisJobs.JobCalls;

namespace Pipeline.Pipeline.Tests.AnalysisJobs;

/// <summary>Without RabbitMQ, a long job runs while its partition waits.</summary>
[Release]
public sealed class LongJobTests : IDisposable
{
    static readonly TimeSpan Within = TimeSpan.FromMinutes(2);

    readonly string _folder = Directory.CreateTempSubdirectory("long-jobs").FullName;

    public LongJobTests() =>
        File.WriteAllText(
            Path.Combine(_folder, "gated.py"),
            $$"""
            import os, time

            def gated(data, params):
                while not os.path.exists("{{Gate}}"):
                    time.sleep(0.05)
                return {"value": 1}
            """
        );

    string Gate => Path.Combine(_folder, "open");

    (string, string)[] WithoutRabbitMq =>
        [
            ("Pipeline__Processors__Roles", "analysis,results-postgres"),
            ("Pipeline__Analysis__PythonFolder", Path.Combine(Repository.Root, "python")),
            ("Pipeline__Analysis__PythonAlgorithms", _folder),
            ("Pipeline__Analysis__LongFrom", "00:00:00"),
            ("Pipeline__Analysis__JobsMax", "2"),
            ("Pipeline__Analysis__PythonWorkersMax", "2"),
            ("Pipeline__Analysis__Lease", "00:00:06"),
        ];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [ChildProcess("Processors")]
    public async Task A_job_ends_once_although_its_processor_is_killed_and_the_next_one_is_restarted()
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        await pipeline.Requests.PublishAsync([
            Gated("a-timeout", 0, timeoutMs: 1000),
            Gated("b-long", 0),
            Record("c-later", Sum("c-later", 1)),
        ]);
        var first = await pipeline.StartProcessorsAsync(WithoutRabbitMq);
        await PythonAsync(first);
        await UntilAsync(pipeline, "a-timeout|8|1|timeout", "b-long|4|1", "c-later|2|0");

        await first.KillAsync();
        var second = await pipeline.StartProcessorsAsync(WithoutRabbitMq);
        await UntilAsync(pipeline, "a-timeout|8|1|timeout", "b-long|4|2", "c-later|2|0");
        Assert.Equal(1, await CountIsolatedAsync(pipeline));

        // If this counted as a second crash, the job would become a dead letter.
        Assert.Equal(0, await second.StopAsync(Within));
        Assert.Contains("b-long|2|2", await RowsAsync(pipeline));
        Assert.Equal(0, await CountIsolatedAsync(pipeline));
        File.Create(Gate).Dispose();
        await pipeline.StartProcessorsAsync(WithoutRabbitMq);

        await UntilAsync(pipeline, "a-timeout|8|1|timeout", "b-long|7|3|1", "c-later|7|1|2");
        Assert.Equal(3, (await pipeline.Results.EndOffsetsAsync()).Values.Sum());
        Assert.Equal(3, await pipeline.CountAsync("control.tasks, unnest(states) s WHERE s >= 7"));
        Assert.Equal(1, await pipeline.CountAsync("control.dead_letters"));
    }

    [Fact]
    public async Task A_rebalance_moves_a_running_job_without_suspecting_it()
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(2);
        await pipeline.Requests.PublishAsync([Gated("a", 0), Gated("b", 1)]);
        await PythonAsync(await pipeline.StartProcessorsAsync(WithoutRabbitMq));
        await UntilAsync(pipeline, "a|4|1", "b|4|1");

        await pipeline.StartProcessorsAsync(WithoutRabbitMq);
        await Until.TrueAsync("each process runs one job", Within, () =>
            pipeline.Database.ValueAsync<bool>("SELECT count(DISTINCT owner) = 2 FROM control.tasks WHERE state = 4")
        );
        Assert.Equal(0, await CountIsolatedAsync(pipeline));
        File.Create(Gate).Dispose();

        await EndedAsync(pipeline, 2);
        Assert.Equal(2, await pipeline.CountAsync("control.tasks WHERE state = 7"));
        Assert.Equal(2, (await pipeline.Results.EndOffsetsAsync()).Values.Sum());
    }

    static TopicRecord Gated(string id, int partition, int timeoutMs = 600_000) =>
        Record(
            id,
            $$$"""{"algorithm":"gated","input":{"values":[{{{partition}}}]},"options":{"timeout_ms":{{{timeoutMs}}}}}"""
        ) with
        {
            Partition = partition,
        };

    static Task<long> CountIsolatedAsync(PipelineUnderTest pipeline) =>
        pipeline.CountAsync("control.tasks WHERE tried_alone_at IS NOT NULL");

    /// <param name="rows">Each job's id, state, attempts, and error or value.</param>
    static async Task UntilAsync(PipelineUnderTest pipeline, params string[] rows) =>
        await Until.TrueAsync(
            $"the jobs are {string.Join(' ', rows)}",
            Within,
            async () => await pipeline.Database.HasSchemaAsync() ? string.Join(' ', await RowsAsync(pipeline)) : "",
            actual => actual == string.Join(' ', rows)
        );
}
