using Confluent.Kafka;
using Microsoft.Extensions.Options;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Ingest.Backlog;

namespace Pipeline.Ingest.Events;

/// <summary>
/// Produces a batch's valid events to Kafka. If the producer has a fatal error, it is replaced, and its undelivered
/// events get the verdict <c>retry</c>.
/// </summary>
sealed class EventProducer : IDisposable
{
    static readonly Action<DeliveryReport<OutgoingEvent, OutgoingEvent>> OnDelivery = report =>
        report.Message.Key.Delivery.HandleReport(
            report.Message.Key.Index,
            Acknowledgement.ErrorOf(report),
            report.Partition.Value,
            report.Offset.Value
        );

    /// <summary>The extra time to wait for delivery reports after the delivery timeout.</summary>
    static readonly TimeSpan ReportGracePeriod = TimeSpan.FromSeconds(5);

    readonly KafkaOptions _options;
    readonly Health.KafkaState _state;
    readonly TopicBacklog _backlog;
    readonly AcceptedOffsets _acceptedOffsets;
    readonly ILogger<EventProducer> _log;
    readonly LastingProducer<OutgoingEvent, OutgoingEvent> _producer;

    public EventProducer(
        IOptions<KafkaOptions> kafka,
        IOptions<IngestOptions> ingest,
        Health.KafkaState state,
        TopicBacklog backlog,
        AcceptedOffsets acceptedOffsets,
        ClientWatchdog watchdog,
        ILogger<EventProducer> log
    )
    {
        _options = kafka.Value;
        _state = state;
        _backlog = backlog;
        _acceptedOffsets = acceptedOffsets;
        _log = log;
        var (config, serializer) = (
            _options.CreateProducerConfig(ingest.Value.InFlightBytesMax),
            new OutgoingEventSerializer()
        );
        BatchSize = new ProducerBatchSize(config, TimeProvider.System);
        _producer = new(
            () =>
                new ProducerBuilder<OutgoingEvent, OutgoingEvent>(ProducerProgress.WithStatistics(BatchSize.Config))
                    .SetKeySerializer(serializer)
                    .SetValueSerializer(serializer),
            _options.DeliveryTimeout + ReportGracePeriod,
            OnError
        );
        _producer.WithWatchdog(watchdog, "producer");
        // Create the client immediately, so that an invalid Kafka setting fails at startup.
        _ = _producer.Client;
    }

    public ProducerBatchSize BatchSize { get; }

    /// <summary>
    /// Returns the current Kafka client, and keeps it alive until the result is disposed. Dependent producers of other
    /// record types can share its handle.
    /// </summary>
    public RentedProducer<OutgoingEvent, OutgoingEvent> RentClient() =>
        BatchSize.Rent(_producer, _backlog.Retention?.MaxBatchBytes);

    /// <summary>Requests a topic's metadata over the producer's connections, and blocks until it arrives.</summary>
    public Metadata GetMetadata(string topic, TimeSpan timeout) =>
        _producer.Use(client =>
        {
            using var admin = new DependentAdminClientBuilder(client.Handle).Build();
            return admin.GetMetadata(topic, timeout);
        });

    /// <summary>
    /// Produces every pending event and waits for all delivery reports. Broker errors are recorded in the events'
    /// verdicts instead of being thrown.
    /// </summary>
    public async Task<BatchDelivery> ProduceAsync(EventBatch batch, BatchHeaders headers)
    {
        // Wait only a quarter of the timeout, so that the request fits into the shutdown budget even if Kafka is down.
        var isBacklogProbed = await _backlog.WaitForFirstProbeAsync(_options.DeliveryTimeout / 4);
        var reservations = _backlog.Capacity is { } capacity
            ? new BatchReservations(capacity, batch, headers, _options.DeliveryTimeout)
            : null;
        var delivery = new BatchDelivery(batch, headers, reservations, _acceptedOffsets.Current);
        using var producer = RentClient();
        for (var i = 0; i < batch.Count; i++)
        {
            if (batch[i].Fault.Exists || batch[i].Verdict != Verdict.Pending)
                continue;
            // Produce nothing before the first backlog probe, because the topic may be full.
            if (!isBacklogProbed)
                batch[i].Verdict = Verdict.Retry;
            else if (reservations is null || await reservations.TryReserveAsync(i))
                Produce(producer.Client, delivery, i);
        }
        delivery.CompleteProducing();
        await delivery.Completion;
        return delivery.LastError is not null && HandleSizeErrors(batch, producer.BatchBytes)
            ? await ProduceAsync(batch, headers)
            : delivery;
    }

    /// <summary>Rejects events that are too large for the topic, and resets other failed events to pending.</summary>
    /// <returns>Whether to produce again. Each round either rejects an event or uses smaller batches.</returns>
    bool HandleSizeErrors(EventBatch batch, int batchBytes)
    {
        var (failed, canResend) = (
            Enumerable.Range(0, batch.Count).Where(i => batch[i].Verdict == Verdict.Retry).ToList(),
            false
        );
        foreach (var i in failed.Where(i => batch[i].ExceededTopicLimit))
            if (ProducerBatchSize.WasSentAlone(batch.GetRecordValue(i).Length, batchBytes))
            {
                (batch[i].Verdict, batch[i].Fault) = (Verdict.Rejected, new EventFault(FaultReason.TooLarge));
                batch.TopicLimitDescription = ProducerBatchSize.DescribeLimit(
                    _options.EventsTopic,
                    _backlog.Retention?.MaxBatchBytes
                );
                canResend = true;
            }
            else
                canResend |= BatchSize.TryShrink(batchBytes);
        if (!canResend)
            return false;
        foreach (var i in failed.Where(i => batch[i].Verdict == Verdict.Retry))
            (batch[i].Verdict, batch[i].ExceededTopicLimit) = (Verdict.Pending, false);
        return true;
    }

    void Produce(IProducer<OutgoingEvent, OutgoingEvent> producer, BatchDelivery delivery, int index)
    {
        var outgoing = new OutgoingEvent(delivery, index);
        delivery.ExpectReport();
        try
        {
            producer.Produce(
                _options.EventsTopic,
                new Message<OutgoingEvent, OutgoingEvent>
                {
                    Key = outgoing,
                    Value = outgoing,
                    Headers = delivery.GetHeaders(index),
                },
                OnDelivery
            );
        }
        catch (ProduceException<OutgoingEvent, OutgoingEvent> e)
        {
            // The client's queue is full or the producer has failed. Nothing was queued, so no delivery report follows.
            delivery.HandleReport(index, e.Error);
        }
    }

    void OnError(Error error)
    {
        _state.RecordError(error);
        if (error.IsFatal)
            _log.ProducerReplaced(error.Reason);
        else
            _log.ClientError(error.Code.ToString(), error.Reason);
    }

    /// <summary>Waits for all outstanding delivery reports, or until the token is cancelled.</summary>
    public void Flush(CancellationToken cancellationToken)
    {
        try
        {
            _producer.Flush(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // This is safe, because the remaining events were never reported as accepted.
        }
    }

    public void Dispose() => _producer.Dispose();
}
