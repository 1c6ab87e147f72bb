using Confluent.Kafka;
using Microsoft.Extensions.Options;
using Pipeline.Contracts;
using Pipeline.Hosting;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Ingest.Events;

/// <summary>Produces single records, with the events' producer: one connection to the brokers, acks=all.</summary>
sealed class RecordProducer(EventProducer events, IOptions<KafkaOptions> kafka, TimeProvider clock)
{
    /// <summary>
    /// Returns after the broker's word. The record is on its way when the task is returned, so that records which are
    /// produced one after the other stay in this order.
    /// </summary>
    public async Task<Delivery> ProduceAsync(string topic, Partition partition, Message<byte[], byte[]> message)
    {
        if (Traces.Parent() is { } trace)
            message.Headers.Add(Topics.TraceHeaderName, trace);
        while (true)
        {
            using var owner = events.Rent();
            var delivery = await ProduceOnceAsync(owner.Client, new TopicPartition(topic, partition), message);
            if (!ProducerBatchSize.IsExceeded(delivery.Error))
                return delivery;
            if (ProducerBatchSize.WasAlone(ProducerBatchSize.SizeOf(message), owner.BatchBytes))
                return delivery with { IsTooLarge = true };
            if (!events.BatchSize.TryShrink(owner.BatchBytes))
                return delivery;
        }
    }

    async Task<Delivery> ProduceOnceAsync(IClient client, TopicPartition target, Message<byte[], byte[]> message)
    {
        var done = new TaskCompletionSource<Delivery>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            using var producer = new DependentProducerBuilder<byte[], byte[]>(client.Handle).Build();
            producer.Produce(target, message, report =>
                done.TrySetResult(
                    new Delivery(
                        Acknowledgement.ErrorOf(report) is { IsError: true } error ? error : null,
                        report.Partition.Value,
                        report.Offset.Value
                    )
                )
            );
            // A report comes in any case; but a producer that is being replaced may owe one.
            return await done.Task.WaitAsync(kafka.Value.DeliveryTimeout * 2, clock);
        }
        catch (KafkaException e)
        {
            return new Delivery(e.Error);
        }
        catch (Exception e) when (e is ObjectDisposedException or TimeoutException)
        {
            return new Delivery(new Error(ErrorCode.Local_TimedOut, e.Message));
        }
    }
}

/// <param name="Error">Why the record is not known to be in the topic; null where it is.</param>
/// <param name="Offset">Less than 0 where it is not known to be in the log.</param>
readonly record struct Delivery(Error? Error, int Partition = -1, long Offset = -1, bool IsTooLarge = false);
