using System.Collections.Concurrent;
using Confluent.Kafka;
using Npgsql;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Workers;
using Pipeline.Ingest.Backlog;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Ingest.Events;

/// <summary>The offset range of this process's accepted events in each partition of one topic id.</summary>
sealed class TopicOffsets(string? topicId)
{
    readonly ConcurrentDictionary<int, Bounds> _partitions = new();

    /// <summary>Null until the topic's metadata has been read. Events can be accepted before that.</summary>
    public string? TopicId { get; set; } = topicId;

    /// <summary>
    /// Records an acknowledged offset. No lock is needed, because a producer reports a partition's deliveries on one
    /// thread and in offset order.
    /// </summary>
    public void Add(int partition, long offset) =>
        _partitions.GetOrAdd(partition, static (_, first) => new Bounds(first), offset).Last = offset;

    public List<AcceptedRange> Ranges =>
        [.. _partitions.Select(p => new AcceptedRange(p.Key, p.Value.First, p.Value.Last + 1))];

    sealed class Bounds(long first)
    {
        public long First { get; } = first;

        public long Last { get; set; } = first;
    }
}

/// <summary>
/// Saves the offsets of accepted events to PostgreSQL in the background. If Kafka deletes records before the processors
/// first read a partition, these offsets show whether accepted events were lost.
/// </summary>
sealed class AcceptedOffsets(
    TopicBacklog backlog,
    NpgsqlDataSource database,
    SchemaReady schema,
    KafkaOptions kafka,
    SharedClient<IAdminClient> admin,
    TimeProvider clock,
    ILogger<AcceptedOffsets> log
) : PeriodicWorker(clock, log)
{
    static readonly TimeSpan SaveTimeout = TimeSpan.FromSeconds(5),
        ShutdownSaveTimeout = TimeSpan.FromSeconds(1.5);

    readonly Lock _sync = new();
    TopicOffsets _current = new(null);
    (string? TopicId, List<AcceptedRange> Ranges) _saved = (null, []);

    /// <summary>The accepted offsets for the last known topic id. They are reset when the topic is recreated.</summary>
    public TopicOffsets Current
    {
        get
        {
            lock (_sync)
            {
                var topicId = backlog.TopicId;
                _current.TopicId ??= topicId;
                return _current.TopicId == topicId ? _current : _current = new(topicId);
            }
        }
    }

    protected override TimeSpan Interval => TimeSpan.FromSeconds(5);

    protected override string FailureMessage =>
        "Saving the offsets of accepted events failed and will be retried. The events are not affected.";

    protected override Task PrepareAsync(CancellationToken cancellationToken) => schema.WaitAsync(cancellationToken);

    protected override Task RunOnceAsync(CancellationToken cancellationToken) =>
        SaveAsync(SaveTimeout, cancellationToken);

    /// <summary>
    /// Saves the offsets once more at shutdown. If this fails and the records are lost before the processors first
    /// start, the loss is reported as a note instead of an incident.
    /// </summary>
    protected override async Task FinishAsync() =>
        await SaveAsync(ShutdownSaveTimeout, CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    async Task SaveAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var offsets = Current;
        var ranges = offsets.Ranges;
        if (ranges.Count == 0 || (_saved.TopicId == offsets.TopicId && _saved.Ranges.SequenceEqual(ranges)))
            return;
        using var deadline = new CancellationTokenSource(timeout, Clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        // Delivery reports don't include the topic id, so check that the topic wasn't recreated in the meantime.
        using var topic = new TopicInspector(kafka, Clock, admin);
        var topicId = (await topic.DescribeAsync().WaitAsync(linked.Token)).Id;
        if (topicId == (offsets.TopicId ?? topicId))
            await PartitionBounds
                .RecordAcceptedAsync(database, topic.Topic, topicId, ranges, linked.Token)
                .WaitAsync(linked.Token);
        _saved = (offsets.TopicId, ranges);
    }
}
