using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Retries.RabbitMq;
using RabbitMQ.Client;

namespace Pipeline.Processors.Retries;

/// <summary>The handlers with which a consumer retries its failed records.</summary>
/// <param name="Consumer">The consumer's name, which is the routing key of its retries.</param>
/// <param name="HandleAsync">
/// Processes a record, and returns after its outcome is saved. On failure, it throws
/// <see cref="RecordFailedException"/> or any other exception.
/// </param>
sealed record ConsumerRetryHandlers(string Consumer, Func<FailedRecord, CancellationToken, Task> HandleAsync)
{
    /// <summary>The handler for a record that is retried in isolation after a crash.</summary>
    public Func<FailedRecord, CancellationToken, Task> HandleIsolatedAsync { get; init; } = HandleAsync;
}

/// <summary>Thrown by a handler if a record fails for a known cause.</summary>
sealed class RecordFailedException(FailureCause cause, Exception? inner = null) : Exception(cause.Message, inner)
{
    public FailureCause Cause { get; } = cause;
}

/// <summary>
/// Receives a consumer's retries. A message is acknowledged only after its record has succeeded or has been published
/// to the next queue, so a crash causes a redelivery. A message that keeps crashing the process becomes a dead letter
/// when it reaches the queue's delivery limit.
/// </summary>
sealed class RetryReceiver(
    ConsumerRetryHandlers handlers,
    RetryQueues retries,
    RabbitMqReceiver receiver,
    RecordMessageHandler messageHandler,
    TimeProvider clock
) : BackgroundService
{
    readonly IsolationGate _gate = new(clock);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(
            receiver.RunAsync(
                new QueueSubscription(receiver.Names.WorkQueue(handlers.Consumer), ExchangeType.Fanout),
                HandleOrIsolateAsync,
                stoppingToken
            ),
            receiver.RunAsync(
                new QueueSubscription(
                    receiver.Names.IsolationQueue(handlers.Consumer),
                    ExchangeType.Fanout,
                    Prefetch: 1
                ),
                HandleIsolatedAsync,
                stoppingToken
            )
        );

    /// <summary>
    /// Moves the message to the isolation queue if it was redelivered, and otherwise handles it. A crash raises the
    /// delivery count of every message that the process held. Retrying those messages one at a time finds the poison
    /// message without dead-lettering the others.
    /// </summary>
    Task HandleOrIsolateAsync(Delivery message, CancellationToken ownershipLost)
    {
        if (
            message.IsRedelivered
            && FailureMessage.TryRead(message.Properties, message.Body, out var record, out var isDeadLetter)
            && !isDeadLetter
        )
            return _gate.CloseDuringAsync(() =>
                messageHandler.ForwardAsync(
                    cancellationToken => retries.IsolateAsync(record!, cancellationToken),
                    message,
                    ownershipLost
                )
            );
        return messageHandler.HandleAsync(message, handlers.HandleAsync, ownershipLost);
    }

    Task HandleIsolatedAsync(Delivery message, CancellationToken ownershipLost)
    {
        // The other messages that the crashed process held may be about to arrive.
        if (message.IsRedelivered)
            _gate.Close();
        return messageHandler.HandleAsync(message, RunAfterGateAsync, ownershipLost);

        async Task RunAfterGateAsync(FailedRecord record, CancellationToken cancellationToken)
        {
            await _gate.WaitAsync(message.Stopping);
            if (message.Stopping.IsCancellationRequested)
                throw new NotTriedException("The receiver is stopping.", TimeSpan.Zero);
            await handlers.HandleIsolatedAsync(record, cancellationToken);
        }
    }
}
