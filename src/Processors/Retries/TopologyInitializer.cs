using Pipeline.Hosting.Lifetime;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Retries.RabbitMq;

namespace Pipeline.Processors.Retries;

/// <summary>
/// Declares and checks the exchanges and queues at startup. It waits while RabbitMQ is unavailable, and stops the host
/// if an exchange or queue exists with incompatible settings.
/// </summary>
sealed class TopologyInitializer(
    RabbitMqPublisher publisher,
    TimeProvider clock,
    ILogger<TopologyInitializer> log,
    IHostApplicationLifetime lifetime
) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var failures = 0; ; failures++)
        {
            try
            {
                await publisher.PingAsync(stoppingToken);
                return;
            }
            catch (TopologyMismatchException e)
            {
                log.TopologyMismatch(e.Message);
                ProcessContext.Current.ExitCode = 1;
                lifetime.StopApplication();
                return;
            }
            catch (RabbitMqUnavailableException e)
            {
                log.RabbitMqNotReady(e.Message);
                await Task.Delay(Backoff.After(failures), clock, stoppingToken);
            }
        }
    }
}
