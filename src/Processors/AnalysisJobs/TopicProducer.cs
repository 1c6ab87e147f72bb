using System.Collections.Concurrent;
using Confluent.Kafka;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Hosting.Resilience;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>
/// Produces jobs, results and mapped events with acks=all. After a fatal error, waiting callers fail and must retry.
/// </summary>
sealed class TopicProducer : IDisposable
{
    static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(10);

    readonly Breaker _breaker;
    readonly ProducerBatchSize _batchSize;
    readonly LastingProducer<byte[], byte[]> _producer;

    public TopicProducer(
        KafkaOptions kafka,
        [FromKeyedServices(Dependencies.Kafka)] Breaker breaker,
        ILogger<TopicProducer> log,
        ClientWatchdog? watchdog = null
    )
    {
        _breaker = breaker;
        _batchSize = new ProducerBatchSize(CreateConfig(kafka), TimeProvider.System);
        _producer = new(
            () => new ProducerBuilder<byte[], byte[]>(ProducerProgress.WithStatistics(_batchSize.Config)),
            DeliveryTimeout,
            error =>
            {
                if (error.IsFatal)
                    log.TopicProducerReplaced(error.Reason);
            }
        );
        _producer.WithWatchdog(watchdog, "producer");
    }

    /// <summary>The current client, or null after a fatal error.</summary>
    internal IProducer<byte[], byte[]>? CurrentClient => _producer.InUse;

    /// <summary>Returns when the broker has acknowledged every message.</summary>
    /// <exception cref="KafkaException">At least one message may not be in the topic.</exception>
    public async Task ProduceAsync(
        string topic,
        IReadOnlyCollection<Message<byte[], byte[]>> messages,
        CancellationToken cancellationToken
    )
    {
        if ((await TryProduceAsync(topic, messages, cancellationToken)).Count > 0)
            throw new KafkaException(ErrorCode.MsgSizeTooLarge);
    }

    /// <returns>The messages that are too large for the topic. The broker has acknowledged all others.</returns>
    /// <exception cref="KafkaException">At least one other message may not be in the topic.</exception>
    public async Task<List<Message<byte[], byte[]>>> TryProduceAsync(
        string topic,
        IReadOnlyCollection<Message<byte[], byte[]>> messages,
        CancellationToken cancellationToken
    )
    {
        List<Message<byte[], byte[]>> tooLarge = [];
        while (messages.Count > 0)
        {
            using var rental = Rent();
            var (client, batchBytes) = (rental.Client, rental.BatchBytes);
            var rejected = await _breaker.RunAsync(
                token => ProduceOnceAsync(client, topic, messages, token),
                cancellationToken
            );
            tooLarge.AddRange(
                rejected.Where(m => ProducerBatchSize.WasSentAlone(ProducerBatchSize.SizeOf(m), batchBytes))
            );
            messages = [.. rejected.Except(tooLarge)];
            if (messages.Count > 0 && !_batchSize.TryShrink(batchBytes))
                throw new KafkaException(ErrorCode.MsgSizeTooLarge);
        }
        return tooLarge;
    }

    /// <returns>The messages whose batches were rejected for their size.</returns>
    static async Task<IReadOnlyCollection<Message<byte[], byte[]>>> ProduceOnceAsync(
        IProducer<byte[], byte[]> client,
        string topic,
        IReadOnlyCollection<Message<byte[], byte[]>> messages,
        CancellationToken cancellationToken
    )
    {
        var (remaining, rejected) = (messages.Count, new ConcurrentQueue<Message<byte[], byte[]>>());
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        void OnDelivery(Message<byte[], byte[]> message, Error error)
        {
            if (ProducerBatchSize.IsSizeError(error))
                rejected.Enqueue(message);
            else if (error.IsError)
                done.TrySetException(new KafkaException(error));
            if (Interlocked.Decrement(ref remaining) == 0)
                done.TrySetResult();
        }

        foreach (var message in messages)
            try
            {
                client.Produce(topic, message, report => OnDelivery(message, Acknowledgement.ErrorOf(report)));
            }
            catch (KafkaException e) when (ProducerBatchSize.IsSizeError(e.Error))
            {
                OnDelivery(message, e.Error);
            }
        try
        {
            // A delivery report always arrives, except from a producer that is being replaced.
            await done.Task.WaitAsync(DeliveryTimeout * 2, cancellationToken);
            return rejected;
        }
        catch (TimeoutException)
        {
            throw new KafkaException(ErrorCode.Local_MsgTimedOut);
        }
    }

    RentedProducer<byte[], byte[]> Rent()
    {
        try
        {
            return _batchSize.Rent(_producer);
        }
        catch (ObjectDisposedException)
        {
            throw new KafkaException(ErrorCode.Local_Destroy);
        }
    }

    public static ProducerConfig CreateConfig(KafkaOptions kafka) =>
        new ProducerConfig(ClientSettings.Named(kafka.Client))
        {
            BootstrapServers = kafka.BootstrapServers,
            ClientId = "pipeline-analysis",
            EnableIdempotence = true,
            Acks = Acks.All,
            CompressionType = CompressionType.Lz4,
            // Callers already produce in batches, and wait for the acknowledgements.
            LingerMs = 0,
            MessageTimeoutMs = (int)DeliveryTimeout.TotalMilliseconds,
            Partitioner = Confluent.Kafka.Partitioner.Murmur2Random,
            DeliveryReportFields = "none",
        }.WithOverrides(kafka.Client);

    public void Dispose() => _producer.Dispose();
}
