using Confluent.Kafka;
using Npgsql;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Transforms;
using Pipeline.Operations.DeadLetters;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Status;

/// <param name="HasOtherTopics">Whether events-postgres has also read topics that Ingest doesn't write to.</param>
sealed record DatabaseSnapshot(
    IReadOnlyList<Instance> Instances,
    IReadOnlyList<OpenDeadLetters> DeadLetters,
    bool HasOtherTopics
);

/// <summary>The measured state of the events topic.</summary>
/// <param name="EndOffsets">The end offset of each partition.</param>
/// <param name="Unstored">Null if PostgreSQL is unavailable.</param>
sealed record TopicSnapshot(IReadOnlyDictionary<int, long> EndOffsets, double? RatePerS, UnstoredSummary? Unstored)
{
    public string Id { get; init; } = "";

    public Dictionary<int, OffsetRange> UnstoredRanges { get; init; } = [];

    /// <summary>Whether a partition ends before its stored offset, as after Kafka was restored.</summary>
    public bool IsTruncated { get; init; }

    /// <summary>Whether another producer's open transaction blocks unstored events.</summary>
    public bool IsBlockedByTransaction { get; init; }
}

/// <param name="Status">The status before the completeness check.</param>
/// <param name="Topic">Null if Kafka is unavailable.</param>
sealed record StatusReading(PipelineStatus Status, TopicSnapshot? Topic, bool IsBacklogUnknown)
{
    /// <summary>Null if PostgreSQL is unavailable.</summary>
    public DatabaseSnapshot? Database { get; init; }
}

