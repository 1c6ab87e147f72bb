using Pipeline.Features.Statistics.Completeness;
using Pipeline.Hosting.Resilience;

namespace Pipeline.Ingest.Status;

/// <summary>Shows whether accepted events are stored, and each component's state. Unknown values are null.</summary>
/// <param name="State">stored, storing (events arrived in the last 10 seconds), behind or unknown.</param>
/// <param name="Cause">
/// The reason why events are not being stored or counted: postgres_unavailable, kafka_unavailable, topic_missing,
/// open_transaction, mapping_waiting, or the state of events-postgres if it isn't running.
/// </param>
/// <param name="EventsBehind">Events that are in Kafka but not in PostgreSQL, and records that aren't mapped yet.</param>
/// <param name="BehindSince">When the oldest unstored event reached Kafka.</param>
/// <param name="OpenDeadLetters">The total for all tenants and consumers.</param>
sealed record PipelineStatus(
    DateTimeOffset At,
    string State,
    string? Cause,
    long? EventsBehind,
    DateTimeOffset? BehindSince,
    long? OpenDeadLetters,
    IReadOnlyList<TopicStatus> Topics,
    IReadOnlyList<ConsumerStatus> Consumers,
    IReadOnlyList<StoreStatus> Stores,
    IReadOnlyList<ProcessorStatus> Processors
)
{
    /// <summary>
    /// Whether incomplete_reasons is empty. Unlike <c>state</c>, it covers losses and background work.
    /// </summary>
    public bool IsComplete => IncompleteReasons.Count == 0;

    public IReadOnlyList<IncompleteReason> IncompleteReasons { get; init; } = [IncompleteReason.BacklogUnknown];
}

/// <param name="RatePerS">Records appended per second, over about 10 seconds.</param>
/// <param name="Lag">The lag of the consumer that is furthest behind.</param>
sealed record TopicStatus(string Topic, int? Partitions, double? RatePerS, long? Lag);

/// <param name="State">
/// The worst state of the consumer's partitions (stopped, paused, waiting, acquiring, running), not_running or unknown.
/// </param>
/// <param name="Partitions">The number of partitions that are assigned to the consumer.</param>
/// <param name="RatePerS">Records processed per second, over about 10 seconds.</param>
/// <param name="Lag">Records that the consumer has not processed yet.</param>
sealed record ConsumerStatus(
    string Consumer,
    string State,
    int? Partitions,
    double? RatePerS,
    long? Lag,
    string? Error
);

/// <param name="Store">kafka, postgres, influxdb or rabbitmq.</param>
/// <param name="IsAvailable">Whether the store responds to this Ingest and to every processor that uses it.</param>
/// <param name="LatencyMs">The duration of the slowest host's last probe.</param>
/// <param name="Breaker">The worst state of the processors' circuit breakers: open, half_open or closed.</param>
/// <param name="RatePerS">Events written per second.</param>
/// <param name="Lag">Events that are waiting to be written.</param>
sealed record StoreStatus(
    string Store,
    bool IsAvailable,
    double? LatencyMs,
    string? Breaker,
    double? RatePerS,
    long? Lag,
    string? Error
);

/// <param name="Name">The machine's name and the process id.</param>
/// <param name="IsLive">Whether the processor's last heartbeat is at most 15 seconds old.</param>
sealed record ProcessorStatus(
    string Name,
    bool IsLive,
    string Version,
    IReadOnlyList<string> Roles,
    DateTimeOffset StartedAt,
    DateTime SeenAt
);
