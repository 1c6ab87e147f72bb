using Confluent.Kafka;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Consuming.Rounds;
using Pipeline.Processors.Replays;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.Events;

/// <summary>
/// Stores events in PostgreSQL exactly once. Every offset of the event topics gets one outcome, such as a row, a
/// duplicate or a dead letter.
/// </summary>
/// <param name="postgres">The circuit breaker that every use of PostgreSQL goes through.</param>
/// <param name="round">Null for a replay, whose batches have their own transactions.</param>
sealed class EventsPostgresProcessor(
    KafkaOptions kafka,
    ITopicMetadata metadata,
    EventStoreFactory createStore,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    ParseGuard parseGuard,
    ProcessorsOptions options,
    TimeProvider clock,
    ILogger<EventsPostgresProcessor> logger,
    PartitionModeFactory createMode,
    SharedPostgresRounds? round = null
) : IProcessor
{
    public string Name => Roles.EventsPostgres;

    public IReadOnlyList<string> TopicNames { get; } = [.. kafka.Events.Select(t => t.Name)];

    public IRoundProcessor? RoundProcessor => round;

    /// <summary>Creates a processor that stores the same events in a replay's revision.</summary>
    public EventsPostgresProcessor ForReplay(EventStoreFactory replayStore, LiveOutcomes liveOutcomes) =>
        new(
            kafka,
            metadata,
            replayStore,
            postgres,
            parseGuard.ForReplay(clock),
            options,
            clock,
            logger,
            (partition, replayMetadata) => new ReplayMode(partition, replayMetadata, liveOutcomes)
        );

    public IPartitionProcessor Open(TopicPartition partition, IRecordSource source) => OpenWith(metadata, partition);

    public IPartitionProcessor OpenWith(ITopicMetadata topicMetadata, TopicPartition partition)
    {
        // A replay also stores the live revision's events from topics that are no longer configured.
        var topic = kafka.Events.FirstOrDefault(t => t.Name == partition.Topic)
            ?? new TopicOptions { Name = partition.Topic };
        var writer = new EventWriter(createStore(topic));
        return new PostgresPartition(
            partition,
            topic,
            topicMetadata,
            writer,
            postgres,
            parseGuard,
            options,
            clock,
            logger,
            createMode(partition, topicMetadata)
        );
    }
}

/// <summary>Creates the store for one partition of a topic.</summary>
delegate IEventStore EventStoreFactory(TopicOptions topic);
