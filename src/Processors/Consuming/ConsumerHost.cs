using Confluent.Kafka;
using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Hosting.Lifetime;
using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Telemetry;
using Pipeline.Operations.TrafficRules;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Consuming.Rounds;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// Runs the poll thread and partition workers of one processor, and shuts them down gracefully. If the Kafka client is
/// stuck, the host restarts them with a new client.
/// </summary>
sealed class ConsumerHost(
    IProcessor processor,
    KafkaOptions kafka,
    ProcessorsOptions options,
    TopicSetup topics,
    SchemaReady schema,
    TrafficRuleMonitor rules,
    ProcessorMetrics metrics,
    StopTokens stopTokens,
    FatalErrorHandler fatalErrors,
    ClientWatchdog watchdog,
    TimeProvider clock,
    ILogger<ConsumerHost> log
) : BackgroundService
{
    static readonly TimeSpan SaveOffsetsInterval = TimeSpan.FromMinutes(1);

    volatile RecordPoller? _poller;

    /// <summary>Canceled to replace the current client. It has no timer, so it needs no disposal.</summary>
    volatile CancellationTokenSource _recreateClient = new();

    public string Name => processor.Name;

    public IReadOnlyList<string> TopicNames => processor.TopicNames;

    public IEnumerable<PartitionWorker> Workers => _poller?.Workers ?? [];

    public GroupState Group => _poller?.Group ?? GroupState.Unknown;

    /// <summary>The current limit, which the auto-tuner may change while the consumer runs.</summary>
    public int MaxConcurrentBatches => processor.MaxConcurrentBatches ?? options.ConcurrentBatchesMax;

    public ServerWaits Waits { get; } = new(clock);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, stopTokens.Refusing);
        await schema.WaitAsync(stopping.Token);
        await processor.WaitUntilReadyAsync(stopping.Token);
        await topics.EnsureAsync(stopping.Token);
        await rules.WaitUntilLoadedAsync(stopping.Token);
        var settings = new WorkerSettings(
            Name,
            options,
            new ConcurrencyLimiter(() => MaxConcurrentBatches),
            clock,
            metrics,
            log,
            stopTokens.Abandoning,
            processor.OnFatalError ?? fatalErrors.CreateHandler(Name)
        );
        settings = settings with
        {
            LingerOverride = processor.Linger,
            Waits = Waits,
            MaintenanceInterval = processor.MaintenanceInterval ?? settings.MaintenanceInterval,
            IsPaused = p => rules.IsPaused(Name, p.Topic, p.Partition.Value),
        };
        if (processor.RoundProcessor is { } roundProcessor)
            settings = settings with { Rounds = new RoundRunner(roundProcessor, settings) };
        metrics.InitializeCounters(Name);
        // A processor with its own failure handler is a replay. Its lag is expected, so it is left out of the gauges.
        if (processor.OnFatalError is null)
            metrics.Observe(this);
        log.Consuming(Name, string.Join(", ", processor.TopicNames));
        using var watchdogRegistration = watchdog.Watch(Name, GetPendingOperations, () => _recreateClient.Cancel());
        while (await ConsumeAsync(settings, stopping.Token) && !stopping.IsCancellationRequested)
            _recreateClient = new();
    }

    /// <summary>
    /// Lists pending operations for the watchdog. A client that is being replaced counts as joining its group, so it
    /// isn't reported as recovered.
    /// </summary>
    IEnumerable<ClientWait> GetPendingOperations() =>
        _poller?.Progress.GetPendingOperations(
            _recreateClient.IsCancellationRequested ? GroupState.Unknown : Group,
            Workers
        ) ?? [];

    /// <summary>Runs one Kafka client until the host stops or the watchdog replaces the client.</summary>
    /// <returns>False if the client failed.</returns>
    async Task<bool> ConsumeAsync(WorkerSettings settings, CancellationToken cancellationToken)
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _recreateClient.Token);
        var config = kafka.CreateConsumerConfig(processor.Group);
        // A fetch for each record is wasted if the records then wait longer than the broker would hold the fetch.
        if (settings.Linger.TotalMilliseconds > KafkaOptions.FetchWaitMs)
            config.FetchMinBytes ??= 32 * 1024;
        var poller = new RecordPoller(
            processor,
            config,
            (p, source) => new PartitionWorker(p, processor.Open(p, source), source, settings),
            metrics,
            log
        );
        _poller = poller;
        using var saveOffsetsTimer = clock.CreateTimer(
            _ => _ = SaveOffsetsAsync(poller.Workers),
            null,
            SaveOffsetsInterval,
            SaveOffsetsInterval
        );
        var polling = Task.Factory.StartNew(
            () => poller.Run(stopping.Token),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        try
        {
            await polling;
        }
        catch (Exception e)
        {
            settings.OnFatalError(e);
        }
        // 1. Wait for the batches in progress. They are aborted, and not committed, when the shutdown timeout expires.
        await poller.WaitForWorkersAsync();
        // 2. Only after the workers have stopped, commit the final offsets and leave the group.
        await Task.WhenAll(LeaveGroupAsync(poller), SaveOffsetsAsync(poller.FinalWorkers));
        return polling.IsCompletedSuccessfully;
    }

    async Task SaveOffsetsAsync(IEnumerable<PartitionWorker> workers)
    {
        using var deadline = new CancellationTokenSource(StopTimes.Closing, clock);
        try
        {
            foreach (var worker in workers.Where(w => w.State == PartitionState.Running))
                await processor.SaveOffsetAsync(worker.Partition, worker.NextOffset, deadline.Token);
        }
        catch (Exception e) when (e is NpgsqlException or OperationCanceledException)
        {
            // Kafka still has the offsets, and the next timer tick saves them again.
        }
    }

    /// <summary>Leaves the consumer group. If that times out, the membership expires with the session.</summary>
    async Task LeaveGroupAsync(RecordPoller poller)
    {
        var leaving = Task.Run(
            () =>
            {
                using (poller)
                    poller.Close();
            },
            CancellationToken.None
        );
        try
        {
            await leaving.WaitAsync(StopTimes.Closing, clock);
        }
        catch (Exception e) when (e is TimeoutException or KafkaException)
        {
            log.LeaveGroupFailed(Name);
        }
    }
}
