using Pipeline.Contracts.Events;
using Pipeline.Hosting;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries.RabbitMq;

namespace Pipeline.Processors.Retries;

/// <summary>
/// What becomes of one message that holds a record: it succeeds, it waits for its next attempt, or it is a dead letter.
/// Whoever calls acknowledges it after that.
/// </summary>
sealed class MessageHandling(RetryQueues retries, FailureWork work, ILogger<MessageHandling> log)
{
    /// <summary>
    /// Well below RabbitMQ's consumer timeout of 30 minutes, after which it would take the message back.
    /// </summary>
    static readonly TimeSpan WaitMost = TimeSpan.FromMinutes(5);

    /// <param name="handle">As <see cref="RetriedConsumer.HandleAsync"/>.</param>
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
        // A crash before the acknowledgement delivers the message again: the record is tried, or handed over, once
        // more.
    }

    /// <param name="Waits">A dependency is away: it was not tried.</param>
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
                // A breaker is open, or another process has the record: no fault of it, and no attempt. Held for long,
                // or given back by a stop, it would be counted as one.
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
                // Unclassified: it may be a bug or a moment; the last attempt decides, and the dead letter says what it
                // was.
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
    /// Until RabbitMQ has it, also while the process stops: giving the message back instead can count towards its
    /// delivery limit. Not once the message is another's.
    /// </summary>
    public async Task HandOverAsync(Func<CancellationToken, Task> call, Delivery message, CancellationToken lost)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(lost, work.Stop.Abandoning);
        await work.PersistAsync(message.Queue, call, either.Token);
    }
}
