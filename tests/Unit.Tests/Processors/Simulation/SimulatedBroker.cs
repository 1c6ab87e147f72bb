using Confluent.Kafka;
using Pipeline.Contracts;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Unit.Tests.Processors.Simulation;

/// <summary>
/// One partition of one incarnation of the topic. Records that retention removes are kept here for the final check.
/// </summary>
sealed class SimulatedLog(string topicId, int partition)
{
    public string TopicId => topicId;

    public int Partition => partition;

    /// <summary>Whether it was added after a partition of its topic had been acquired.</summary>
    public bool IsAddedLater { get; init; }

    /// <summary>The entries before each loss, and the current ones.</summary>
    readonly List<List<Entry>> _versions =
    [
        [],
    ];

    public List<Entry> Entries => _versions[^1];

    public int Losses => _versions.Count - 1;

    /// <summary>A loss may or may not raise it.</summary>
    public int LeaderEpoch { get; set; }

    public void LoseFrom(long offset) => _versions.Add(Entries[..(int)offset]);

    /// <summary>A record's timestamp encodes how many losses came before it.</summary>
    public void Add(Entry entry) =>
        Entries.Add(
            Losses == 0 || entry.Message is not { } message
                ? entry
                : entry with
                {
                    LeaderEpoch = LeaderEpoch,
                    Message = new()
                    {
                        Key = message.Key,
                        Value = message.Value,
                        Timestamp = new(SimulatedEvents.TimestampMs + Losses, TimestampType.LogAppendTime),
                    },
                }
        );

    /// <summary>The record that was logged at this offset and time, even if it is lost. Otherwise a marker.</summary>
    public Entry Find(long offset, long loggedAtUs) =>
        _versions
            .ElementAtOrDefault((int)((loggedAtUs / 1000) - SimulatedEvents.TimestampMs))
            ?.ElementAtOrDefault((int)offset)
        ?? default;

    public long Start { get; private set; }

    public long End => Entries.Count;

    public void RemoveBefore(long offset) => Start = Math.Clamp(offset, Start, End);
}

/// <summary>
/// The topic's partitions and their metadata. The broker keeps records and their order, and the poller simulates the
/// records that clients skip.
/// </summary>
sealed class SimulatedBroker(World world) : ITopicMetadata
{
    public const int PartitionsMax = 5;

    const int InitialPartitions = 3;

    public static string Topic => Topics.EfficiencyEvents;

    readonly Actor _cluster = world.NewActor("cluster");
    int _incarnation;
    int _nextNumber;

    public List<SimulatedLog> All { get; } = [];

    public SimulatedLog[] Logs { get; private set; } = [];

    public string TopicId => Logs[0].TopicId;

    public void CreateTopic()
    {
        var id = $"topic-{++_incarnation}";
        Logs = [.. Enumerable.Range(0, Math.Max(InitialPartitions, Logs.Length)).Select(p => new SimulatedLog(id, p))];
        All.AddRange(Logs);
    }

    public SimulatedLog AddPartition()
    {
        var log = new SimulatedLog(TopicId, Logs.Length)
        {
            IsAddedLater = world.Store.KnownTopics.ContainsKey(TopicId),
        };
        Logs = [.. Logs, log];
        All.Add(log);
        return log;
    }

    public SimulatedLog? Log(string topicId, int partition) =>
        All.Find(l => l.TopicId == topicId && l.Partition == partition);

    /// <summary>Appends mostly new valid events. The seed's faults decide which other kinds occur.</summary>
    public void Append(SimulatedLog log, int count)
    {
        for (var i = 0; i < count; i++)
        {
            var content = world.Faults.DrawContent();
            var repeats =
                content is Content.Respelled or Content.Conflicting
                || (content == Content.Valid && world.Scheduler.Chance(world.Faults.Repeats));
            var number =
                repeats && _nextNumber > 0
                    ? Math.Max(0, _nextNumber - 1 - world.Scheduler.Random.Next(12))
                    : _nextNumber++;
            log.Add(SimulatedEvents.Of(content, number % SimulatedEvents.Count));
        }
        world.WakePollers();
    }

    public Task<string> ReadIdAsync(string topic) => QueryAsync(() => TopicId);

    public Task<PartitionExtent> ReadExtentAsync(TopicPartition partition) =>
        QueryAsync(() =>
            new PartitionExtent(Logs[partition.Partition.Value].Start, Logs[partition.Partition.Value].End)
        );

    public Task<int> CountPartitionsAsync(string topic) => QueryAsync(() => Logs.Length);

    public Task<IRecordScanner> NewScanner(TopicPartition partition, CancellationToken _) =>
        Task.FromResult<IRecordScanner>(new Scanner(this, partition.Partition));

    sealed class Scanner(SimulatedBroker broker, int partition) : IRecordScanner
    {
        SimulatedLog Log => broker.Logs[partition];

        public Task<long> ReadStableEndAsync() => broker.QueryAsync(() => Log.End);

        public Task<List<ScannedRecord>> ReadAsync(long from, long next, CancellationToken cancellationToken) =>
            broker.QueryAsync(() =>
                from < Log.Start || next > Log.End
                    ? throw new TopicUnavailableException("the range is outside the partition")
                    : Enumerable
                        .Range((int)from, (int)(next - from))
                        .Where(offset => Log.Entries[offset].Message is not null)
                        .Select(offset => ScannedRecord.From(offset, Log.Entries[offset].Message!))
                        .ToList()
            );

        public void Dispose() { }
    }

    /// <summary>Returns the state at the time of the request. The response may be delayed.</summary>
    Task<T> QueryAsync<T>(Func<T> read) =>
        _cluster.StartAsync(async () =>
        {
            if (world.Scheduler.Chance(world.Faults.ClusterUnavailable))
            {
                world.Cover(Transition.TopicUnavailable);
                throw new TopicUnavailableException("the cluster does not say");
            }
            var response = read();
            if (world.Scheduler.Chance(world.Faults.Slow))
                await Task.Delay(
                    world.Scheduler.UpTo(TimeSpan.FromSeconds(3)),
                    world.Scheduler.Clock,
                    CancellationToken.None
                );
            return response;
        });
}
