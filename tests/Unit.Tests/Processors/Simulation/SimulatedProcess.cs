using Confluent.Kafka;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting;
using Pipeline.Hosting.Health;
using Pipeline.Processors;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Events;
using Pipeline.Processors.Verification;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>
/// One process of the role events-postgres: the product's workers, turns, processor and readers over the simulated
/// ends.
/// </summary>
sealed class SimulatedProcess
{
    static readonly ProcessorMetrics Metrics = new(new Meters(), TimeProvider.System);

    static readonly KafkaOptions Kafka = new();

    readonly World _world;
    readonly CancellationTokenSource _abort = new();
    readonly WorkerSettings _workers;
    readonly ProcessorsOptions _options;
    readonly ITopicMetadata _logs;
    readonly IProcessor _processor;

    public SimulatedProcess(World world, string name)
    {
        _world = world;
        Actor = world.NewActor(name);
        Poller = new SimulatedPoller(this, world);
        _options = world.Options;
        _logs = world.Bug == Bug.TopicAskedBefore ? new RememberedTopic(world) : world.Broker;
        _workers = new WorkerSettings(
            "events-postgres",
            _options,
            new ConcurrencyLimiter(_options.ConcurrentBatchesMax),
            world.Order.Clock,
            Metrics,
            NullLogger.Instance,
            _abort.Token,
            Fail
        )
        {
            Scheduler = Actor,
            Random = world.Order.Random,
            // Otherwise idle owners would use up the steps of every run.
            CheckInterval = world.Faults.StoreGoesBack ? TimeSpan.FromSeconds(10) : null,
        };
        IsOlder = world.Order.Chance(world.Faults.Older);
        _processor = NewProcessor();
        world.Processes.Add(this);
    }

    public Actor Actor { get; }

    public SimulatedPoller Poller { get; }

    /// <summary>
    /// Whether it has ever been stopped as a whole: from then on it may write what it should have written long ago.
    /// </summary>
    public bool WasStopped { get; private set; }

    /// <summary>Whether it is of the version before: a rolling upgrade runs both.</summary>
    public bool IsOlder { get; }

    /// <summary>The record that ended it, if one did.</summary>
    public byte[]? KilledBy { get; private set; }

    IProcessor NewProcessor()
    {
        var clock = _world.Order.Clock;
        var reading = new ParseGuard(
            new ConcurrencyLimiter(int.MaxValue),
            new ProcessingDeadline(_options.ProcessingDeadline, clock),
            new FailureLimit(_options.FaultyRecordsMax, clock)
        );
        var history = _world.Store.History;
        var detector = new LossDetector(
            _world.Broker.NewScanner,
            history,
            _world.Broker,
            Kafka,
            NullLogger<LossDetector>.Instance
        )
        {
            PageSize = 4,
        };
        return new EventsPostgresProcessor(
            Kafka,
            _logs,
            _ => _world.Store.For(this),
            Breaker.NeverOpen(Dependencies.Postgres),
            reading,
            _options,
            clock,
            NullLogger<EventsPostgresProcessor>.Instance,
            new StoredBatchReporter(Metrics, _options, clock),
            createVerifier: (partition, beyondHead) => new(partition, beyondHead, history, _logs, detector)
        );
    }

    public (PartitionWorker, WatchedProcessor) NewWorker(int partition)
    {
        var place = new TopicPartition(SimulatedBroker.Topic, partition);
        var processor = new WatchedProcessor(
            (_world.Bug == Bug.OthersReadBesideOneAlone ? NewProcessor() : _processor).Open(place, Poller),
            _world
        );
        return (new PartitionWorker(place, processor, Poller, _workers), processor);
    }

    public void Stop()
    {
        WasStopped = true;
        Actor.Stop();
    }

    /// <summary>At once, wherever it is.</summary>
    public void Kill()
    {
        Actor.End();
        _world.Store.ClientGone(this);
        _world.Group.Ended(this, told: false);
    }

    public void KillBy(byte[] record)
    {
        KilledBy = record;
        Kill();
    }

    /// <summary>Gives every partition up, waits for what is being written within the budget, and ends.</summary>
    public async Task<bool> EndInOrderAsync()
    {
        if (Poller.InBatch)
            _world.Met(Transition.StoppedInBatch);
        for (var partition = 0; partition < _world.Broker.Logs.Length; partition++)
            Poller.Revoke(partition);
        using var budget = _world.Order.Clock.After(_options.StopBudget, () => Actor.Post(SpendBudget));
        await Poller.EndedAsync();
        Actor.End();
        _world.Store.ClientGone(this);
        _world.Group.Ended(this, told: true);
        return true;
    }

    void SpendBudget()
    {
        _world.Met(Transition.StopBudgetSpent);
        _abort.Cancel();
    }

    void Fail(Exception e)
    {
        if (e is not ProcessorFaultyException)
            _world.Checker.Violated(Invariant.NothingUnforeseen, e.ToString());
        _world.Met(Transition.ProcessorFaulty);
        _world.Group.EndInOrder(this);
    }

    sealed class Meters : System.Diagnostics.Metrics.IMeterFactory
    {
        public System.Diagnostics.Metrics.Meter Create(System.Diagnostics.Metrics.MeterOptions options) =>
            new(options.Name);

        public void Dispose()
        {
            // The meter lives as long as the tests.
        }
    }

    /// <summary>The planted bug: what was asked once is taken for true for a while.</summary>
    sealed class RememberedTopic(World world) : ITopicMetadata
    {
        (string Id, TimeSpan At)? _asked;

        public async Task<string> ReadIdAsync(string topic)
        {
            if (_asked is not { } asked || world.Order.Clock.Now - asked.At > TimeSpan.FromSeconds(20))
                _asked = asked = (await world.Broker.ReadIdAsync(topic), world.Order.Clock.Now);
            return asked.Id;
        }

        public Task<Pipeline.Sinks.Offsets.PartitionExtent> ReadExtentAsync(TopicPartition partition) =>
            world.Broker.ReadExtentAsync(partition);

        public Task<int> CountPartitionsAsync(string topic) => world.Broker.CountPartitionsAsync(topic);
    }
}
