using System.Net;
using System.Text;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.AnalysisJobs;

/// <summary>
/// Requests whose record comes late, or twice: each is executed once, and an old record answers no new submission.
/// </summary>
[Slow]
public sealed class AbandonedJobTests
{
    const string Body = """{"request_id":"late","algorithm":"sum","input":{"values":[1,1]}}""";

    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    static readonly (string, string) SoonGivenUp = ("Pipeline__Analysis__UnreadAfter", "00:00:01");

    static (string, string)[] Settings(RabbitQueues queues, string roles) =>
        [.. queues.Settings, ("Pipeline__Processors__Roles", roles), ("Pipeline__Analysis__Python", "off")];

    [Fact]
    public async Task Sent_again_it_runs_once_although_its_old_record_is_read_too()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var keeping = await pipeline.StartProcessorsAsync([.. Settings(queues, "results-postgres"), SoonGivenUp]);
        var ingest = await StartIngestAsync(pipeline);
        await PostAsync(ingest);
        await RowAsync(pipeline, "8|0|not_read");
        await keeping.StopAsync(Within);
        await PostAsync(ingest);
        await RowAsync(pipeline, "1|0");
        await pipeline.StartProcessorsAsync(Settings(queues, "analysis,results-postgres,failures"));
        await RowAsync(pipeline, "7|1|2");
        Assert.Equal(
            ["{1,2,4,7}"],
            await pipeline.Database.RowsAsync("SELECT states::text FROM control.tasks", r => r.GetString(0))
        );
        Assert.Equal(
            (2, 1),
            ((await pipeline.Requests.EndsAsync()).Values.Sum(), (await pipeline.Results.EndsAsync()).Values.Sum())
        );
        Assert.Equal(0, await DeadLettersAsync(pipeline));
    }

    [Fact]
    public async Task Read_after_it_was_given_up_its_record_is_a_dead_letter_that_ends_no_later_submission()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var keeping = await pipeline.StartProcessorsAsync([.. Settings(queues, "results-postgres"), SoonGivenUp]);
        var ingest = await StartIngestAsync(pipeline);
        await PostAsync(ingest);
        await RowAsync(pipeline, "8|0|not_read");
        await keeping.StopAsync(Within);
        // Its dead letter waits in RabbitMQ until the request has come again and is not read yet.
        var reading = await pipeline.StartProcessorsAsync(Settings(queues, "analysis"));
        await Until.TrueAsync("its record is read", Within, async () =>
            (await reading.PartitionsAsync("analysis")).Any(p => p.NextOffset == 1)
        );
        await Until.DoneAsync("its dead letter waits", () => queues.CountAsync(queues.DeadLetters), n => n == 1);
        await reading.StopAsync(Within);
        await PostAsync(ingest);
        await pipeline.StartProcessorsAsync(Settings(queues, "failures,results-postgres"));
        await Until.DoneAsync("the dead letter is stored", () => DeadLettersAsync(pipeline), n => n == 1);
        await queues.EmptyAsync();
        await pipeline.StartProcessorsAsync(Settings(queues, "analysis"));
        await RowAsync(pipeline, "7|1|2");
        Assert.Equal(1, (await pipeline.Results.EndsAsync()).Values.Sum());
        Assert.Equal(
            ["analysis:not_read"],
            await pipeline.Database.RowsAsync("SELECT fingerprint FROM pipeline.dead_letters", r => r.GetString(0))
        );
    }

    [Fact]
    public async Task Published_twice_it_runs_once_although_its_answer_is_not_stored_yet()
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
            await RowAsync(pipeline, "4|1");
        }
        Assert.Equal(1, (await pipeline.Results.EndsAsync()).Values.Sum());
        await pipeline.StartProcessorsAsync(Settings(queues, "results-postgres"));
        await RowAsync(pipeline, "7|1|2");
    }

    static async Task<HostProcess> StartIngestAsync(PipelineUnderTest pipeline)
    {
        await Until.TrueAsync("the schema is there", Within, pipeline.Database.HasSchemaAsync);
        return await pipeline.StartIngestAsync();
    }

    static async Task PostAsync(HostProcess ingest)
    {
        using var content = new StringContent(Body, Encoding.UTF8, "application/json");
        using var answer = await PipelineUnderTest.Http.PostAsync(
            new Uri(ingest.Url, "api/v1/compute"),
            content,
            TestContext.Current.CancellationToken
        );
        Assert.Equal(HttpStatusCode.Accepted, answer.StatusCode);
        Assert.Contains(
            "\"status\":\"submitted\"",
            await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
    }

    static Task RowAsync(PipelineUnderTest pipeline, string row) =>
        Until.DoneAsync(
            $"its row is {row}",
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
