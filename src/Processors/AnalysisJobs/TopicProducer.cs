using Confluent.Kafka;
using Pipeline.Hosting;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Kafka.Watchdog;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>
/// Produces to the analysis topics with acks=all. After a fatal producer error, waiting callers fail and must retry.
/// </summary>
sealed class TopicProducer(
    KafkaOptions kafka,
    [FromKeyedServices(Dependencies.Kafka)] Breaker breaker,
    ILogger<TopicProducer> log,
    ClientWatchdog? watchdog = null
) : IDisposable
{
    static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(10);

    readonly LastingProducer<byte[], byte[]> _producer = new LastingProducer<byte[], byte[]>(
        () => new ProducerBuilder<byte[], byte[]>(ProducerProgress.WithStatistics(Config(kafka))),
        DeliveryTimeout,
        error =>
        {
            if (error.IsFatal)
                log.TopicProducerReplaced(error.Reason);
        }
    ).WatchedBy(watchdog, "producer");

    /// <summary>The current client, or null after a fatal error.</summary>
    internal IProducer<byte[], byte[]>? InUse => _producer.InUse;

    /// <summary>Returns when the broker has acknowledged every message.</summary>
    /// <exception cref="KafkaException">At least one message may not be in the topic.</exception>
    public Task ProduceAsync(
        string topic,
        IReadOnlyCollection<Message<byte[], byte[]>> messages,
        CancellationToken stop
    ) =>
        messages.Count == 0
            ? Task.CompletedTask
            : breaker.RunAsync(
                async inner =>
                {
                    var (remaining, done) = (
                        messages.Count,
                        new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
                    );
                    void OnDelivery(DeliveryReport<byte[], byte[]> report)
                    {
                        if (Acknowledgement.ErrorOf(report) is { IsError: true } error)
                            done.TrySetException(new KafkaException(error));
                        else if (Interlocked.Decrement(ref remaining) == 0)
                            done.TrySetResult();
                    }
                    foreach (var message in messages)
                        Produce(topic, message, OnDelivery);
                    try
                    {
                        // A delivery report always arrives, except from a producer that is being replaced.
                        await done.Task.WaitAsync(DeliveryTimeout * 2, inner);
                    }
                    catch (TimeoutException)
                    {
                        throw new KafkaException(ErrorCode.Local_MsgTimedOut);
                    }
                },
                stop
            );

    void Produce(string topic, Message<byte[], byte[]> message, Action<DeliveryReport<byte[], byte[]>> onDelivery)
    {
        try
        {
            using var producer = _producer.Rent();
            producer.Client.Produce(topic, message, onDelivery);
        }
        catch (ObjectDisposedException)
        {
            throw new KafkaException(ErrorCode.Local_Destroy);
        }
    }

    public static ProducerConfig Config(KafkaOptions kafka) =>
        new ProducerConfig(ClientSettings.Named(kafka.Client))
        {
            BootstrapServers = kafka.BootstrapServers,
            ClientId = "pipeline-analysis",
            EnableIdempotence = true,
            Acks = Acks.All,
            CompressionType = CompressionType.Lz4,
            LingerMs = 2,
            MessageTimeoutMs = (int)DeliveryTimeout.TotalMilliseconds,
            Partitioner = Partitioner.Murmur2Random,
            DeliveryReportFields = "none",
        }.TunedBy(kafka.Client);

    public void Dispose() => _producer.Dispose();
}
