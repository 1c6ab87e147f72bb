using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Telemetry;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries.RabbitMq;

namespace Pipeline.Processors.Retries;

/// <summary>
/// Processes the record in a RabbitMQ message. If that fails, the record is published to a retry queue or the
/// dead-letter queue. The caller acknowledges the message afterwards.
/// </summary>
sealed class RecordMessageHandler(
    RetryQueues retries,
    FailureWorkerSupervisor supervisor,
    ILogger<RecordMessageHandler> log
)
{
    /// <summary>
    /// How long a record may wait for an attempt. This must stay well below RabbitMQ's 30-minute consumer timeout,
    /// which would requeue the message.
    /// </summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(5);

    /// <param name="handle">Processes the record. See <see cref="ConsumerRetryHandlers.HandleAsync"/>.</param>
    /// <param name="ownershipLost">Cancelled when this process no longer owns the message.</param>
    public async Task HandleAsync(
        Delivery message,
        Func<FailedRecord, CancellationToken, Task> handle,
        CancellationToken ownershipLost
    )
    {
        if (
            !FailureMessage.TryRead(message.Properties, message.Body, out var record, out var isDeadLetter)
            || isDeadLetter
        )
        {
            var deadLetter = DeadLetterMessageReader.CreateUnreadable(
                message.Queue,
                message.Properties,
                message.Body,
                supervisor.Clock.GetUtcNow()
            );
            log.UnreadableMessage(message.Queue, deadLetter.Source.TopicId);
            await ForwardAsync(
                cancellationToken => retries.RetryOrDeadLetterAsync(deadLetter, cancellationToken),
                message,
                ownershipLost
            );
            return;
        }
        using var trace = MessageTraces.Process(
            new MessageSource(message.Queue),
            record!.TraceParent is { } parent ? [parent] : []
        );
        trace?.SetTag("pipeline.attempt", record.Attempt + 1);
        record = record.WithCurrentSpan();
        var attempt = await AttemptAsync(record, message, handle, ownershipLost);
        if (attempt.IsDeferred)
            await ForwardAsync(
                cancellationToken => retries.IsolateAsync(record, cancellationToken),
                message,
                ownershipLost
            );
        else if (attempt.Cause is { } cause)
        {
            var failed = record.WithFailedAttempt(cause, supervisor.Clock.GetUtcNow());
            trace?.Fail(failed.Fingerprint, cause.Message);
            await ForwardAsync(
                cancellationToken => retries.RetryOrDeadLetterAsync(failed, cancellationToken),
                message,
                ownershipLost
            );
        }
        // After a crash before the acknowledgement, the message is redelivered and processed or forwarded again.
    }

    /// <param name="IsDeferred">True if the record couldn't be attempted, for example during an outage.</param>
    /// <param name="Cause">Null if the record succeeded or was deferred.</param>
    readonly record struct AttemptResult(bool IsDeferred, FailureCause? Cause);

    async Task<AttemptResult> AttemptAsync(
        FailedRecord record,
        Delivery message,
        Func<FailedRecord, CancellationToken, Task> handle,
        CancellationToken ownershipLost
    )
    {
        var started = supervisor.Clock.GetTimestamp();
        while (true)
        {
            try
            {
                await handle(record, ownershipLost);
                return default;
            }
            catch (NotTriedException e)
            {
                // A circuit breaker is open or another process owns the record, so this doesn't count as an attempt.
                // Defer the record before a shutdown or consumer timeout requeues it and raises its delivery count.
                if (message.Stopping.IsCancellationRequested || supervisor.Clock.GetElapsedTime(started) > MaxWait)
                    return new AttemptResult(true, null);
                await Task.Delay(e.RetryAfter + Backoff.After(0), supervisor.Clock, message.Stopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (RecordFailedException e)
            {
                return new AttemptResult(false, e.Cause);
            }
            catch (Exception e)
                when (!ownershipLost.IsCancellationRequested && !message.Stopping.IsCancellationRequested)
            {
                // An unknown exception may be a bug or a transient error, so retry it. If the last attempt fails too,
                // the dead letter records the error.
                return new AttemptResult(
                    false,
                    new FailureCause(
                        "processing",
                        FailureCause.Transient,
                        FaultReason.ProcessorFailed,
                        e.Message,
                        $"{record.Source.Consumer}:{e.GetType().Name}"
                    )
                );
            }
        }
    }

    /// <summary>
    /// Retries a publish until RabbitMQ confirms it, even during a graceful shutdown, because a requeue can count
    /// towards the delivery limit. Gives up if this process no longer owns the message or the shutdown times out.
    /// </summary>
    public async Task ForwardAsync(
        Func<CancellationToken, Task> publish,
        Delivery message,
        CancellationToken ownershipLost
    )
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(
            ownershipLost,
            supervisor.Shutdown.Abandoning
        );
        await supervisor.RetryUntilSuccessAsync(message.Queue, publish, linked.Token);
    }
}
