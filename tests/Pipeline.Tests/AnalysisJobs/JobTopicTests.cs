using System.Net;
using System.Text;
using Pipeline.Helpers.Samples;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.AnalysisJobs.JobCalls;

namespace Pipeline.Pipeline.Tests.AnalysisJobs;

/// <summary>
/// Jobs that are submitted through the topic. Each gets one result, and an invalid job doesn't block the others.
/// </summary>
[Slow]
public sealed class JobTopicTests
{
    [Fact]
    public async Task A_request_in_an_envelope_is_the_same_job_as_the_plain_one()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        await pipeline.Requests.PublishAsync([
            new TopicRecord(null, Wrapped.Framed(Sum("a", 1))),
            Record("a", Sum("a", 1)),
            Record("b", Wrapped.Connect(Sum("b", 2))),
            Record("c", Wrapped.CloudEvent(Sum("c", 3))),
            new TopicRecord("d"u8.ToArray(), [.. Wrapped.Frame, .. Wrapped.Avro]),
        ]);
        await pipeline.StartProcessorsAsync(Settings(queues));
        await EndedAsync(pipeline, 4);
        Assert.Equal(["a|7|1|2", "b|7|1|3", "c|7|1|4", "d|8|0|malformed_request"], await RowsAsync(pipeline));
        var messages = await Until.DoneAsync(
            "the dead letter is stored",
            () => pipeline.Database.RowsAsync("SELECT message FROM pipeline.dead_letters", r => r.GetString(0)),
            found => found.Count > 0
        );
        Assert.Contains("Avro", Assert.Single(messages), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_job_from_the_topic_gets_one_final_state_and_failed_jobs_are_also_dead_lettered()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(2);
        await pipeline.Requests.PublishAsync([
            Record("a", Sum("a", 1)),
            Record("b", """{"algorithm":"sum","input":{"values":[2]}}"""),
            Record("a", Sum("a", 1)),
            Record("a", Sum("a", 7)),
            Record("c", """{"request_id":"c","algorithm":"summ","input":{"values":[2]}}"""),
            Record("d", "not json"),
            Record("e", """{"request_id":"e","algorithm":"mean","input":{"values":[]}}"""),
            new TopicRecord(null, "nothing"u8.ToArray(), 0),
            new TopicRecord("f"u8.ToArray(), null, 0),
        ]);
        await pipeline.StartProcessorsAsync(Settings(queues));
        await EndedAsync(pipeline, 7);
        var rows = await RowsAsync(pipeline);
        Assert.Equal(
            [
                "a|7|1|2",
                "b|7|1|2",
                "c|8|1|unknown_algorithm",
                "d|8|0|malformed_request",
                "e|8|1|too_few_values",
                "f|8|0|malformed_request",
            ],
            rows.Where(r => r.Length < 40)
        );
        Assert.EndsWith("|8|0|malformed_request", Assert.Single(rows, r => r.Length >= 40), StringComparison.Ordinal);
        // Each dead letter has the record's bytes and the cause. The conflicting request for id "a" has only a dead
        // letter, and no job row.
        await Until.DoneAsync(
            "the dead letters are stored",
            () =>
                pipeline.Database.ValueAsync<long>(
                    "SELECT count(*) FROM pipeline.dead_letters WHERE consumer = 'analysis'"
                ),
            n => n == 6
        );
        Assert.Equal(
            [
                $"conflicting_duplicate|conflicting_duplicate|receiving|a|{Sum("a", 7)}",
                "engine:malformed_request|analysis_refused|receiving|d|not json",
                "engine:malformed_request|analysis_refused|receiving|f",
                "engine:malformed_request|analysis_refused|receiving|nothing",
                "engine:too_few_values|analysis_refused|processing|e|{\"request_id\":\"e\",\"algorithm\":\"mean\",\"input\":{\"values\":[]}}",
                "engine:unknown_algorithm|analysis_refused|processing|c|{\"request_id\":\"c\",\"algorithm\":\"summ\",\"input\":{\"values\":[2]}}",
            ],
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', fingerprint, reason, stage, encode(key, 'escape'), encode(value, 'escape')) FROM pipeline.dead_letters WHERE consumer = 'analysis' ORDER BY fingerprint, encode(key, 'escape')",
                r => r.GetString(0)
            )
        );
        await queues.WaitUntilEmptyAsync();
    }

    [Fact]
    public async Task Unusual_records_neither_stop_a_consumer_nor_block_other_jobs()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var (_, api) = await StartAsync(pipeline, Settings(queues, ("Pipeline__Analysis__LongFrom", "00:00:01")));
        await PublishStrangeResultsAsync(pipeline);
        // Another producer reuses the id of a job that Ingest accepted, both before and after Ingest's record. Then
        // come an id with non-BMP characters and an out-of-range time.
        var emoji = string.Concat(Enumerable.Repeat("😀", 100));
        await pipeline.Database.RowsAsync(
            "INSERT INTO control.tasks (tenant, request_id, digest, algorithm, priority, state, states, entered, submitted_at) VALUES ('default', 'mine', sha256($1), 'sum', 2, 1, '{1}', ARRAY[now()], now()) RETURNING 1",
            r => r.GetInt32(0),
            Encoding.UTF8.GetBytes(Sum("mine", 1))
        );
        await pipeline.Requests.PublishAsync([
            Record("mine", Sum("mine", 7)),
            Record("mine", Sum("mine", 1)),
            Record("mine", Sum("mine", 8)),
            Record("mine", Sum("mine", 7)),
            Record(emoji, Sum(emoji, 1)),
            Record(
                "early",
                """{"request_id":"early","algorithm":"sum","input":{"events":{"metric":"items","project_id":"p","from":"0001-01-01T00:00:00+01:00"}}}"""
            ),
            Record("last", Sum("last", 1)),
        ]);
        await EndedAsync(pipeline, 4);
        Assert.Equal(
            ["early|8|0|invalid_request", "last|7|1|2", "mine|7|1|2", $"{emoji}|7|1|2"],
            await RowsAsync(pipeline)
        );
        await Until.DoneAsync(
            "the dead letters are stored",
            () => pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"),
            n => n == 6
        );
        Assert.Equal(
            ["analysis|analysis_refused|1", "analysis|conflicting_duplicate|3", "results-postgres|malformed_json|2"],
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', consumer, reason, count(*)) FROM pipeline.dead_letters GROUP BY consumer, reason ORDER BY 1",
                r => r.GetString(0)
            )
        );
        await AssertStrangeIdsAsync(api);
        await queues.WaitUntilEmptyAsync();
    }

    /// <summary>
    /// Publishes results that Pipeline didn't write: invalid JSON, a tenant and an id that PostgreSQL can't store, and
    /// an unknown job.
    /// </summary>
    static Task PublishStrangeResultsAsync(PipelineUnderTest pipeline) =>
        pipeline.Results.PublishAsync([
            Record("x", "no result"),
            new TopicRecord(null, null),
            new TopicRecord(
                "t"u8.ToArray(),
                """{"request_id":"t","status":"completed","result":{}}"""u8.ToArray(),
                Headers: new Confluent.Kafka.Headers { { "tenant", [0, 0xFF] } }
            ),
            Record("z", """{"request_id":"z\u0000","status":"completed","result":{},"metadata":{"engine":"\u0000"}}"""),
            Record("none", """{"request_id":"none","status":"completed","result":{}}"""),
        ]);

    /// <summary>Checks ids that must be escaped in a URL path, and ids that aren't allowed.</summary>
    static async Task AssertStrangeIdsAsync(Uri api)
    {
        foreach (var id in (string[])["a/b", "50%20off", "a b", "ü?x=1"])
        {
            await SendAsync(HttpMethod.Post, new Uri(api, "api/v1/compute"), Sum(id, 1));
            Assert.Equal(
                (id, "completed"),
                (await SendAsync(HttpMethod.Get, new Uri(api, $"api/v1/task/{Uri.EscapeDataString(id)}?wait=30"))).Body
                    is var task
                    ? (task.GetProperty("task_id").GetString(), task.GetProperty("status").GetString())
                    : default
            );
        }
        Assert.Equal(
            (HttpStatusCode.BadRequest, "invalid_request"),
            Code(await SendAsync(HttpMethod.Post, new Uri(api, "api/v1/compute"), Sum("..", 1)))
        );
        Assert.Equal(
            (HttpStatusCode.BadRequest, "invalid_request"),
            Code(await SendAsync(HttpMethod.Post, new Uri(api, "api/v1/compute"), Sum("schedule/forecast", 1)))
        );
    }
}
