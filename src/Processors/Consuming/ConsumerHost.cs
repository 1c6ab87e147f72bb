using Confluent.Kafka;
using Npgsql;
using Pipeline.Hosting;
using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Operations.TrafficRules;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// Runs the poll thread and partition workers of one processor, and shuts them down gracefully. If the Kafka client is
/// stuck, they are shut down in the same way and restarted with a new client.
/// </summary>
sealed class ConsumerHost(
    IProcessor processor,
    KafkaOptions kafka,
    ProcessorsOptions options,
    TopicSetup topics,
    SchemaReady schema,
    TrafficRuleMonitor rules,
    ProcessorMetrics metrics,
    StopTokens stop,
    ProcessEnd end,
    ClientWatchdog watchdog,
    TimeProvider clock,
    ILogger<ConsumerHost> log
) : BackgroundService
{
    static readonly TimeSpan PlacesInterval = TimeSpan.FromMinutes(1);

    volatile RecordPoller? _poller;

    /// <summary>Canceled to replace the current client. It has no timer, so it needs no disposal.</summary>
    volatile CancellationTokenSource _recreate = new();

    public string Name => processor.Name;

    public IReadOnlyList<string> TopicNames => processor.TopicNames;

    public IEnumerable<PartitionWorker> Workers => _poller?.Workers ?? [];

    public GroupState Group => _poller?.Group ?? GroupState.Unknown;

    /// <summary>The auto-tuner may change the option while the consumer runs.</summary>
    public int ConcurrentBatchesMax => processor.ConcurrentBatchesMax ?? options.ConcurrentBatchesMax;

    public ServerWaits Waits { get; } = new(clock);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, stop.Refusing);
        await schema.WaitAsync(ending.Token);
        await processor.ReadyAsync(ending.Token);
        await topics.EnsureAsync(ending.Token);
        await rules.WaitUntilLoadedAsync(ending.Token);
        var settings = new WorkerSettings(
            Name,
            options,
            new Turns(() => ConcurrentBatchesMax),
            clock,
            metrics,
            log,
            stop.Abandoning,
            processor.OnFailure ?? end.OnFailure(Name)
        );
        settings = settings with
        {
            OwnLinger = processor.Linger,
            Waits = Waits,
            TendEvery = processor.TendEvery ?? settings.TendEvery,
            IsPaused = p => rules.IsPaused(Name, p.Topic, p.Partition.Value),
        };
        metrics.Begin(Name);
        // A processor with its own failure handler is a replay. Its lag is expected, so it is left out of the gauges.
        if (processor.OnFailure is null)
            metrics.Watch(this);
        log.Consuming(Name, string.Join(", ", processor.TopicNames));
        using var watch = watchdog.Watch(Name, GetWaits, () => _recreate.Cancel());
        while (await ConsumeAsync(settings, ending.Token) && !ending.IsCancellationRequested)
            _recreate = new();
    }

    /// <summary>A client that is being replaced counts as joining, so it isn't reported as recovered.</summary>
    IEnumerable<ClientWait> GetWaits() =>
        _poller?.Progress.GetWaits(_recreate.IsCancellationRequested ? GroupState.Unknown : Group, Workers) ?? [];

    /// <summary>Runs one Kafka client until the host stops or the watchdog replaces the client.</summary>
    /// <returns>False if the client failed.</returns>
    async Task<bool> ConsumeAsync(WorkerSettings settings, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _recreate.Token);
        var poller = new RecordPoller(
            processor,
            kafka.Consumer(processor.Group, settings.Linger),
            (p, source) => new PartitionWorker(p, processor.Open(p, source), source, settings),
            metrics,
            log
        );
        _poller = poller;
        using var places = clock.CreateTimer(
            _ => _ = KeepPlacesAsync(poller.Workers),
            null,
            PlacesInterval,
            PlacesInterval
        );
        var polling = Task.Factory.StartNew(
            () => poller.Run(ending.Token),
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
            settings.Fail(e);
        }
        // 1. Wait for the batches in progress. They are aborted, and not committed, when the shutdown timeout expires.
        await poller.EndedAsync();
        // 2. Commit the final offsets and leave the group.
        await Task.WhenAll(LeaveAsync(poller), KeepPlacesAsync(poller.Last));
        return polling.IsCompletedSuccessfully;
    }

    async Task KeepPlacesAsync(IEnumerable<PartitionWorker> workers)
    {
        using var deadline = new CancellationTokenSource(StopTimes.Closing, clock);
        try
        {
            foreach (var worker in workers.Where(w => w.State == PartitionState.Running))
                await processor.KeepPlaceAsync(worker.Partition, worker.NextOffset, deadline.Token);
        }
        catch (Exception e) when (e is NpgsqlException or OperationCanceledException)
        {
            // Kafka still has the offsets, and the next timer tick saves them again.
        }
    }

    /// <summary>
    /// Leaves the consumer group, with a timeout. If the broker hangs, it removes this member when the session expires.
    /// </summary>
    async Task LeaveAsync(RecordPoller poller)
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
            log.GroupNotLeft(Name);
        }
    }
}
