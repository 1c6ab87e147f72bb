using Confluent.Kafka;
using Microsoft.Extensions.Options;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Ingest.Events;

/// <summary>Produces single records with <c>acks=all</c> through the <see cref="EventProducer"/>'s client.</summary>
sealed class RecordProducer(EventProducer eventProducer, IOptions<KafkaOptions> kafka, TimeProvider clock)
{
    /// <summary>
    /// Produces a record and waits for its delivery report. The record is queued before the task is returned, so
    /// consecutive calls keep their order.
    /// </summary>
    public async Task<ProduceResult> ProduceAsync(string topic, Partition partition, Message<byte[], byte[]> message)
    {
        if (Traces.Parent() is { } trace)
            message.Headers.Add(Topics.TraceHeaderName, trace);
        while (true)
        {
            using var rented = eventProducer.RentClient();
            var delivery = await ProduceOnceAsync(rented.Client, new TopicPartition(topic, partition), message);
            if (!ProducerBatchSize.IsSizeError(delivery.Error))
                return delivery;
            if (ProducerBatchSize.WasSentAlone(ProducerBatchSize.SizeOf(message), rented.BatchBytes))
                return delivery with { IsTooLarge = true };
            if (!eventProducer.BatchSize.TryShrink(rented.BatchBytes))
                return delivery;
        }
    }

    async Task<ProduceResult> ProduceOnceAsync(IClient client, TopicPartition target, Message<byte[], byte[]> message)
    {
        var completion = new TaskCompletionSource<ProduceResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            using var producer = new DependentProducerBuilder<byte[], byte[]>(client.Handle).Build();
            producer.Produce(target, message, report =>
                completion.TrySetResult(
                    new ProduceResult(
                        Acknowledgement.ErrorOf(report) is { IsError: true } error ? error : null,
                        report.Partition.Value,
                        report.Offset.Value
                    )
                )
            );
            // The timeout is a safeguard, because a producer that is being replaced may never send the report.
            return await completion.Task.WaitAsync(kafka.Value.DeliveryTimeout * 2, clock);
        }
        catch (KafkaException e)
        {
            return new ProduceResult(e.Error);
        }
        catch (Exception e) when (e is ObjectDisposedException or TimeoutException)
        {
            return new ProduceResult(new Error(ErrorCode.Local_TimedOut, e.Message));
        }
    }
}

/// <param name="Error">Null if the broker acknowledged the record.</param>
/// <param name="Offset">Negative if the delivery is not confirmed.</param>
readonly record struct ProduceResult(Error? Error, int Partition = -1, long Offset = -1, bool IsTooLarge = false);
