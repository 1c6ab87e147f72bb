using Pipeline.Contracts.Analysis;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using RabbitMQ.Client;

namespace Pipeline.Processors.AnalysisJobs.Fallback;

/// <summary>
/// Runs long jobs from the three priority queues, a few at a time. Quorum queues have no priorities of their own, and
/// strict priorities would starve low-priority jobs.
/// </summary>
sealed class JobReceiver(
    JobMessageHandler handler,
    RecordMessageHandler messages,
    JobPublisher jobs,
    RabbitMqReceiver receiver,
    FairJobLimiter limiter
) : BackgroundService
{
    /// <summary>
    /// Limits the wait for a permit, because the job itself may need most of RabbitMQ's 30-minute consumer timeout,
    /// after which the message is requeued.
    /// </summary>
    static readonly TimeSpan MaxPermitWait = TimeSpan.FromMinutes(5);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(
            FairJobLimiter.Shares.Keys.Select(priority =>
                receiver.RunAsync(
                    new QueueSubscription(
                        receiver.Names.JobQueue(priority.Name()),
                        ExchangeType.Fanout,
                        limiter.Prefetch,
                        RepublishesRedeliveries: true
                    ),
                    (message, deliveryLost) => HandleAsync(message, priority, deliveryLost),
                    stoppingToken
                )
            )
        );

    async Task HandleAsync(Delivery message, AnalysisPriority priority, CancellationToken deliveryLost)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(message.Stopping);
        timeout.CancelAfter(MaxPermitWait);
        IDisposable permit;
        try
        {
            permit = await limiter.AcquireAsync(priority, timeout.Token);
        }
        catch (OperationCanceledException)
            when (!message.Stopping.IsCancellationRequested
                && FailureMessage.TryRead(message.Properties, message.Body, out var record, out _)
            )
        {
            // Republish the job at the end of its queue, which restarts the consumer timeout.
            await messages.ForwardAsync(
                cancellationToken => jobs.PublishAsync([(record!, priority)], cancellationToken),
                message,
                deliveryLost
            );
            return;
        }
        using (permit)
            await messages.HandleAsync(
                message,
                (record, cancellationToken) => handler.ExecuteAsync(record, isIsolated: false, cancellationToken),
                deliveryLost
            );
    }
}
