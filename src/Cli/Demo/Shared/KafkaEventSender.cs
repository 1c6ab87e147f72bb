using Confluent.Kafka;
using Pipeline.Cli.Demo.Simulation;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>
/// Produces simulated events directly to Kafka, with the headers that Ingest would have written on arrival. Past events
/// thus keep their simulated receipt times, so late arrivals and clock skew are detected correctly.
/// </summary>
static class KafkaEventSender
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20),
        DeliveryReportTimeout = TimeSpan.FromSeconds(10);

    public static async Task SendAsync(
        IEnumerable<SimulatedEvent> events,
        string servers,
        string topic,
        SendPacer pacer,
        SendCounts counts,
        CancellationToken cancellationToken
    )
    {
        using var producer = new ProducerBuilder<byte[], byte[]>(CreateConfig(servers)).Build();
        var handlers = Enum.GetValues<EventType>().Select(type => CreateHandler(type, counts)).ToArray();
        using var throttle = await TopicThrottle.OpenAsync(servers, topic);
        var sent = 0L;
        foreach (var e in events)
        {
            await pacer.WaitAsync(sent, cancellationToken);
            var message = new Message<byte[], byte[]>
            {
                Key = SimulatedWork.UserId(e.User),
                Value = e.Bytes.ToArray(),
                Headers = CreateHeaders(e),
            };
            var handler = handlers[(int)e.Type];
            if (throttle.IsBounded)
            {
                var bytes = message.Value.Length + message.Headers.Sum(h => h.GetValueBytes().Length);
                handler = WithThrottle(
                    throttle,
                    await throttle.ReserveAsync(message.Key, bytes, cancellationToken),
                    handler
                );
            }
            while (!TryProduce(producer, topic, message, handler))
                await Task.Delay(PollInterval, TimeProvider.System, cancellationToken);
            sent++;
        }
        producer.Flush(cancellationToken);
        // Flush can return after the last delivery report is dequeued but before its handler has run.
        for (
            var waited = TimeSpan.Zero;
            counts.Accepted + counts.Rejected < sent && waited < DeliveryReportTimeout;
            waited += PollInterval
        )
            await Task.Delay(PollInterval, TimeProvider.System, cancellationToken);
    }

    static Headers CreateHeaders(in SimulatedEvent e)
    {
        var ingest = new IngestHeader(
            e.ArrivedAtMs,
            Topics.DefaultTenant,
            BatchId: null,
            Position: 0,
            e.SentAtMs,
            SimulatedWork.Tracker,
            SimulatedWork.TrackerVersion
        );
        var headers = new Headers { { Topics.IngestHeaderName, ingest.Encode() } };
        if (AttemptHeader.Of(e.SentAtMs, e.SentAtMs, e.ArrivedAtMs) is { } attempt)
            headers.Add(Topics.AttemptHeaderName, attempt);
        return headers;
    }

    static Action<DeliveryReport<byte[], byte[]>> CreateHandler(EventType type, SendCounts counts) =>
        report =>
        {
            if (Acknowledgement.ErrorOf(report) is { IsError: true } error)
                counts.Reject(type, error.Reason);
            else
                counts.Accept(type);
        };

    static Action<DeliveryReport<byte[], byte[]>> WithThrottle(
        TopicThrottle throttle,
        Ingest.Backlog.CapacityReservation reservation,
        Action<DeliveryReport<byte[], byte[]>> next
    ) =>
        report =>
        {
            throttle.RecordDelivery(reservation, report);
            next(report);
        };

    static bool TryProduce(
        IProducer<byte[], byte[]> producer,
        string topic,
        Message<byte[], byte[]> message,
        Action<DeliveryReport<byte[], byte[]>> handler
    )
    {
        try
        {
            producer.Produce(topic, message, handler);
            return true;
        }
        catch (ProduceException<byte[], byte[]> e) when (e.Error.Code == ErrorCode.Local_QueueFull)
        {
            return false;
        }
    }

    static ProducerConfig CreateConfig(string servers) =>
        new()
        {
            BootstrapServers = servers,
            Acks = Acks.All,
            EnableIdempotence = true,
            CompressionType = CompressionType.Lz4,
            Partitioner = Partitioner.Murmur2Random,
            LingerMs = 5,
            MessageTimeoutMs = 30_000,
            QueueBufferingMaxKbytes = 64 * 1024,
            DeliveryReportFields = "none",
            LogConnectionClose = false,
        };
}
