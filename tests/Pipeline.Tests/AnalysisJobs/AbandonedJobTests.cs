using System.Net;
using System.Text;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.AnalysisJobs;

/// <summary>
/// Jobs whose record arrives late or twice. Each job runs once, and an old record doesn't affect a new submission.
/// </summary>
[Release]
public sealed class AbandonedJobTests
{
    const string Body = """{"request_id":"late","algorithm":"sum","input":{"values":[1,1]}}""";

    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    static readonly (string, string) ShortUnreadTimeout = ("Pipeline__Analysis__UnreadAfter", "00:00:01");

    static (string, string)[] Settings(RabbitQueues queues, string roles) =>
        [.. queues.Settings, ("Pipeline__Processors__Roles", roles), ("Pipeline__Analysis__Python", "off")];

    [Fact]
    public async Task A_resubmitted_job_runs_once_although_its_old_record_is_also_read()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var resultsProcessor = await pipeline.StartProcessorsAsync([
            .. Settings(queues, "results-postgres"),
            ShortUnreadTimeout,
        ]);
        var ingest = await StartIngestAsync(pipeline);
        await PostAsync(ingest);
        await WaitForRowAsync(pipeline, "8|0|not_read");
        await resultsProcessor.StopAsync(Within);
        await PostAsync(ingest);
        await WaitForRowAsync(pipeline, "1|0");
        await pipeline.StartProcessorsAsync(Settings(queues, "analysis,results-postgres,failures"));
        await WaitForRowAsync(pipeline, "7|1|2");
        Assert.Equal(
            ["{1,2,4,7}"],
            await pipeline.Database.RowsAsync("SELECT states::text FROM control.tasks", r => r.GetString(0))
        );
        Assert.Equal(
            (2, 1),
            (
                (await pipeline.Requests.EndOffsetsAsync()).Values.Sum(),
                (await pipeline.Results.EndOffsetsAsync()).Values.Sum()
            )
        );
        Assert.Equal(0, await DeadLettersAsync(pipeline));
    }

    [Fact]
    public async Task The_record_of_an_abandoned_job_is_dead_lettered_without_failing_a_resubmission()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var resultsProcessor = await pipeline.StartProcessorsAsync([
            .. Settings(queues, "results-postgres"),
            ShortUnreadTimeout,
        ]);
        var ingest = await StartIngestAsync(pipeline);
        await PostAsync(ingest);
        await WaitForRowAsync(pipeline, "8|0|not_read");
        await resultsProcessor.StopAsync(Within);
        // The dead letter stays in RabbitMQ until the job has been resubmitted, and is stored before the new record is
        // read.
        var analysisProcessor = await pipeline.StartProcessorsAsync(Settings(queues, "analysis"));
        await Until.TrueAsync("the job's record is read", Within, async () =>
            (await analysisProcessor.PartitionsAsync("analysis")).Any(p => p.NextOffset == 1)
        );
        await Until.DoneAsync("the dead letter is queued", () => queues.CountAsync(queues.DeadLetters), n => n == 1);
        await analysisProcessor.StopAsync(Within);
        await PostAsync(ingest);
        await pipeline.StartProcessorsAsync(Settings(queues, "failures,results-postgres"));
        await Until.DoneAsync("the dead letter is stored", () => DeadLettersAsync(pipeline), n => n == 1);
        await queues.WaitUntilEmptyAsync();
        await pipeline.StartProcessorsAsync(Settings(queues, "analysis"));
        await WaitForRowAsync(pipeline, "7|1|2");
        Assert.Equal(1, (await pipeline.Results.EndOffsetsAsync()).Values.Sum());
        Assert.Equal(
            ["analysis:not_read"],
            await pipeline.Database.RowsAsync("SELECT fingerprint FROM pipeline.dead_letters", r => r.GetString(0))
        );
    }

    [Fact]
    public async Task A_job_published_repeatedly_runs_once_even_before_its_result_is_stored()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var host = await pipeline.StartProcessorsAsync(Settings(queues, "analysis"));
        var record = new TopicRecord("late"u8.ToArray(), Encoding.UTF8.GetBytes(Body));
        for (var times = 1; times <= 3; times++)
        {
            await pipeline.Requests.PublishAsync([record]);
            await Until.TrueAsync($"record {times} is read", Within, async () =>
                (await host.PartitionsAsync("analysis")).Any(p => p.NextOffset == times)
            );
            await WaitForRowAsync(pipeline, "4|1");
        }
        Assert.Equal(1, (await pipeline.Results.EndOffsetsAsync()).Values.Sum());
        await pipeline.StartProcessorsAsync(Settings(queues, "results-postgres"));
        await WaitForRowAsync(pipeline, "7|1|2");
    }

    static async Task<HostProcess> StartIngestAsync(PipelineUnderTest pipeline)
    {
        await Until.TrueAsync("the schema exists", Within, pipeline.Database.HasSchemaAsync);
        return await pipeline.StartIngestAsync();
    }

    static async Task PostAsync(HostProcess ingest)
    {
        using var content = new StringContent(Body, Encoding.UTF8, "application/json");
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(ingest.Url, "api/v1/compute"),
            content,
            TestContext.Current.CancellationToken
        );
        Assert.Equal(HttpStatusCode.Accepted, response.StatusCode);
        Assert.Contains(
            "\"status\":\"submitted\"",
            await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
    }

    static Task WaitForRowAsync(PipelineUnderTest pipeline, string row) =>
        Until.DoneAsync(
            $"the job's row is {row}",
            async () =>
                string.Join(
                    ", ",
                    await pipeline.Database.RowsAsync(
                        "SELECT concat_ws('|', state, attempts, error_code, result ->> 'value') FROM control.tasks",
                        r => r.GetString(0)
                    )
                ),
            seen => seen == row
        );

    static Task<long> DeadLettersAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters");
}
