using Confluent.Kafka;
using Npgsql;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Backlog;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Status;

/// <param name="HasOtherTopics">Whether events-postgres has also read topics that Ingest doesn't write to.</param>
sealed record DatabaseSnapshot(IReadOnlyList<Instance> Instances, long OpenDeadLetters, bool HasOtherTopics);

/// <summary>The events topic.</summary>
/// <param name="Ends">The end of each partition.</param>
/// <param name="Unstored">Null if PostgreSQL is unavailable.</param>
sealed record TopicSnapshot(IReadOnlyDictionary<int, long> Ends, double? RatePerS, Unstored? Unstored)
{
    public string Id { get; init; } = "";

    public Dictionary<int, HeldOffsets> UnstoredRanges { get; init; } = [];

    /// <summary>Whether a partition ends before its stored offset, as after Kafka was restored.</summary>
    public bool IsTruncated { get; init; }

    /// <summary>Whether unstored events wait for another producer's transaction to end.</summary>
    public bool IsHeldByTransaction { get; init; }
}

/// <param name="Status">The status before the completeness check.</param>
/// <param name="Topic">Null if Kafka is unavailable.</param>
sealed record StatusReading(PipelineStatus Status, TopicSnapshot? Topic, bool IsBacklogUnknown);

/// <summary>
/// Measures the backlog for each request. It can't rely on <see cref="TopicBacklog"/>, which is up to 10 seconds old
/// and keeps its last values during an outage.
/// </summary>
sealed class StatusReader(
    NpgsqlDataSource database,
    InstanceStore instances,
    StoredOffsetReader offsets,
    TopicBacklog backlog,
    DependencyWatch watch,
    KafkaOptions kafka,
    SharedClient<IAdminClient> admin,
    TimeProvider clock
)
{
    const string CountsSql = """
        SELECT (SELECT count(*) FROM pipeline.dead_letters WHERE closed_at IS NULL),
            EXISTS (SELECT FROM pipeline.offsets
                WHERE consumer = 'events-postgres' AND closed_at IS NULL AND topic <> $1)
        """;

    static readonly TimeSpan PostgresTimeout = TimeSpan.FromSeconds(4),
        KafkaTimeout = TimeSpan.FromSeconds(8);

    public async Task<StatusReading> ReadAsync(CancellationToken cancellationToken)
    {
        var now = clock.GetUtcNow();
        var topic = TryAsync(Dependencies.Kafka, KafkaTimeout, ReadTopicAsync, cancellationToken);
        var stored = await TryAsync(Dependencies.Postgres, PostgresTimeout, ReadDatabaseAsync, cancellationToken);
        var probes = watch.Dependencies.Where(d => d.State is not null).ToDictionary(d => d.Name, d => d.State!);
        var builder = new StatusBuilder(kafka.EventsTopic, await topic, stored, probes);
        var status = builder.Build(now);
        return new(status, await topic, builder.IsBacklogUnknown(status));
    }

    async Task<DatabaseSnapshot> ReadDatabaseAsync(CancellationToken cancellationToken)
    {
        var (deadLetters, hasOtherTopics) = await database
            .Command(CountsSql, kafka.EventsTopic)
            .SingleAsync<(long, bool)>(cancellationToken);
        var processors = (await instances.ListAsync(cancellationToken)).FindAll(i => !i.Heartbeat.IsIngest);
        return new DatabaseSnapshot(processors, deadLetters, hasOtherTopics);
    }

    async Task<TopicSnapshot> ReadTopicAsync(CancellationToken cancellationToken)
    {
        // BacklogMonitor and the watchdog replace the client if it fails.
        using var topic = new TopicLog(kafka, clock, admin);
        var described = await topic.DescribeAsync();
        var held = await topic.HeldAsync(described.Partitions);
        if (held.Count < described.Partitions)
            throw new KafkaException(ErrorCode.LeaderNotAvailable);
        // Read the stored offsets after the end offsets, so that events that arrive in between don't count as behind.
        var stored = await TryAsync(
            Dependencies.Postgres,
            PostgresTimeout,
            token => ReadStoredAsync(described.Id, held, token),
            cancellationToken
        );
        var ends = held.ToDictionary(h => h.Key, h => h.Value.End);
        if (stored is null)
            return new TopicSnapshot(ends, backlog.RatePerS, null);
        bool EndsEarly(KeyValuePair<int, HeldOffsets> h) => h.Value.End < stored.GetValueOrDefault(h.Key);
        return new TopicSnapshot(ends, backlog.RatePerS, await CountUnstoredAsync(topic, held, stored))
        {
            Id = described.Id,
            UnstoredRanges = held.Select(h =>
                    (h.Key, Range: h.Value with { Start = stored.GetValueOrDefault(h.Key, h.Value.Start) })
                )
                .Where(p => p.Range.Start < p.Range.End)
                .ToDictionary(),
            IsHeldByTransaction = backlog.OpenTransactions.Any(t => stored.GetValueOrDefault(t.Partition) <= t.Offset),
            // Confirm with fresh end offsets, because a busy consumer may have passed the ones that were read earlier.
            IsTruncated = held.Any(EndsEarly) && (await topic.HeldAsync(described.Partitions)).Any(EndsEarly),
        };
    }

    /// <summary>
    /// Reads the stored offsets. For a partition that has never been consumed, uses the offset of the first accepted
    /// event if Kafka has already deleted that event.
    /// </summary>
    async Task<IReadOnlyDictionary<int, long>> ReadStoredAsync(
        string topicId,
        Dictionary<int, HeldOffsets> held,
        CancellationToken cancellationToken
    )
    {
        var stored = await offsets.ReadAsync(topicId, cancellationToken);
        var unread = held.Where(h => h.Value.Start > 0 && !stored.ContainsKey(h.Key)).ToDictionary();
        if (unread.Count == 0)
            return stored;
        var accepted = await PartitionBounds.ReadAcceptedAsync(database, topicId, cancellationToken);
        return stored
            .Concat(accepted.Where(a => unread.TryGetValue(a.Key, out var h) && a.Value < h.Start))
            .ToDictionary();
    }

    /// <summary>Records that Kafka deleted before they were stored count until the loss is accepted.</summary>
    async Task<Unstored> CountUnstoredAsync(
        TopicLog topic,
        Dictionary<int, HeldOffsets> held,
        IReadOnlyDictionary<int, long> stored
    )
    {
        var events = held.Sum(h => Math.Max(0, h.Value.End - stored.GetValueOrDefault(h.Key, h.Value.Start)));
        var unread = held.Select(h => (h.Key, Next: Math.Max(h.Value.Start, stored.GetValueOrDefault(h.Key))))
            .Where(p => p.Next < held[p.Key].End)
            .ToDictionary();
        return new Unstored(events, unread.Count == 0 ? null : await topic.OldestAsync(unread, clock.GetUtcNow()));
    }

    /// <returns>Null if the server is unavailable or too slow.</returns>
    async Task<T?> TryAsync<T>(
        string server,
        TimeSpan timeout,
        Func<CancellationToken, Task<T>> read,
        CancellationToken cancellationToken
    )
        where T : class
    {
        if (watch.Dependencies.Any(d => d.Name == server && d.State is { Healthy: false }))
            return null;
        try
        {
            return await read(cancellationToken).WaitAsync(timeout, clock, cancellationToken);
        }
        catch (Exception e)
            when (e is KafkaException or TimeoutException or ObjectDisposedException || StoreFilter.IsUnavailable(e))
        {
            return null;
        }
    }
}
