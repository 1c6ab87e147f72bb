using Pipeline.Hosting.Telemetry;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using RabbitMQ.Client;

namespace Pipeline.Processors.DeadLetters;

/// <summary>
/// A callback that runs after one of the consumer's dead letters has been received and stored. It is retried until it
/// succeeds, and only then is the message acknowledged.
/// </summary>
sealed record DeadLetterHook(string Consumer, Func<FailedRecord, CancellationToken, Task> RunAsync);

/// <summary>
/// Consumes the dead-letter queue and stores its messages in <c>control.dead_letters</c>. Messages from the outbox are
/// already stored, so they are only acknowledged. While PostgreSQL is unavailable, the receiver holds its prefetched
/// messages and receives no more.
/// </summary>
sealed class DeadLetterReceiver(
    DeadLetterStore store,
    RabbitMqReceiver receiver,
    FailureWorkerSupervisor supervisor,
    IEnumerable<DeadLetterHook> hooks,
    ILogger<DeadLetterReceiver> log
) : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        receiver.RunAsync(
            new QueueSubscription(receiver.Names.DeadLetters, ExchangeType.Topic, RepublishesRedeliveries: true),
            (message, _) => StoreAsync(message),
            stoppingToken
        );

    async Task StoreAsync(Delivery message)
    {
        if (message.Properties.Headers?.ContainsKey(DeadLetterOutbox.AlreadyStoredHeader) == true)
        {
            store.CountAlreadyStored();
            return;
        }
        var record = DeadLetterMessageReader.Read(
            message.Queue,
            message.Properties,
            message.Body,
            supervisor.Clock.GetUtcNow()
        );
        if (record.Cause.Reason == FaultReason.UnreadableMessage)
            log.UnreadableMessage(message.Queue, record.Source.TopicId);
        using var trace = MessageTraces.Process(
            new MessageSource(message.Queue),
            record.TraceParent is { } parent ? [parent] : []
        );
        record = record.WithCurrentSpan();
        // Store before acknowledging. After a crash in between, the redelivered message is recognized as a duplicate.
        await supervisor.RetryUntilSuccessAsync(
            message.Queue,
            cancellationToken => StoreAsync(record, message, cancellationToken),
            message.Stopping
        );
        foreach (var hook in hooks.Where(h => h.Consumer == record.Source.Consumer))
            await supervisor.RetryUntilSuccessAsync(
                message.Queue,
                cancellationToken => hook.RunAsync(record, cancellationToken),
                message.Stopping
            );
    }

    async Task<bool> StoreAsync(FailedRecord record, Delivery message, CancellationToken cancellationToken)
    {
        try
        {
            return await store.WriteReceivedAsync(record.Source, record.ToDeadLetter(), cancellationToken);
        }
        catch (Exception e) when (PostgresFaults.Classify(e) == StoreFault.Rejected)
        {
            // PostgreSQL rejects a value in this well-formed message. Store it as unreadable to keep its bytes.
            var unreadable = DeadLetterMessageReader.CreateUnreadable(
                message.Queue,
                message.Properties,
                message.Body,
                supervisor.Clock.GetUtcNow()
            );
            return await store.WriteReceivedAsync(unreadable.Source, unreadable.ToDeadLetter(), cancellationToken);
        }
    }
}
