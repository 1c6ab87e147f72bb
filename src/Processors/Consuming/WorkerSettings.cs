using Confluent.Kafka;
using Pipeline.Hosting;

namespace Pipeline.Processors.Consuming;

/// <summary>What all workers of one consumer share.</summary>
/// <param name="Turns">Bounds the batches under way.</param>
/// <param name="Abort">Cancelled when the budget of a stop is spent.</param>
/// <param name="Fail">Stops the process: going on would repeat a bug for ever.</param>
sealed record WorkerSettings(
    string Consumer,
    ProcessorsOptions Options,
    Turns Turns,
    TimeProvider Clock,
    ProcessorMetrics Metrics,
    ILogger Log,
    CancellationToken Abort,
    Action<Exception> Fail
)
{
    /// <summary>Where workers run: the thread pool, or the simulator's own order.</summary>
    public TaskScheduler Scheduler { get; init; } = TaskScheduler.Default;

    public Random Random { get; init; } = Random.Shared;

    /// <summary>Whether an operator holds a partition.</summary>
    public Func<TopicPartition, bool> IsPaused { get; init; } = _ => false;

    /// <summary>How often an idle partition is checked. Null for never.</summary>
    public TimeSpan? CheckEvery { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How often a partition is tended.</summary>
    public TimeSpan TendEvery { get; init; } = TimeSpan.FromHours(1);

    /// <summary>Null for the option, which the auto-tuner may change while the consumer runs.</summary>
    public TimeSpan? OwnLinger { get; init; }

    /// <summary>How long a batch that is not full waits for more.</summary>
    public TimeSpan Linger => OwnLinger ?? Options.BatchLinger;

    public ServerWaits? Waits { get; init; }

    public Task StartAsync(Func<Task> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, Scheduler).Unwrap();
}
