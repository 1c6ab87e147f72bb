using Confluent.Kafka;
using Pipeline.Contracts;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Events;
using Pipeline.Operations.DeadLetters.Redrive;

namespace Pipeline.Ingest.Kafka;

/// <summary>Produces redriven records under the same backlog limit as new events.</summary>
sealed class KafkaRedriveProducer(RecordProducer producer, TopicBacklog backlog, KafkaOptions options)
    : IRedriveProducer
{
    public string Topic => options.EventsTopic;

    public async Task<IReadOnlyList<RedriveDelivery>?> ProduceAsync(IEnumerable<RedriveRecord> records)
    {
        if (!await backlog.IsKnownAsync(options.DeliveryTimeout))
            return null;
        var (room, deliveries) = (backlog.Room, new List<Task<RedriveDelivery>>());
        foreach (var record in records)
        {
            var bytes = record.Value.Length + record.Headers.Sum(h => h.Name.Length + (h.Value?.Length ?? 0));
            var ticket = room is null
                ? RoomTicket.None
                : await room.TakeAsync(record.Key, bytes, options.DeliveryTimeout, partition: record.Partition);
            if (room is not null && !ticket.IsTaken)
                break;
            deliveries.Add(ProduceAsync(record, room, ticket));
        }
        return await Task.WhenAll(deliveries);
    }

    async Task<RedriveDelivery> ProduceAsync(RedriveRecord record, TopicRoom? room, RoomTicket ticket)
    {
        var delivery = await producer.ProduceAsync(Topic, record.Partition ?? Partition.Any, ToMessage(record));
        // The topic may have been recreated with fewer partitions.
        if (delivery.Error?.Code is ErrorCode.Local_UnknownPartition)
            delivery = await producer.ProduceAsync(Topic, Partition.Any, ToMessage(record));
        room?.Settle(ticket, delivery.Partition, delivery.Offset);
        return new RedriveDelivery(
            delivery.Error?.Reason,
            delivery.Error is { Code: not (ErrorCode.MsgSizeTooLarge or ErrorCode.RecordListTooLarge) }
        );
    }

    static Message<byte[], byte[]> ToMessage(RedriveRecord record) =>
        new()
        {
            Key = record.Key!,
            Value = record.Value,
            Headers = [.. record.Headers.Select(h => new Header(h.Name, h.Value))],
        };
}
