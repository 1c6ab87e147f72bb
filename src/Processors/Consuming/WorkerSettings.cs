using Confluent.Kafka;
using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Telemetry;
using Pipeline.Processors.Consuming.Rounds;

namespace Pipeline.Processors.Consuming;

/// <summary>The settings and services that all workers of one consumer share.</summary>
/// <param name="BatchLimiter">Limits the number of concurrent batches.</param>
/// <param name="AbortToken">Canceled when the shutdown timeout expires.</param>
/// <param name="OnFatalError">Handles an error that retrying can't fix, normally by stopping the process.</param>
sealed record WorkerSettings(
    string Consumer,
    ProcessorsOptions Options,
    ConcurrencyLimiter BatchLimiter,
    TimeProvider Clock,
    ProcessorMetrics Metrics,
    ILogger Log,
    CancellationToken AbortToken,
    Action<Exception> OnFatalError
)
{
    /// <summary>The workers' scheduler. The simulator uses a deterministic one.</summary>
    public TaskScheduler Scheduler { get; init; } = TaskScheduler.Default;

    public Random Random { get; init; } = Random.Shared;

    /// <summary>Returns whether an operator has paused a partition.</summary>
    public Func<TopicPartition, bool> IsPaused { get; init; } = _ => false;

    /// <summary>How often an idle partition is checked, or null to disable the check.</summary>
    public TimeSpan? CheckInterval { get; init; } = TimeSpan.FromSeconds(10);

    public TimeSpan MaintenanceInterval { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Overrides the <c>BatchLinger</c> option, which the auto-tuner may change at run time.</summary>
    public TimeSpan? LingerOverride { get; init; }

    /// <summary>How long a partial batch waits for more records.</summary>
    public TimeSpan Linger => LingerOverride ?? Options.BatchLinger;

    public ServerWaits? Waits { get; init; }

    /// <summary>Null if the processor has no rounds.</summary>
    public RoundRunner? Rounds { get; init; }

    public Task StartAsync(Func<Task> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, Scheduler).Unwrap();
}
