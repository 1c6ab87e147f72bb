using System.Text;
using Pipeline.Support;
using RabbitMQ.Client;

namespace Pipeline.Pipeline.Tests.DeadLetters;

/// <summary>
/// Tests the retry queues with a processor whose records specify how they fail (tests/FailingProcessor).
/// </summary>
[Slow]
public sealed class FailingProcessorTests
{
    static TopicRecord Record(string value, int partition = 0) =>
        new(
            "key"u8.ToArray(),
            Encoding.UTF8.GetBytes(value),
            partition,
            new Confluent.Kafka.Headers { { "ingest", "some"u8.ToArray() }, { "x", null! } }
        );

    [Fact]
    public async Task Each_record_succeeds_or_is_dead_lettered_according_to_its_scripted_failures()
    {
        await using var queues = RabbitQueues.Create();
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.LaunchFailing(queues).WaitUntilListeningAsync();
        string[] records =
        [
            "{}",
            """{"fail":"transient","times":3}""",
            """{"fail":"transient","times":4}""",
            """{"fail":"transient"}""",
            """{"fail":"throw","times":2}""",
            """{"fail":"throw"}""",
            """{"fail":"invalid"}""",
            "not json",
            """{"fail":"transient","times":1}""",
        ];
        await pipeline.Topic.PublishAsync(records.Select(w => Record(w)));

        await pipeline.WaitForFailingFinishedAsync("all records have finished", n => n == records.Length);
        await queues.WaitUntilEmptyAsync();
        Assert.Equal(
            [(0, 1), (1, 4), (2, 5), (3, 5), (4, 3), (5, 5), (6, 1), (7, 1), (8, 2)],
            await pipeline.Database.RowsAsync(
                "SELECT \"offset\"::int, count(*)::int FROM failing.attempts GROUP BY 1 ORDER BY 1",
                r => (r.GetInt32(0), r.GetInt32(1))
            )
        );
        Assert.Equal(
            [(0, 1), (1, 1), (2, 1), (4, 1), (8, 1)],
            await pipeline.Database.RowsAsync(
                "SELECT \"offset\"::int, executions FROM failing.successes ORDER BY 1",
                r => (r.GetInt32(0), r.GetInt32(1))
            )
        );
        Assert.Equal(
            [
                $$"""3|retries_exhausted|transient|5|attempt 5 fails as told|failing:transient|key|{"fail":"transient"}|ingest,x|some""",
                $$"""5|retries_exhausted|transient|5|attempt 5 throws as told|failing:throw|key|{"fail":"throw"}|ingest,x|some""",
                $$"""6|invalid_value|invalid|1|invalid as told|invalid_value|key|{"fail":"invalid"}|ingest,x|some""",
            ],
            await pipeline.Database.RowsAsync(
                $"""
                SELECT concat_ws('|', "offset", reason, kind, attempts, message, fingerprint, encode(key, 'escape'), encode(value, 'escape'), array_to_string(header_names, ','), encode(header_values[1], 'escape'))
                FROM pipeline.dead_letters WHERE consumer = 'failing' AND topic = '{pipeline.Topic.Name}' AND partition = 0 AND "offset" <> 7 AND published_at IS NOT NULL ORDER BY "offset"
                """,
                r => r.GetString(0)
            )
        );
        Assert.Equal(
            "malformed_json",
            await pipeline.Database.ValueAsync<string>("SELECT reason FROM pipeline.dead_letters WHERE \"offset\" = 7")
        );
    }

    [Theory]
    [Release]
    [InlineData("kill")]
    [InlineData("hang")]
    public async Task A_record_that_crashes_every_process_is_dead_lettered_and_the_others_finish(string fail)
    {
        // Offsets are committed once a second. After an earlier crash, each process would hand the record over again.
        await using var queues = RabbitQueues.Create(firstDelayMs: 4000);
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.Topic.PublishAsync(
            Enumerable
                .Range(0, 40)
                .Select(i =>
                    Record(i == 20 ? $$"""{"fail":"{{fail}}"}""" : """{"fail":"transient","times":1}""", i % 2)
                )
        );
        var crashes = 0;
        HostProcess Launch() =>
            pipeline.LaunchFailing(
                queues,
                ("Pipeline__RabbitMq__DeliveryLimit", "2"),
                ("Pipeline__Processors__ProcessingDeadline", "00:00:05")
            );
        var host = Launch();
        await pipeline.WaitForFailingFinishedAsync(
            "all records have finished",
            n => n == 40,
            async () =>
            {
                if (host.HasExited && ++crashes > 0)
                    host = Launch();
                return await pipeline.CountFailingFinishedAsync();
            }
        );
        CurrentTest.Log($"{crashes} processes crashed");
        Assert.InRange(crashes, 3, 6);
        Assert.Equal(
            ["10|0|killed_processor|fatal|2"],
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', \"offset\", partition, reason, kind, attempts) FROM pipeline.dead_letters WHERE consumer = 'failing'",
                r => r.GetString(0)
            )
        );
        // A process that died before it acknowledged the message leaves a second copy, which may crash another process.
        await queues.WaitUntilEmptyAsync(() => host = host.HasExited ? Launch() : host);
    }

    [Theory]
    [Release]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Every_record_succeeds_when_RabbitMQ_restarts_under_load(bool kill)
    {
        await using var rabbit = await OwnRabbit.StartAsync();
        await using var queues = RabbitQueues.Create(rabbit);
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.LaunchFailing(queues).WaitUntilListeningAsync();
        const int count = 3000;
        var loading = pipeline.Topic.PublishOverAsync(
            [
                .. Enumerable
                    .Range(0, count)
                    .Select(i => Record(i % 5 == 0 ? """{"fail":"transient","times":2}""" : "{}", i % 2)),
            ],
            TimeSpan.FromSeconds(15)
        );
        await pipeline.WaitForFailingFinishedAsync("some retries are done", n => n > 300);
        await (kill ? rabbit.KillAsync() : rabbit.StopAsync());
        await Until.DoneAsync(
            "the partitions wait",
            async () => (await pipeline.Failing.PartitionsAsync("failing")).Select(p => p.State).ToList(),
            states => states.Contains("waiting"),
            pipeline.FailingProgressAsync
        );
        await rabbit.EnsureRunningAsync();
        await loading;
        await pipeline.WaitForFailingFinishedAsync("all records have finished", n => n == count);
        await queues.WaitUntilEmptyAsync();
        Assert.Equal(count, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM failing.successes"));
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"));
        CurrentTest.Log(
            $"executed more than once: {await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM failing.successes WHERE executions > 1")}"
        );
    }

    [Fact]
    [Release]
    public async Task A_queue_of_the_wrong_type_prevents_startup_and_is_not_modified()
    {
        await using var queues = RabbitQueues.Create();
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await queues.WithChannelAsync(c =>
            c.QueueDeclareAsync(queues.DeadLetters, durable: true, exclusive: false, autoDelete: false)
        );
        var host = pipeline.LaunchFailing(queues);
        Assert.Equal(1, await host.WaitForCompletionAsync());
        Assert.Contains($"queue {queues.DeadLetters} already exists", host.Output, StringComparison.Ordinal);
        Assert.Contains("x-queue-type=quorum", host.Output, StringComparison.Ordinal);
        await queues.WithChannelAsync(c =>
            c.QueueDeclareAsync(queues.DeadLetters, durable: true, exclusive: false, autoDelete: false)
        );
    }
}
