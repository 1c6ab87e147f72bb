using Confluent.Kafka;
using Pipeline.Analysis.Replays;
using Pipeline.Contracts.Events;
using Pipeline.Processors.AnalysisJobs.Adapters;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.AnalysisJobs;

public sealed class KafkaJobRangeReaderTests
{
    static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_reader_waits_for_an_open_transaction_but_not_for_an_aborted_one_at_the_end()
    {
        TestServers.NeedsRealKafka("transactions");
        await using var topic = await TestTopic.CreateAsync($"replayed-{Guid.NewGuid():N}", 1);
        await topic.PublishAsync([new TopicRecord(null, "0"u8.ToArray())]);
        using var committed = Begin(topic, "1");
        await topic.PublishAsync([new TopicRecord(null, "2"u8.ToArray())]);
        using var aborted = Begin(topic, "3");
        using var topics = new KafkaJobRangeReader(
            new KafkaOptions { BootstrapServers = topic.Servers },
            [new JobReplayRange(topic.Name, "id", 0, 0, (await topic.EndOffsetsAsync())[0])]
        );
        Assert.Equal("0", await ReadAsync(topics));

        var next = ReadAsync(topics);
        // The consumer reaches the open transaction, which looks like the end of the partition.
        await Task.WhenAny(next, Task.Delay(TimeSpan.FromMilliseconds(500), Cancellation));
        Assert.False(next.IsCompleted);
        committed.CommitTransaction(Within);
        Assert.Equal("1", await next);
        Assert.Equal("2", await ReadAsync(topics));
        aborted.AbortTransaction(Within);
        Assert.Null(await ReadAsync(topics));
    }

    [Fact]
    public async Task A_job_at_a_reused_offset_does_not_get_the_id_of_the_lost_one()
    {
        await using var topic = await TestTopic.CreateAsync($"replayed-{Guid.NewGuid():N}", 1);
        var job = new TopicRecord(null, """{"algorithm":"sum","input":{"values":[1]}}"""u8.ToArray());
        await topic.PublishAsync([job, job]);
        using var reader = new KafkaJobRangeReader(
            new KafkaOptions { BootstrapServers = topic.Servers, RequestTopics = [new() { Name = topic.Name }] },
            [new JobReplayRange(topic.Name, "id", 0, 0, 2)]
        )
        {
            Histories = { [new(topic.Name, 0)] = new(topic.Name, "id", 0, [new(1, 5, false)]) },
        };

        Assert.Equal(
            $"{EventIdentity.FromLog("id", 0, 0)}",
            (await reader.ReadAsync(Cancellation))!.Job!.Key.RequestId
        );
        Assert.Equal(
            $"{EventIdentity.FromLog("id~1", 0, 1)}",
            (await reader.ReadAsync(Cancellation))!.Job!.Key.RequestId
        );
    }

    static async Task<string?> ReadAsync(KafkaJobRangeReader topics) =>
        await topics.ReadAsync(Cancellation).WaitAsync(Within, Cancellation) is { } record
            ? System.Text.Encoding.UTF8.GetString(record.Value)
            : null;

    /// <summary>A transaction with one record.</summary>
    static IProducer<byte[], byte[]> Begin(TestTopic topic, string value)
    {
        var settings = TestTopic.ProducerSettings();
        settings.TransactionalId = $"{topic.Name}-{value}";
        var producer = new ProducerBuilder<byte[], byte[]>(settings).SetLogHandler((_, _) => { }).Build();
        producer.InitTransactions(Within);
        producer.BeginTransaction();
        producer.Produce(topic.Name, new() { Value = System.Text.Encoding.UTF8.GetBytes(value) });
        producer.Flush(Within);
        return producer;
    }
}
