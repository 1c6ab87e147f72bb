using Confluent.Kafka;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Ingest.Backlog;

/// <summary>
/// Measures the backlog by comparing the topic's offsets with those that events-postgres has stored. Not thread-safe.
/// </summary>
sealed class BacklogProbe(
    StoredOffsetReader offsetReader,
    TopicBacklog backlog,
    TimeProvider clock,
    ILogger<BacklogProbe> log
)
{
    static readonly TimeSpan RetentionRefreshInterval = TimeSpan.FromMinutes(1),
        AgeRefreshInterval = TimeSpan.FromSeconds(10);

    /// <summary>After this timeout, the probe uses the last known stored offsets.</summary>
    static readonly TimeSpan PostgresTimeout = TimeSpan.FromSeconds(3);

    readonly BacklogAgeTracker _ageTracker = new(clock);
    readonly RateMeter _accepted = new(clock, intervals: 1);
    StoredOffsets _stored = StoredOffsets.Unknown("");
    Task<StoredOffsets?>? _pendingRead;
    List<OpenTransaction> _previouslyOpen = [];
    long? _retentionReadAt,
        _ageMeasuredAt;
    bool _isRejecting;

    /// <exception cref="KafkaException">The broker doesn't respond.</exception>
    public async Task ProbeAsync(TopicInspector topic, CancellationToken cancellationToken)
    {
        var description = await topic.DescribeAsync();
        backlog.TopicId = description.Id;
        if (IsDue(_retentionReadAt, RetentionRefreshInterval))
            await RefreshRetentionAsync(topic);
        // 1. Start reading the stored offsets. Records that are stored later count as backlog until the next read.
        _pendingRead ??= ReadStoredOffsetsAsync(description.Id, cancellationToken);
        // 2. Read the start and end offset of each partition from Kafka.
        var ranges = await topic.GetOffsetRangesAsync(description.Partitions);
        if (_pendingRead.IsCompleted)
        {
            _stored = await _pendingRead ?? _stored;
            _pendingRead = null;
        }
        // Wait for PostgreSQL only for a new topic id, which has no earlier offsets to fall back on.
        if (_stored.TopicId != description.Id)
            _stored = await ReadStoredOffsetsAsync(description.Id, cancellationToken)
                ?? await ReadCommittedOffsetsAsync(topic, description);
        backlog.Offsets = new SeenLogs(topic.Topic, clock.GetUtcNow(), SeenLog.Of(ranges, _stored.NextOffsets));
        // 3. Update the capacity that the producers check.
        UpdateCapacity(description, ranges);
        if (!IsDue(_ageMeasuredAt, AgeRefreshInterval))
            return;
        backlog.RecordsPerSecond = _ageTracker.GetAppendRate(ranges);
        backlog.AcceptedPerSecond = _accepted.Add(backlog.AcceptedTotal);
        (backlog.Unstored, backlog.StoreDeadline) = await _ageTracker.MeasureAsync(
            topic,
            backlog.Retention!.TimeMs,
            ranges,
            _stored.NextOffsets
        );
        await FindOpenTransactionsAsync(topic, ranges);
        _ageMeasuredAt = clock.GetTimestamp();
    }

    /// <summary>
    /// Finds open transactions by the last stable offset, which stays at the first record of a partition's oldest open
    /// transaction.
    /// </summary>
    async Task FindOpenTransactionsAsync(TopicInspector topic, Dictionary<int, OffsetRange> ranges)
    {
        var stableEnds = backlog.Unstored!.Events > 0 ? await topic.GetLastStableOffsetsAsync(ranges.Keys) : [];
        var open = stableEnds
            .Where(stable => stable.Value >= 0 && stable.Value < ranges[stable.Key].End)
            .Select(stable => new OpenTransaction(stable.Key, stable.Value))
            .OrderBy(transaction => transaction.Partition)
            .ToList();
        backlog.OpenTransactions = [.. open.Intersect(_previouslyOpen)];
        _previouslyOpen = open;
    }

    async Task RefreshRetentionAsync(TopicInspector topic)
    {
        var retention = await topic.GetRetentionAsync();
        if (retention != backlog.Retention)
        {
            log.RetentionDetected(retention.Bytes, retention.TimeMs, retention.InMemory);
            if (retention.Warning is { } warning)
                log.TopicMayLoseEvents(warning);
        }
        backlog.Retention = retention;
        _retentionReadAt = clock.GetTimestamp();
    }

    void UpdateCapacity(DescribedTopic description, Dictionary<int, OffsetRange> ranges)
    {
        if (backlog.Retention!.Bytes is not { } bytes)
        {
            backlog.Capacity = null;
            return;
        }
        var capacity = backlog.Capacity;
        if (
            capacity is null
            || (capacity.TopicId, capacity.Partitions, capacity.RetentionBytes)
                != (description.Id, description.Partitions, bytes)
        )
            capacity = new TopicCapacity(
                description.Id,
                description.Partitions,
                bytes,
                backlog.Retention.InMemory,
                clock
            );
        // Count the closed partitions first, because the update may reopen them.
        var closed = capacity.ClosedPartitions;
        if (closed > 0 && !_isRejecting)
            log.PartitionsClosed(closed, capacity.Partitions, capacity.BacklogBytes, bytes);
        capacity.Update(ranges, _stored.NextOffsets);
        if (_isRejecting && capacity.ClosedPartitions == 0)
            log.PartitionsReopened();
        _isRejecting = capacity.ClosedPartitions > 0;
        backlog.Capacity = capacity;
    }

    /// <returns>Null if the query fails or times out.</returns>
    async Task<StoredOffsets?> ReadStoredOffsetsAsync(string topicId, CancellationToken cancellationToken)
    {
        try
        {
            using var deadline = new CancellationTokenSource(PostgresTimeout, clock);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
            return new StoredOffsets(topicId, await offsetReader.ReadAsync(topicId, linked.Token));
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>
    /// Reads the consumer group's committed offsets from Kafka, as a fallback for a host that starts while PostgreSQL
    /// is unavailable. Without committed offsets, the whole topic counts as backlog.
    /// </summary>
    static async Task<StoredOffsets> ReadCommittedOffsetsAsync(TopicInspector topic, DescribedTopic description)
    {
        try
        {
            return new StoredOffsets(description.Id, await topic.GetCommittedOffsetsAsync(description.Partitions));
        }
        catch (KafkaException)
        {
            return StoredOffsets.Unknown(description.Id);
        }
    }

    bool IsDue(long? lastRunAt, TimeSpan interval) => lastRunAt is not { } at || clock.GetElapsedTime(at) >= interval;

    /// <param name="NextOffsets">The first offset that is not stored, by partition.</param>
    sealed record StoredOffsets(string TopicId, IReadOnlyDictionary<int, long> NextOffsets)
    {
        public static StoredOffsets Unknown(string topicId) => new(topicId, new Dictionary<int, long>());
    }
}
