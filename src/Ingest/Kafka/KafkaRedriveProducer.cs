using Confluent.Kafka;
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
        if (!await backlog.WaitForFirstProbeAsync(options.DeliveryTimeout))
            return null;
        var (capacity, deliveries) = (backlog.Capacity, new List<Task<RedriveDelivery>>());
        foreach (var record in records)
        {
            var bytes = record.Value.Length + record.Headers.Sum(h => h.Name.Length + (h.Value?.Length ?? 0));
            var reservation = capacity is null
                ? CapacityReservation.None
                : await capacity.ReserveAsync(record.Key, bytes, options.DeliveryTimeout, partition: record.Partition);
            if (capacity is not null && !reservation.IsGranted)
                break;
            deliveries.Add(ProduceAsync(record, capacity, reservation));
        }
        return await Task.WhenAll(deliveries);
    }

    async Task<RedriveDelivery> ProduceAsync(
        RedriveRecord record,
        TopicCapacity? capacity,
        CapacityReservation reservation
    )
    {
        var delivery = await producer.ProduceAsync(Topic, record.Partition ?? Partition.Any, ToMessage(record));
        // The topic may have been recreated with fewer partitions.
        if (delivery.Error?.Code is ErrorCode.Local_UnknownPartition)
            delivery = await producer.ProduceAsync(Topic, Partition.Any, ToMessage(record));
        capacity?.Complete(reservation, delivery.Partition, delivery.Offset);
        return new RedriveDelivery(
            delivery.Error?.Reason,
            delivery.Error is { Code: not (ErrorCode.MsgSizeTooLarge or ErrorCode.RecordListTooLarge) },
            delivery.Partition,
            delivery.Offset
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
