using Confluent.Kafka;
using Pipeline.Hosting.Resilience;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Events;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Processors.Replays;

/// <summary>
/// Stores the event topics again in a replay's revision, with the same code as for live events. Each replay has its own
/// consumer group, so any number of processes can share the work and take over from each other.
/// </summary>
/// <param name="liveProcessor">The processor that stores live events.</param>
sealed class ReplayProcessor(
    Replay replay,
    EventStoreFactory createStore,
    Action<Exception> onFatalError,
    EventsPostgresProcessor liveProcessor,
    LiveOutcomes liveOutcomes,
    LiveLoad liveLoad,
    ITopicCatalog catalog,
    PartitionVerifierFactory createVerifier,
    StoredRecords records,
    ReplayPositions positions,
    ProcessorsOptions options,
    TimeProvider clock
) : IProcessor
{
    readonly EventsPostgresProcessor _processor = liveProcessor.ForReplay(createStore, liveOutcomes);
    readonly ReplayThrottle _throttle = new(clock, liveLoad);
    readonly ConcurrencyLimiter _rowBatchLimiter = new(1);

    public string Name => "replay";

    public string Group => $"replay-{replay.Revision}";

    public IReadOnlyList<string> TopicNames { get; } = liveProcessor.TopicNames;

    /// <summary>Twice the live consumer's linger, because that consumer must store the same records first.</summary>
    public TimeSpan? Linger => 2 * options.BatchLinger;

    /// <summary>
    /// Shorter than the default, because a promotion waits for late rows from topics that are no longer configured.
    /// </summary>
    public TimeSpan? MaintenanceInterval => ReplayPartition.OrphanCheckInterval;

    public Action<Exception>? OnFatalError => onFatalError;

    public Replay Replay => replay;

    /// <summary>Gives this process a share of the replay's rate limit, in proportion to its partitions.</summary>
    /// <param name="assigned">The number of assigned partitions, which is 0 before the first assignment.</param>
    public async Task UpdateRateShareAsync(int assigned)
    {
        if (replay.RateMax is not { } rate)
            return;
        var totalPartitions = 0;
        foreach (var topic in TopicNames)
            totalPartitions += await catalog.CountPartitionsAsync(topic);
        _throttle.Rate = assigned == 0 ? rate : (double)rate * assigned / totalPartitions;
    }

    public void StopThrottling() => _throttle.Stop();

    public IPartitionProcessor Open(TopicPartition partition, IRecordSource source)
    {
        var metadata = new ReplayTopicMetadata(catalog);
        return new ReplayPartition(
            partition,
            metadata,
            p => _processor.OpenWith(metadata, p),
            replay,
            TopicNames,
            records,
            positions,
            _throttle,
            _rowBatchLimiter,
            clock,
            createVerifier(partition, PastHeadAction.Continue)
        );
    }
}
