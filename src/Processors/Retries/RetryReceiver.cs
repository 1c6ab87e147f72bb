using Pipeline.Hosting;
using Pipeline.Processors.Retries.RabbitMq;
using RabbitMQ.Client;

namespace Pipeline.Processors.Retries;

/// <summary>How a consumer tries a record again that failed before.</summary>
/// <param name="Consumer">Its name, which is the routing key of its retries.</param>
/// <param name="HandleAsync">
/// Returns when the record's outcome is recorded. Throws <see cref="RecordFailedException"/> or anything else when it
/// is not.
/// </param>
sealed record RetriedConsumer(string Consumer, Func<FailedRecord, CancellationToken, Task> HandleAsync)
{
    /// <summary>The same for a record that is tried alone, because a process ended while it held it.</summary>
    public Func<FailedRecord, CancellationToken, Task> HandleAloneAsync { get; init; } = HandleAsync;
}

/// <summary>A record failed, and the one who knows why says so.</summary>
sealed class RecordFailedException(FailureCause cause, Exception? inner = null) : Exception(cause.Message, inner)
{
    public FailureCause Cause { get; } = cause;
}

/// <summary>
/// Receives a consumer's retries. A message is acknowledged after its record succeeded, or after its next hand-over was
/// confirmed: a crash in between delivers it again. One that ends the process is stopped by its queue's delivery limit
/// and becomes a dead letter there.
/// </summary>
sealed class RetryReceiver(
    RetriedConsumer consumer,
    RetryQueues retries,
    RabbitMqReceiver receiver,
    MessageHandling messages,
    TimeProvider clock
) : BackgroundService
{
    readonly IsolationGate _gate = new(clock);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(
            receiver.RunAsync(
                new ReceivedQueue(receiver.Names.WorkQueue(consumer.Consumer), ExchangeType.Fanout),
                HandleOrIsolateAsync,
                stoppingToken
            ),
            receiver.RunAsync(
                new ReceivedQueue(receiver.Names.AloneQueue(consumer.Consumer), ExchangeType.Fanout, Prefetch: 1),
                HandleIsolatedAsync,
                stoppingToken
            )
        );

    /// <summary>
    /// A death counts against every message that the process held. Those are tried one at a time from then on, from a
    /// queue of their own, so that the one that ends processes is found and the others are not taken for it.
    /// </summary>
    Task HandleOrIsolateAsync(Delivery message, CancellationToken lost)
    {
        if (
            message.IsRepeated
            && FailureMessage.TryRead(message.Properties, message.Body, out var record, out var dead)
            && !dead
        )
            return _gate.CloseDuringAsync(() =>
                messages.HandOverAsync(stop => retries.IsolateAsync(record!, stop), message, lost)
            );
        return messages.HandleAsync(message, consumer.HandleAsync, lost);
    }

    Task HandleIsolatedAsync(Delivery message, CancellationToken lost)
    {
        // The other messages that the crashed process held may be about to arrive.
        if (message.IsRepeated)
            _gate.Close();
        return messages.HandleAsync(message, RunAfterGateAsync, lost);

        async Task RunAfterGateAsync(FailedRecord record, CancellationToken cancellationToken)
        {
            await _gate.WaitAsync(message.Stopping);
            if (message.Stopping.IsCancellationRequested)
                throw new NotTriedException("The receiver is stopping.", TimeSpan.Zero);
            await consumer.HandleAloneAsync(record, cancellationToken);
        }
    }
}
