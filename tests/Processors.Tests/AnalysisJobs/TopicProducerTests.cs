using Confluent.Kafka;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.AnalysisJobs;
using Pipeline.Processors.Tests.Retries.RabbitMq;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.AnalysisJobs;

/// <summary>After a fatal error, an idempotent producer rejects everything permanently.</summary>
public sealed class TopicProducerTests
{
    static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_fatal_error_fails_waiting_calls_at_once_and_a_new_producer_takes_the_retries()
    {
        TestServers.NeedsRealKafka("how many records a topic has");
        await using var topic = await TestTopic.CreateAsync($"results-{Guid.NewGuid():N}", 1);
        await using var relay = new RabbitRelay(new Uri($"tcp://{TestServers.Kafka.Split(',')[0]}"));
        relay.Hold();
        using var producer = new TopicProducer(
            new KafkaOptions { BootstrapServers = $"{new Uri(relay.Uri).Authority}" },
            Breaker.NeverOpen("kafka"),
            NullLogger<TopicProducer>.Instance
        );
        Task ProduceAsync(params string[] values) =>
            producer.ProduceAsync(
                topic.Name,
                [
                    .. values.Select(v => new Message<byte[], byte[]>
                    {
                        Key = "k"u8.ToArray(),
                        Value = System.Text.Encoding.UTF8.GetBytes(v),
                    }),
                ],
                Cancellation
            );

        // 1. Two calls wait for a broker that doesn't respond.
        Task[] waiting = [ProduceAsync("a", "b"), ProduceAsync("c")];
        await Until.TrueAsync("all three records are queued in the client", Within, () =>
            producer.CurrentClient!.Flush(TimeSpan.Zero) == 3
        );
        Assert.DoesNotContain(waiting, w => w.IsCompleted);

        // 2. The client has a fatal error. Both calls fail before the delivery timeout.
        FatalError.Raise(producer.CurrentClient!.Handle);
        foreach (var one in waiting)
            Assert.NotEqual(
                ErrorCode.Local_MsgTimedOut,
                (await Assert.ThrowsAnyAsync<KafkaException>(() => one.WaitAsync(Within))).Error.Code
            );

        // 3. The retries go through a new client.
        await Until.TrueAsync("the failed client is discarded", Within, () => producer.CurrentClient is null);
        relay.Resume();
        await ProduceAsync("a", "b").WaitAsync(Within);
        await ProduceAsync("c").WaitAsync(Within);
        Assert.Equal(3, (await topic.EndOffsetsAsync()).Values.Sum());
    }
}
