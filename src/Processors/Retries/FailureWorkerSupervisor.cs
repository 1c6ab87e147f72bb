using System.Collections.Concurrent;
using Pipeline.Hosting.Lifetime;
using Pipeline.Hosting.Resilience;

namespace Pipeline.Processors.Retries;

/// <summary>The health of a RabbitMQ receiver or of the dead-letter outbox.</summary>
/// <param name="Running">False while the worker waits to retry after a failure.</param>
/// <param name="Since">The time at which <paramref name="Running"/> last changed.</param>
/// <param name="Restarts">The number of times that the worker has failed and restarted.</param>
sealed record FailureWorkerState(bool Running, DateTimeOffset Since, long Restarts, string? LastError);

/// <summary>
/// Supervises the workers that handle failed records: the RabbitMQ receivers and the dead-letter outbox. It retries
/// their failed operations and tracks their state for <c>/health</c>.
/// </summary>
sealed class FailureWorkerSupervisor(
    RetryMetrics metrics,
    StopTokens shutdown,
    TimeProvider clock,
    ILogger<FailureWorkerSupervisor> log
)
{
    public const string Outbox = "outbox";

    readonly ConcurrentDictionary<string, FailureWorkerState> _states = new(StringComparer.Ordinal);

    /// <summary>The state of each worker, keyed by its queue name or by <see cref="Outbox"/>.</summary>
    public IReadOnlyDictionary<string, FailureWorkerState> States => _states;

    public StopTokens Shutdown => shutdown;

    public TimeProvider Clock => clock;

    public void SetOutboxBacklog(long deadLetters) => metrics.SetOutboxBacklog(deadLetters);

    public void MarkRunning(string name) =>
        _states.AddOrUpdate(
            name,
            _ => new FailureWorkerState(true, clock.GetUtcNow(), 0, null),
            (_, state) => state.Running ? state : state with { Running = true, Since = clock.GetUtcNow() }
        );

    public void MarkFailed(string name, string error)
    {
        metrics.RecordWorkerRestart(name);
        _states.AddOrUpdate(
            name,
            _ => new FailureWorkerState(false, clock.GetUtcNow(), 1, error),
            (_, state) =>
                new FailureWorkerState(
                    false,
                    state.Running ? clock.GetUtcNow() : state.Since,
                    state.Restarts + 1,
                    error
                )
        );
    }

    /// <summary>
    /// Retries an operation for a message, with backoff, until it succeeds. No attempt starts after cancellation,
    /// because another process may have received the message by then and both would forward it.
    /// </summary>
    public async Task RetryUntilSuccessAsync(
        string queue,
        Func<CancellationToken, Task> operation,
        CancellationToken cancellationToken
    )
    {
        for (var failures = 0; ; failures++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                await operation(cancellationToken);
                if (failures > 0)
                    MarkRunning(queue);
                return;
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                MarkFailed(queue, e.Message);
                log.MessageDeferred(queue, e.Message);
                await Task.Delay(Backoff.After(failures), clock, cancellationToken);
            }
        }
    }
}
