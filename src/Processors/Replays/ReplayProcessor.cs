using Confluent.Kafka;
using Pipeline.Hosting;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Events;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Processors.Replays;

/// <summary>
/// Stores the events topics once more, in the revision of a replay: by the code that stores live events, and as a
/// consumer group of its own, so that any number of processes share the work and another goes on where one ends.
/// </summary>
/// <param name="live">The processor that stores live events.</param>
sealed class ReplayProcessor(
    Replay replay,
    NewEventStore store,
    Action<Exception> failed,
    EventsPostgresProcessor live,
    LiveOutcomes liveOutcomes,
    LiveWork liveWork,
    ITopicCatalog catalog,
    NewPartitionVerifier newVerifier,
    StoredRecords records,
    ReplayPositions positions,
    ProcessorsOptions options,
    TimeProvider clock
) : IProcessor
{
    readonly EventsPostgresProcessor _events = live.ForReplay(store, liveOutcomes);
    readonly ReplayPace _pace = new(clock, liveWork);
    readonly Turns _rowBatches = new(1);

    public string Name => "replay";

    public string Group => $"replay-{replay.Revision}";

    public IReadOnlyList<string> TopicNames { get; } = live.TopicNames;

    /// <summary>Live has the same records first.</summary>
    public TimeSpan? Linger => 2 * options.BatchLinger;

    /// <summary>A promotion waits for what another host left of a topic that is not configured any more.</summary>
    public TimeSpan? TendEvery => ReplayPartition.LookForLate;

    public Action<Exception>? OnFailure => failed;

    public Replay Replay => replay;

    /// <summary>So much of the replay's rate is this process's as it has of the partitions.</summary>
    /// <param name="assigned">None before the group has given it any.</param>
    public async Task ShareAsync(int assigned)
    {
        if (replay.RateMax is not { } rate)
            return;
        var all = 0;
        foreach (var topic in TopicNames)
            all += await catalog.CountPartitionsAsync(topic);
        _pace.Rate = assigned == 0 ? rate : (double)rate * assigned / all;
    }

    /// <summary>Nobody waits for its turn any more.</summary>
    public void End() => _pace.End();

    public IPartitionProcessor Open(TopicPartition partition, IRecordSource source)
    {
        var logs = new ReplayedLogs(catalog);
        return new ReplayPartition(
            partition,
            logs,
            p => _events.OpenWith(logs, p),
            replay,
            TopicNames,
            records,
            positions,
            _pace,
            _rowBatches,
            clock,
            newVerifier(partition, BeyondHead.Continue)
        );
    }
}
