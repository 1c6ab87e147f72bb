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
    MessageHandling messages,
    JobPublisher jobs,
    RabbitMqReceiver receiver,
    FairJobLimiter limiter
) : BackgroundService
{
    /// <summary>
    /// RabbitMQ requeues a message after its consumer timeout of 30 minutes, and a job may run for most of that time.
    /// </summary>
    static readonly TimeSpan WaitMax = TimeSpan.FromMinutes(5);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(
            FairJobLimiter.Shares.Keys.Select(priority =>
                receiver.RunAsync(
                    new ReceivedQueue(
                        receiver.Names.JobQueue(priority.Name()),
                        ExchangeType.Fanout,
                        limiter.Prefetch,
                        IsRenewed: true
                    ),
                    (message, lost) => HandleAsync(message, priority, lost),
                    stoppingToken
                )
            )
        );

    async Task HandleAsync(Delivery message, AnalysisPriority priority, CancellationToken lost)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(message.Stopping);
        timeout.CancelAfter(WaitMax);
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
            await messages.HandOverAsync(stop => jobs.PublishAsync([(record!, priority)], stop), message, lost);
            return;
        }
        using (permit)
            await messages.HandleAsync(
                message,
                (record, stop) => handler.ExecuteAsync(record, alone: false, stop),
                lost
            );
    }
}