/// <summary>
/// Measures the backlog for each request. It can't rely on <see cref="TopicBacklog"/>, which is up to 10 seconds old
/// and keeps its last values during an outage.
/// </summary>
sealed class StatusReader(
    NpgsqlDataSource database,
    InstanceStore instances,
    StoredOffsetReader offsets,
    TopicBacklog backlog,
    MappedLagReader mappedTopics,
    DependencyWatch monitor,
    KafkaOptions kafka,
    SharedClient<IAdminClient> admin,
    TimeProvider clock
)
{
    const string HasOtherTopicsSql = """
        SELECT EXISTS (SELECT FROM pipeline.offsets
            WHERE consumer = 'events-postgres' AND closed_at IS NULL AND topic <> $1)
        """;

    static readonly TimeSpan PostgresTimeout = TimeSpan.FromSeconds(4),
        KafkaTimeout = TimeSpan.FromSeconds(8);

    public async Task<StatusReading> ReadAsync(CancellationToken cancellationToken)
    {
        var mapped = TryReadAsync(
            Dependencies.Postgres,
            KafkaTimeout,
            token => mappedTopics.ReadAsync(null, token),
            cancellationToken
        );
        // Mapped topics come first, so that no record slips between the measurements. An outage must not take twice as long.
        await Task.WhenAny(mapped.WaitAsync(TimeSpan.FromSeconds(1), clock, cancellationToken));
        var reading = await ReadEventTopicsAsync(cancellationToken);
        return reading with { Status = MappedLag.AddTo(reading.Status, await mapped) };
    }

    /// <summary>Leaves out the mapped topics, each of which concerns only one tenant.</summary>
    public async Task<StatusReading> ReadEventTopicsAsync(CancellationToken cancellationToken)
    {
        var now = clock.GetUtcNow();
        var topic = TryReadAsync(Dependencies.Kafka, KafkaTimeout, ReadTopicAsync, cancellationToken);
        var databaseSnapshot = await TryReadAsync(
            Dependencies.Postgres,
            PostgresTimeout,
            ReadDatabaseAsync,
            cancellationToken
        );
        var probes = monitor.Dependencies.Where(d => d.State is not null).ToDictionary(d => d.Name, d => d.State!);
        var builder = new StatusBuilder(kafka.EventsTopic, await topic, databaseSnapshot, probes);
        var status = builder.Build(now);
        return new(status, await topic, builder.IsBacklogUnknown(status)) { Database = databaseSnapshot };
    }

    async Task<DatabaseSnapshot> ReadDatabaseAsync(CancellationToken cancellationToken) =>
        new(
            await instances.ListAsync(cancellationToken),
            // The registered reader uses the pool of the statistics, which slow queries can exhaust.
            await new DeadLetterReader(database).CountOpenAsync(cancellationToken),
            await database.Command(HasOtherTopicsSql, kafka.EventsTopic).SingleAsync<bool>(cancellationToken)
        );

    async Task<TopicSnapshot> ReadTopicAsync(CancellationToken cancellationToken)
    {
        // BacklogMonitor and the watchdog replace the client if it fails.
        using var topic = new TopicInspector(kafka, clock, admin);
        var description = await topic.DescribeAsync();
        var ranges = await topic.GetOffsetRangesAsync(description.Partitions);
        if (ranges.Count < description.Partitions)
            throw new KafkaException(ErrorCode.LeaderNotAvailable);
        // Read the stored offsets after the end offsets, so that events that arrive in between don't count as behind.
        var stored = await TryReadAsync(
            Dependencies.Postgres,
            PostgresTimeout,
            token => ReadStoredOffsetsAsync(description.Id, ranges, token),
            cancellationToken
        );
        var ends = ranges.ToDictionary(r => r.Key, r => r.Value.End);
        if (stored is null)
            return new TopicSnapshot(ends, backlog.RecordsPerSecond, null);
        bool EndsBeforeStoredOffset(KeyValuePair<int, OffsetRange> r) => r.Value.End < stored.GetValueOrDefault(r.Key);
        return new TopicSnapshot(ends, backlog.RecordsPerSecond, await CountUnstoredAsync(topic, ranges, stored))
        {
            Id = description.Id,
            UnstoredRanges = ranges
                .Select(r => (r.Key, Range: r.Value with { Start = stored.GetValueOrDefault(r.Key, r.Value.Start) }))
                .Where(p => p.Range.Start < p.Range.End)
                .ToDictionary(),
            IsBlockedByTransaction = backlog.OpenTransactions.Any(t =>
                stored.GetValueOrDefault(t.Partition) <= t.Offset
            ),
            // Confirm with fresh end offsets, because a busy consumer may have passed the ones that were read earlier.
            IsTruncated =
                ranges.Any(EndsBeforeStoredOffset)
                && (await topic.GetOffsetRangesAsync(description.Partitions)).Any(EndsBeforeStoredOffset),
        };
    }

    /// <summary>
    /// Reads the stored offsets. For a partition that has never been consumed, uses the offset of the first accepted
    /// event if Kafka has already deleted that event.
    /// </summary>
    async Task<IReadOnlyDictionary<int, long>> ReadStoredOffsetsAsync(
        string topicId,
        Dictionary<int, OffsetRange> ranges,
        CancellationToken cancellationToken
    )
    {
        var stored = await offsets.ReadAsync(topicId, cancellationToken);
        var unread = ranges.Where(r => r.Value.Start > 0 && !stored.ContainsKey(r.Key)).ToDictionary();
        if (unread.Count == 0)
            return stored;
        var accepted = await PartitionBounds.ReadAcceptedAsync(database, topicId, cancellationToken);
        return stored
            .Concat(accepted.Where(a => unread.TryGetValue(a.Key, out var r) && a.Value < r.Start))
            .ToDictionary();
    }

    /// <summary>
    /// Counts unstored events. Events that Kafka has deleted are included until an operator accepts the loss.
    /// </summary>
    async Task<UnstoredSummary> CountUnstoredAsync(
        TopicInspector topic,
        Dictionary<int, OffsetRange> ranges,
        IReadOnlyDictionary<int, long> stored
    )
    {
        var events = ranges.Sum(r => Math.Max(0, r.Value.End - stored.GetValueOrDefault(r.Key, r.Value.Start)));
        var unread = ranges
            .Select(r => (r.Key, Next: Math.Max(r.Value.Start, stored.GetValueOrDefault(r.Key))))
            .Where(p => p.Next < ranges[p.Key].End)
            .ToDictionary();
        return new UnstoredSummary(
            events,
            unread.Count == 0 ? null : await topic.GetOldestTimestampAsync(unread, clock.GetUtcNow())
        );
    }

    /// <returns>Null if the server is unavailable or too slow.</returns>
    async Task<T?> TryReadAsync<T>(
        string server,
        TimeSpan timeout,
        Func<CancellationToken, Task<T>> read,
        CancellationToken cancellationToken
    )
        where T : class
    {
        if (monitor.Dependencies.Any(d => d.Name == server && d.State is { Healthy: false }))
            return null;
        try
        {
            return await read(cancellationToken).WaitAsync(timeout, clock, cancellationToken);
        }
        catch (Exception e)
            when (e is KafkaException or TimeoutException or ObjectDisposedException || StoreErrors.TryLog(e))
        {
            return null;
        }
    }
}
