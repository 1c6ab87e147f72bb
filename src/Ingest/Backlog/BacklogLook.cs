using Confluent.Kafka;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Ingest.Backlog;

/// <summary>
/// Measures the backlog by comparing the topic's offsets with those that events-postgres has stored. Not thread-safe.
/// </summary>
sealed class BacklogLook(StoredOffsetReader stored, TopicBacklog backlog, TimeProvider clock, ILogger<BacklogLook> log)
{
    static readonly TimeSpan BoundAge = TimeSpan.FromMinutes(1),
        StoreByAge = TimeSpan.FromSeconds(10);

    /// <summary>While PostgreSQL doesn't respond, the probe uses the last known stored offsets.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    readonly UnreadAge _age = new(clock);
    Places _places = Places.Unknown("");
    Task<Places?>? _reading;
    List<OpenTransaction> _openBefore = [];
    long? _boundAt,
        _ageAt;
    bool _refuses;

    /// <exception cref="KafkaException">The broker doesn't respond.</exception>
    public async Task LookAsync(TopicLog topic, CancellationToken stop)
    {
        var described = await topic.DescribeAsync();
        backlog.TopicId = described.Id;
        if (IsDue(_boundAt, BoundAge))
            await ReadBoundAsync(topic);
        // 1. Start reading the stored offsets. Records that are stored later count as backlog until the next read.
        _reading ??= ReadPlacesAsync(described.Id, stop);
        // 2. Read the start and end offset of each partition from Kafka.
        var held = await topic.HeldAsync(described.Partitions);
        if (_reading.IsCompleted)
        {
            _places = await _reading ?? _places;
            _reading = null;
        }
        // Wait for PostgreSQL only if the topic id is new, because there are no earlier offsets to fall back on.
        if (_places.TopicId != described.Id)
            _places = await ReadPlacesAsync(described.Id, stop) ?? await CommittedPlacesAsync(topic, described);
        backlog.Logs = new SeenLogs(
            topic.Topic,
            clock.GetUtcNow(),
            [.. held.OrderBy(h => h.Key).Select(h => Seen(h.Key, h.Value))]
        );
        // 3. Update the capacity that the producers check.
        Publish(described, held);
        if (!IsDue(_ageAt, StoreByAge))
            return;
        backlog.RatePerS = _age.RateUntil(held);
        (backlog.Unstored, backlog.StoreBy) = await _age.LookAsync(topic, backlog.Bound!.TimeMs, held, _places.Next);
        await FindOpenTransactionsAsync(topic, held);
        _ageAt = clock.GetTimestamp();
    }

    /// <summary>A partition's last stable offset stays at the first record of its oldest open transaction.</summary>
    async Task FindOpenTransactionsAsync(TopicLog topic, Dictionary<int, HeldOffsets> held)
    {
        var stableEnds = backlog.Unstored!.Events > 0 ? await topic.StableEndsAsync(held.Keys) : [];
        var open = stableEnds
            .Where(stable => stable.Value >= 0 && stable.Value < held[stable.Key].End)
            .Select(stable => new OpenTransaction(stable.Key, stable.Value))
            .OrderBy(transaction => transaction.Partition)
            .ToList();
        backlog.OpenTransactions = [.. open.Intersect(_openBefore)];
        _openBefore = open;
    }

    SeenLog Seen(int partition, HeldOffsets held)
    {
        long? next = _places.Next.TryGetValue(partition, out var stored) ? stored : null;
        return new SeenLog(partition, held.Start, next, held.End, Math.Max(0, held.End - (next ?? held.Start)));
    }

    async Task ReadBoundAsync(TopicLog topic)
    {
        var bound = await topic.BoundAsync();
        if (bound != backlog.Bound)
        {
            log.LogIsBounded(bound.Bytes, bound.TimeMs, bound.InMemory);
            if (bound.Warning is { } warning)
                log.LogMayLoseEvents(warning);
        }
        backlog.Bound = bound;
        _boundAt = clock.GetTimestamp();
    }

    void Publish(DescribedTopic described, Dictionary<int, HeldOffsets> held)
    {
        if (backlog.Bound!.Bytes is not { } bytes)
        {
            backlog.Room = null;
            return;
        }
        var room = backlog.Room;
        if (
            room is null
            || (room.TopicId, room.Partitions, room.KeptBytes) != (described.Id, described.Partitions, bytes)
        )
            room = new TopicRoom(described.Id, described.Partitions, bytes, backlog.Bound.InMemory, clock);
        // Count the closed partitions first, because the update may reopen them.
        var closed = room.ClosedPartitions;
        if (closed > 0 && !_refuses)
            log.PartitionsClosed(closed, room.Partitions, room.UnreadBytes, bytes);
        room.Look(held, _places.Next);
        if (_refuses && room.ClosedPartitions == 0)
            log.PartitionsOpen();
        _refuses = room.ClosedPartitions > 0;
        backlog.Room = room;
    }

    /// <returns>Null if the query fails or times out.</returns>
    async Task<Places?> ReadPlacesAsync(string topicId, CancellationToken stop)
    {
        try
        {
            using var deadline = new CancellationTokenSource(Patience, clock);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, deadline.Token);
            return new Places(topicId, await stored.ReadAsync(topicId, either.Token));
        }
        catch (Exception) when (!stop.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>
    /// Reads the consumer group's committed offsets from Kafka, as a fallback for a host that starts while PostgreSQL
    /// is unavailable. Without committed offsets, the whole topic counts as backlog.
    /// </summary>
    static async Task<Places> CommittedPlacesAsync(TopicLog topic, DescribedTopic described)
    {
        try
        {
            return new Places(described.Id, await topic.CommittedAsync(described.Partitions));
        }
        catch (KafkaException)
        {
            return Places.Unknown(described.Id);
        }
    }

    bool IsDue(long? last, TimeSpan interval) => last is not { } at || clock.GetElapsedTime(at) >= interval;

    /// <param name="Next">The first offset that is not stored, by partition.</param>
    sealed record Places(string TopicId, IReadOnlyDictionary<int, long> Next)
    {
        public static Places Unknown(string topicId) => new(topicId, new Dictionary<int, long>());
    }
}
