using Confluent.Kafka;
using Pipeline.Cli.Demo.Simulation;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>
/// Produces simulated events directly to Kafka, with the headers that Ingest would have written on arrival. Past events
/// thus keep their simulated receipt times, so late arrivals and clock skew are detected correctly.
/// </summary>
static class EventsByTopic
{
    static readonly TimeSpan QueueIsFull = TimeSpan.FromMilliseconds(20),
        ReportsWithin = TimeSpan.FromSeconds(10);

    public static async Task Send(
        IEnumerable<SimulatedEvent> events,
        string servers,
        string topic,
        Pace pace,
        Tally tally,
        CancellationToken stop
    )
    {
        using var producer = new ProducerBuilder<byte[], byte[]>(Settings(servers)).Build();
        var handlers = Enum.GetValues<EventType>().Select(type => Handler(type, tally)).ToArray();
        using var room = await TopicPace.OpenAsync(servers, topic);
        var sent = 0L;
        foreach (var e in events)
        {
            await pace.Due(sent, stop);
            var message = new Message<byte[], byte[]>
            {
                Key = SimulatedWork.UserId(e.User),
                Value = e.Bytes.ToArray(),
                Headers = HeadersOf(e),
            };
            var handler = handlers[(int)e.Type];
            if (room.IsBounded)
            {
                var bytes = message.Value.Length + message.Headers.Sum(h => h.GetValueBytes().Length);
                handler = Settling(room, await room.TakeAsync(message.Key, bytes, stop), handler);
            }
            while (!TryProduce(producer, topic, message, handler))
                await Task.Delay(QueueIsFull, TimeProvider.System, stop);
            sent++;
        }
        producer.Flush(stop);
        // Flush can return after the last delivery report is dequeued but before its handler has run.
        for (
            var waited = TimeSpan.Zero;
            tally.Accepted + tally.Refused < sent && waited < ReportsWithin;
            waited += QueueIsFull
        )
            await Task.Delay(QueueIsFull, TimeProvider.System, stop);
    }

    static Headers HeadersOf(in SimulatedEvent e)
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

    static Action<DeliveryReport<byte[], byte[]>> Handler(EventType type, Tally tally) =>
        report =>
        {
            if (Acknowledgement.ErrorOf(report) is { IsError: true } error)
                tally.Refuse(type, error.Reason);
            else
                tally.Accept(type);
        };

    static Action<DeliveryReport<byte[], byte[]>> Settling(
        TopicPace room,
        Ingest.Backlog.RoomTicket ticket,
        Action<DeliveryReport<byte[], byte[]>> next
    ) =>
        report =>
        {
            room.Settle(ticket, report);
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

    static ProducerConfig Settings(string servers) =>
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
