using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Operations.Instances;

namespace Pipeline.Ingest.Status;

/// <summary>Combines Ingest's measurements with the processors' heartbeats. It does no I/O.</summary>
/// <param name="topic">Null if Kafka is unavailable.</param>
/// <param name="database">Null if PostgreSQL is unavailable.</param>
/// <param name="probes">The state of Ingest's own dependencies.</param>
sealed class StatusBuilder(
    string eventsTopic,
    TopicSnapshot? topic,
    DatabaseSnapshot? database,
    IReadOnlyDictionary<string, DependencyState> probes
)
{
    public const string EventsPostgres = "events-postgres";

    const string EventsInflux = "events-influx",
        Running = "running",
        Unknown = "unknown";

    /// <summary>Events up to this age don't count as behind, because a busy pipeline always has some.</summary>
    public static readonly TimeSpan MaxInFlightAge = TimeSpan.FromSeconds(10);

    /// <summary>The largest lag that counts as in flight if the records have no usable timestamp.</summary>
    const int MaxLagWithoutTimestamps = 1000;

    static readonly string[] StatesWorstFirst = ["stopped", "paused", "waiting", "acquiring", Running],
        BreakersWorstFirst = ["open", "half_open", "closed"];

    List<Instance> Instances => field ??= [.. database?.Instances.Where(i => !i.Heartbeat.IsIngest) ?? []];

    bool IsTopicMissing =>
        probes.GetValueOrDefault(Dependencies.Kafka) is { Healthy: false } probe
        && MissingTopic.MatchesMessage(probe.LastError);

    IEnumerable<Heartbeat> LiveHeartbeats => Instances.Where(i => i.IsLive).Select(i => i.Heartbeat);

    /// <summary>The progress of each partition. If two heartbeats list it after a rebalance, the newer wins.</summary>
    List<PartitionProgress> Partitions =>
        field ??= [.. LiveHeartbeats.SelectMany(h => h.Partitions).DistinctBy(p => (p.Consumer, p.Topic, p.Partition))];

    public PipelineStatus Build(DateTimeOffset now)
    {
        var names = Instances.SelectMany(i => i.Heartbeat.Consumers).Order(StringComparer.Ordinal);
        var consumers = names.Prepend(EventsPostgres).Distinct().Select(DescribeConsumer).ToList();
        var (eventsBehind, behindSince) = (consumers[0].Lag, FindOldestUnstored());
        var cause =
            database is null || topic is { Unstored: null } ? "postgres_unavailable"
            : topic is null ? (IsTopicMissing ? "topic_missing" : "kafka_unavailable")
            : consumers[0].State != Running ? consumers[0].State
            : topic.IsBlockedByTransaction ? "open_transaction"
            : null;
        var topics = Partitions.Select(p => p.Topic).Order(StringComparer.Ordinal).Prepend(eventsTopic).Distinct();
        return new PipelineStatus(
            now,
            GetState(eventsBehind, cause, now - behindSince),
            cause,
            eventsBehind,
            eventsBehind > 0 ? behindSince : null,
            database?.DeadLetters.Sum(d => d.Count),
            [.. topics.Select(DescribeTopic)],
            consumers,
            [.. Dependencies.All.Select(name => DescribeStore(name, consumers)).OfType<StoreStatus>()],
            [.. Instances.Select(DescribeProcessor).OrderBy(p => p.Name, StringComparer.Ordinal)]
        );
    }

    /// <param name="age">That of the oldest unstored event, if it is known.</param>
    public static string GetState(long? eventsBehind, string? cause, TimeSpan? age) =>
        eventsBehind switch
        {
            null => Unknown,
            0 => "stored",
            _ => cause is null && (age ?? TimeSpan.Zero) <= MaxInFlightAge ? "storing" : "behind",
        };

    ConsumerStatus DescribeConsumer(string name)
    {
        if (database is null)
            return new ConsumerStatus(name, Unknown, null, null, null, null);
        var partitions = Partitions.FindAll(p => p.Consumer == name);
        var states = partitions.Select(p => p.State).ToHashSet();
        var readsEvents = partitions.Exists(p => p.Topic == eventsTopic);
        if (
            partitions.Count == 0
            || readsEvents && partitions.Count(p => p.Topic == eventsTopic) < topic?.EndOffsets.Count
        )
            states.Add("acquiring");
        var state = LiveHeartbeats.Any(h => h.Consumers.Contains(name))
            ? StatesWorstFirst.FirstOrDefault(states.Contains, Unknown)
            : "not_running";
        return new ConsumerStatus(
            name,
            state,
            partitions.Count,
            SumRates(partitions.Select(p => p.ProcessedPerS)),
            name == EventsPostgres ? CountUnstored(state) : GetLag(partitions),
            partitions.Find(p => p.State == state && p.Error is not null)?.Error
        );
    }

    /// <summary>The partitions that events-postgres reads from topics other than Ingest's own.</summary>
    List<PartitionProgress> OtherEventPartitions =>
        Partitions.FindAll(p => p.Consumer == EventsPostgres && p.Topic != eventsTopic);

    /// <returns>Null if the count is unknown. Zero only if the backlog is certainly empty.</returns>
    long? CountUnstored(string state)
    {
        var events = topic?.Unstored?.Events + OtherEventPartitions.Sum(GetLag);
        return events == 0 && MayUndercount(state) ? null : events;
    }

    /// <summary>
    /// Returns whether the backlog may be larger than measured. For example, the stored offset of a stopped partition
    /// may be beyond its end, which hides new events.
    /// </summary>
    bool MayUndercount(string state) =>
        state == "stopped"
        || topic is { IsTruncated: true }
        || OtherEventPartitions.Exists(p => GetLag(p) is null)
        || state != Running && (database!.HasOtherTopics || OtherEventPartitions.Count > 0);

    /// <summary>Returns whether there may be unstored events that the status doesn't show.</summary>
    public bool IsBacklogUnknown(PipelineStatus status) =>
        status.EventsBehind is null
        || MayUndercount(status.Consumers[0].State)
        || OtherEventPartitions.Exists(p => p.OldestAt is null && GetLag(p) > MaxLagWithoutTimestamps)
        || LiveHeartbeats.Any(h => h.IsEventTopicMissing && h.Consumers.Contains(EventsPostgres));

    DateTimeOffset? FindOldestUnstored() =>
        OtherEventPartitions.Select(p => p.OldestAt).Append(topic?.Unstored?.Oldest).Min();

    long? GetLag(List<PartitionProgress> partitions) =>
        partitions.Count == 0 || partitions.Exists(p => GetLag(p) is null) ? null : partitions.Sum(GetLag);

    /// <summary>
    /// Returns a partition's lag. A consumer that isn't running may not know the end offset. In that case, Ingest uses
    /// its own measurement, which covers only the events topic.
    /// </summary>
    long? GetLag(PartitionProgress partition)
    {
        var end =
            partition.State != Running
            && partition.Topic == eventsTopic
            && topic is not null
            && topic.EndOffsets.TryGetValue(partition.Partition, out var current)
                ? current
                : partition.End;
        return end - partition.Next is { } lag ? Math.Max(0, lag) : null;
    }

    TopicStatus DescribeTopic(string name)
    {
        var partitions = Partitions.FindAll(p => p.Topic == name);
        var consumers = partitions.GroupBy(
            p => p.Consumer,
            (consumer, assigned) => (Name: consumer, Assigned: assigned.ToList())
        );
        if (name != eventsTopic)
            return new TopicStatus(
                name,
                partitions.DistinctBy(p => p.Partition).Count(),
                consumers.Max(c => SumRates(c.Assigned.Select(p => p.AppendedPerS))),
                consumers.Max(c => GetLag(c.Assigned))
            );
        var lags = consumers.Where(c => c.Name != EventsPostgres).Select(c => GetLag(c.Assigned));
        return new TopicStatus(
            name,
            topic?.EndOffsets.Count,
            SumRates([topic?.RatePerS]),
            topic?.Unstored is { } unstored ? lags.Append(unstored.Events).Max() : null
        );
    }

    /// <returns>Null if no host uses the store.</returns>
    StoreStatus? DescribeStore(string name, List<ConsumerStatus> consumers)
    {
        var states = LiveHeartbeats
            .Select(h => h.Health.Dependencies.GetValueOrDefault(name))
            .Prepend(probes.GetValueOrDefault(name))
            .OfType<DependencyState>()
            .ToList();
        if (states.Count == 0)
            return null;
        var breakers = LiveHeartbeats.Select(h => h.Health.Breakers.GetValueOrDefault(name)).ToLookup(b => b?.State);
        var failed = states.Find(s => !s.Healthy);
        var writer = consumers.Find(c =>
            (name, c.Consumer) is (Dependencies.Postgres, EventsPostgres) or (Dependencies.Influx, EventsInflux)
        );
        return new StoreStatus(
            name,
            failed is null,
            failed is null ? Math.Round(states.Max(s => s.LatencyMs), 1) : null,
            BreakersWorstFirst.FirstOrDefault(breakers.Contains),
            name == Dependencies.Kafka ? SumRates([topic?.RatePerS]) : writer?.RatePerS,
            writer?.Lag,
            failed?.LastError ?? breakers["open"].FirstOrDefault()?.LastError
        );
    }

    static ProcessorStatus DescribeProcessor(Instance instance)
    {
        var (h, seenAt, isLive) = instance;
        return new(h.Name, isLive, h.Version, h.Roles, h.StartedAt, seenAt);
    }

    static double? SumRates(IEnumerable<double?> rates) =>
        rates.OfType<double>().ToList() is { Count: > 0 } known ? Math.Round(known.Sum(), 1) : null;
}
