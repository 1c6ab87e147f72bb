using Pipeline.Contracts.Events;
using Pipeline.Hosting;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Sinks.Postgres;
using RabbitMQ.Client;

namespace Pipeline.Processors.DeadLetters;

/// <summary>
/// A callback that runs after one of the consumer's dead letters has been received and stored. It is retried until it
/// succeeds, and only then is the message acknowledged.
/// </summary>
sealed record DeadLetterFollower(string Consumer, Func<FailedRecord, CancellationToken, Task> FollowAsync);

/// <summary>
/// Consumes the dead-letter queue and stores its messages in <c>control.dead_letters</c>. Messages from the outbox are
/// already stored, so they are only acknowledged. While PostgreSQL is unavailable, the receiver holds its prefetched
/// messages and receives no more.
/// </summary>
sealed class DeadLetterReceiver(
    DeadLetterStore store,
    RabbitMqReceiver receiver,
    FailureWork work,
    IEnumerable<DeadLetterFollower> followers,
    ILogger<DeadLetterReceiver> log
) : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        receiver.RunAsync(
            new ReceivedQueue(receiver.Names.DeadLetters, ExchangeType.Topic, IsRenewed: true),
            (message, _) => StoreAsync(message),
            stoppingToken
        );

    async Task StoreAsync(Delivery message)
    {
        if (message.Properties.Headers?.ContainsKey(DeadLetterOutbox.Announced) == true)
        {
            store.NoteKnown();
            return;
        }
        var record = DeadMessages.Read(message.Queue, message.Properties, message.Body, work.Clock.GetUtcNow());
        if (record.Cause.Reason == FaultReason.UnreadableMessage)
            log.UnreadableMessage(message.Queue, record.Log.TopicId);
        using var trace = MessageTraces.Process(new MessageSource(message.Queue), record.Trace is { } p ? [p] : []);
        record = record.GoingOn();
        // Store before acknowledging. After a crash in between, the redelivered message is recognized as a duplicate.
        await work.PersistAsync(message.Queue, stop => StoreAsync(record, message, stop), message.Stopping);
        foreach (var follower in followers.Where(f => f.Consumer == record.Log.Consumer))
            await work.PersistAsync(message.Queue, stop => follower.FollowAsync(record, stop), message.Stopping);
    }

    async Task<bool> StoreAsync(FailedRecord record, Delivery message, CancellationToken stop)
    {
        try
        {
            return await store.WriteReceivedAsync(record.Log, record.ToDeadLetter(), stop);
        }
        catch (Exception e) when (PostgresFaults.Classify(e) == StoreFault.Refused)
        {
            // The message has the right format, but PostgreSQL rejects its values. Store it as unreadable to keep its
            // bytes.
            var stranger = DeadMessages.Unreadable(
                message.Queue,
                message.Properties,
                message.Body,
                work.Clock.GetUtcNow()
            );
            return await store.WriteReceivedAsync(stranger.Log, stranger.ToDeadLetter(), stop);
        }
    }
}
