using Confluent.Kafka;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Consuming.Rounds;
using Pipeline.Processors.Events;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>
/// One process with the role events-postgres. It runs the product's workers, concurrency limiters, processor and
/// readers against the simulated broker and store.
/// </summary>
sealed class SimulatedProcess
{
    static readonly ProcessorMetrics Metrics = new(new Meters(), TimeProvider.System);

    static readonly KafkaOptions Kafka = new();

    readonly World _world;
    readonly CancellationTokenSource _abort = new();
    readonly WorkerSettings _workers;
    readonly ProcessorsOptions _options;
    readonly ITopicMetadata _metadata;
    readonly IProcessor _processor;

    public SimulatedProcess(World world, string name)
    {
        _world = world;
        Actor = world.NewActor(name);
        Poller = new SimulatedPoller(this, world);
        _options = world.Options;
        _metadata = world.Bug == Bug.TopicAskedBefore ? new CachedTopicMetadata(world) : world.Broker;
        _workers = new WorkerSettings(
            "events-postgres",
            _options,
            new ConcurrencyLimiter(_options.ConcurrentBatchesMax),
            world.Scheduler.Clock,
            Metrics,
            NullLogger.Instance,
            _abort.Token,
            Fail
        )
        {
            Scheduler = Actor,
            Random = world.Scheduler.Random,
            // Otherwise idle owners would use up the steps of every run.
            CheckInterval = world.Faults.StoreGoesBack ? TimeSpan.FromSeconds(10) : null,
        };
        IsPreviousRelease = world.Scheduler.Chance(world.Faults.PreviousRelease);
        _processor = NewProcessor();
        // Simulated batches have few records, so larger shares of a full batch join rounds than in the product.
        if (!IsPreviousRelease && world.Bug != Bug.OthersReadBesideOneAlone)
            _workers = _workers with
            {
                Rounds = new RoundRunner(new ObservedRound(_processor.RoundProcessor!, world), _workers)
                {
                    MaxFill = world.Scheduler.Random.NextDouble(),
                },
            };
        world.Processes.Add(this);
    }

    public Actor Actor { get; }

    public SimulatedPoller Poller { get; }

    /// <summary>
    /// Whether the process has ever been suspended. If so, it may send writes that are long out of date.
    /// </summary>
    public bool WasStopped { get; private set; }

    /// <summary>Whether the process runs the previous release. A rolling upgrade runs both.</summary>
    public bool IsPreviousRelease { get; }

    /// <summary>The record that crashed the process, if any.</summary>
    public byte[]? KilledBy { get; private set; }

    IProcessor NewProcessor()
    {
        var clock = _world.Scheduler.Clock;
        var parseGuard = new ParseGuard(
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
        var postgres = Breaker.NeverOpen(Dependencies.Postgres);
        return new EventsPostgresProcessor(
            Kafka,
            _metadata,
            _ => _world.Store.For(this),
            postgres,
            parseGuard,
            _options,
            clock,
            NullLogger<EventsPostgresProcessor>.Instance,
            (partition, _) => new VerifiedMode(new(partition, PastHeadAction.Reacquire, history, _metadata, detector)),
            new SharedPostgresRounds(_metadata, new RoundVerifier(history), postgres, parseGuard)
        );
    }

    public (PartitionWorker, ObservedProcessor) NewWorker(int partition)
    {
        var topicPartition = new TopicPartition(SimulatedBroker.Topic, partition);
        var processor = new ObservedProcessor(
            (_world.Bug == Bug.OthersReadBesideOneAlone ? NewProcessor() : _processor).Open(topicPartition, Poller),
            _world
        );
        return (new PartitionWorker(topicPartition, processor, Poller, _workers), processor);
    }

    public void Stop()
    {
        WasStopped = true;
        Actor.Stop();
    }

    /// <summary>Kills the process immediately, whatever it is doing.</summary>
    public void Kill()
    {
        Actor.End();
        _world.Store.ClientGone(this);
        _world.Group.Ended(this, leftGroup: false);
    }

    public void KillBy(byte[] record)
    {
        KilledBy = record;
        Kill();
    }

    /// <summary>Revokes all partitions, waits for pending writes within the stop budget, and exits.</summary>
    public async Task<bool> ShutDownAsync()
    {
        if (Poller.InBatch)
            _world.Cover(Transition.StoppedInBatch);
        for (var partition = 0; partition < _world.Broker.Logs.Length; partition++)
            Poller.Revoke(partition);
        using var budget = _world.Scheduler.Clock.After(_options.StopBudget, () => Actor.Post(SpendBudget));
        await Poller.EndedAsync();
        Actor.End();
        _world.Store.ClientGone(this);
        _world.Group.Ended(this, leftGroup: true);
        return true;
    }

    void SpendBudget()
    {
        _world.Cover(Transition.StopBudgetSpent);
        _abort.Cancel();
    }

    void Fail(Exception e)
    {
        if (e is not ProcessorFaultyException)
            _world.Checker.Violated(Invariant.NothingUnforeseen, e.ToString());
        _world.Cover(Transition.ProcessorFaulty);
        _world.Group.EndInOrder(this);
    }

    /// <summary>Like <see cref="LiveMode"/>, without traffic rules, compacted topics and metrics.</summary>
    sealed class VerifiedMode(PartitionVerifier verifier) : IPartitionMode
    {
        public PartitionVerifier Verifier => verifier;

        public async Task<(PartitionHistory?, PartitionExtent)> OpenAsync(
            string topicId,
            CancellationToken cancellationToken
        ) => await verifier.OpenAsync(topicId, cancellationToken);

        public Task VerifyAsync(
            ConsumerPartition partition,
            RecordBatch records,
            CancellationToken cancellationToken
        ) => verifier.VerifyAsync(records, cancellationToken);

        public Task ApplyOutcomesAsync(
            ConsumerPartition partition,
            EventBatch batch,
            CancellationToken cancellationToken
        ) => Task.CompletedTask;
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

    /// <summary>The planted bug: the topic id is cached for a while.</summary>
    sealed class CachedTopicMetadata(World world) : ITopicMetadata
    {
        (string Id, TimeSpan At)? _cached;

        public async Task<string> ReadIdAsync(string topic)
        {
            if (_cached is not { } cached || world.Scheduler.Clock.Now - cached.At > TimeSpan.FromSeconds(20))
                _cached = cached = (await world.Broker.ReadIdAsync(topic), world.Scheduler.Clock.Now);
            return cached.Id;
        }

        public Task<PartitionExtent> ReadExtentAsync(TopicPartition partition) =>
            world.Broker.ReadExtentAsync(partition);

        public Task<int> CountPartitionsAsync(string topic) => world.Broker.CountPartitionsAsync(topic);
    }
}
