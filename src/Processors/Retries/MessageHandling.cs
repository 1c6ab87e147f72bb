using Pipeline.Contracts.Events;
using Pipeline.Hosting;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries.RabbitMq;

namespace Pipeline.Processors.Retries;

/// <summary>
/// Processes the record in a RabbitMQ message. If that fails, the record is published to a retry queue or the
/// dead-letter queue. The caller acknowledges the message afterwards.
/// </summary>
sealed class MessageHandling(RetryQueues retries, FailureWork work, ILogger<MessageHandling> log)
{
    /// <summary>
    /// This is well below RabbitMQ's 30-minute consumer timeout, after which it requeues the message.
    /// </summary>
    static readonly TimeSpan WaitMost = TimeSpan.FromMinutes(5);

    /// <param name="handle">Processes the record. See <see cref="RetriedConsumer.HandleAsync"/>.</param>
    /// <param name="lost">Cancelled when this process no longer owns the message.</param>
    public async Task HandleAsync(
        Delivery message,
        Func<FailedRecord, CancellationToken, Task> handle,
        CancellationToken lost
    )
    {
        if (!FailureMessage.TryRead(message.Properties, message.Body, out var record, out var dead) || dead)
        {
            var deadLetter = DeadMessages.Unreadable(
                message.Queue,
                message.Properties,
                message.Body,
                work.Clock.GetUtcNow()
            );
            log.UnreadableMessage(message.Queue, deadLetter.Log.TopicId);
            await HandOverAsync(stop => retries.FailAsync(deadLetter, stop), message, lost);
            return;
        }
        using var trace = MessageTraces.Process(new MessageSource(message.Queue), record!.Trace is { } p ? [p] : []);
        trace?.SetTag("pipeline.attempt", record.Attempt + 1);
        record = record.GoingOn();
        var attempt = await TryAsync(record, message, handle, lost);
        if (attempt.Waits)
            await HandOverAsync(stop => retries.IsolateAsync(record, stop), message, lost);
        else if (attempt.Cause is { } cause)
        {
            var failed = record.Again(cause, work.Clock.GetUtcNow());
            trace?.Fail(failed.Fingerprint, cause.Message);
            await HandOverAsync(stop => retries.FailAsync(failed, stop), message, lost);
        }
        // After a crash before the acknowledgement, the message is redelivered and processed or forwarded again.
    }

    /// <param name="Waits">True if the record couldn't be attempted, for example during an outage.</param>
    /// <param name="Cause">Null when the record succeeded.</param>
    readonly record struct Attempt(bool Waits, FailureCause? Cause);

    async Task<Attempt> TryAsync(
        FailedRecord record,
        Delivery message,
        Func<FailedRecord, CancellationToken, Task> handle,
        CancellationToken lost
    )
    {
        var started = work.Clock.GetTimestamp();
        while (true)
        {
            try
            {
                await handle(record, lost);
                return default;
            }
            catch (NotTriedException e)
            {
                // A circuit breaker is open or another process owns the record, so this doesn't count as an attempt.
                // Defer the record before a shutdown or a consumer timeout requeues it, which would count as a
                // delivery.
                if (message.Stopping.IsCancellationRequested || work.Clock.GetElapsedTime(started) > WaitMost)
                    return new Attempt(true, null);
                await Task.Delay(e.RetryAfter + Backoff.After(0), work.Clock, message.Stopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (RecordFailedException e)
            {
                return new Attempt(false, e.Cause);
            }
            catch (Exception e) when (!lost.IsCancellationRequested && !message.Stopping.IsCancellationRequested)
            {
                // An unknown exception may be a bug or a transient error, so retry it. If the last attempt fails too,
                // the dead letter records the error.
                return new Attempt(
                    false,
                    new FailureCause(
                        "processing",
                        FailureCause.Transient,
                        FaultReason.ProcessorFailed,
                        e.Message,
                        $"{record.Log.Consumer}:{e.GetType().Name}"
                    )
                );
            }
        }
    }

    /// <summary>
    /// Retries a publish until RabbitMQ confirms it, even during a graceful shutdown, because requeuing the message can
    /// count towards its delivery limit. It gives up if this process loses the message or the shutdown times out.
    /// </summary>
    public async Task HandOverAsync(Func<CancellationToken, Task> call, Delivery message, CancellationToken lost)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(lost, work.Stop.Abandoning);
        await work.PersistAsync(message.Queue, call, either.Token);
    }
}
