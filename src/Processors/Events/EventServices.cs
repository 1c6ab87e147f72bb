using Pipeline.Operations.Erasure;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Retention;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Replays;
using Pipeline.Processors.Retention;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Postgres.AnnotationTasks.Following;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Ledger;
using Pipeline.Sinks.Postgres.Queues;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Processors.Events;

static class EventServices
{
    public const string DataSourceKey = "events-postgres";

    /// <summary>Adds the events-postgres role, with the background workers that maintain its tables.</summary>
    public static void AddEventsPostgres(this IServiceCollection services)
    {
        services.AddFloodReporter();
        services.AddSessions(DataSourceKey);
        services.AddSingleton<EventStoreFactory>(p => CreateStoreFactory(p));
        services.AddSingleton<LiveLoad>().AddSingleton<StoredBatchReporter>().AddConsumer<EventsPostgresProcessor>();
        services.AddSingleton<CompactionGaps>().AddSingleton<SharedPostgresRounds>();
        services.AddSingleton<PartitionModeFactory>(p =>
            (partition, _) => ActivatorUtilities.CreateInstance<LiveMode>(p, partition)
        );
        services.AddSingleton<KnownUserCheck>().AddErasure<PostgresErasureTarget>();
        services.AddSingleton<ReadReplayRevisions>(
            (session, maxLag, cancellationToken) => FollowedReplays.ReadAsync(session, cancellationToken, maxLag)
        );
        services.AddDailyRollup(p => p.GetRequiredService<ProcessorsOptions>().DaysInterval);
        services.AddTaskFollower(p => p.GetRequiredService<ProcessorsOptions>().TaskTimesInterval);
        services.AddSessions(BlockWorker.SessionsKey, commandTimeout: 300);
        services.AddHostedService<BlockWorker>();
        services.AddHostedService<ConservationMonitor>().AddHostedService<ChecksumCleanupWorker>();
        services.AddHostedService<TopicTrimmer>().AddRetention();
        services.AddSingleton<PoisonRecords>().AddSingleton<LiveOutcomes>();
        services.AddHostedService<ReplayConsumers>().AddReplays();
    }

    /// <summary>
    /// Creates a factory for event stores, with a unique owner name. Each partition is owned through one PostgreSQL
    /// session.
    /// </summary>
    /// <param name="replayRevision">The revision that a replay writes to, or null for the live revision.</param>
    public static EventStoreFactory CreateStoreFactory(IServiceProvider services, string? replayRevision = null)
    {
        var (sessions, kafka, failpoint) = (
            services.GetRequiredKeyedService<Npgsql.NpgsqlDataSource>(DataSourceKey),
            services.GetRequiredService<KafkaOptions>(),
            services.GetRequiredService<Failpoints>().Of<WriteFailpoint>()
        );
        var (owner, cipher) = (ProcessName.Create(), services.GetRequiredService<DeadLetterCipher>());
        return topic => new PostgresEventStore(
            sessions,
            new PartitionOwnership(
                new OwnershipRules(owner, kafka.AcceptNewLogs || replayRevision is not null, topic.Tenant)
                {
                    Replay = replayRevision,
                }
            ),
            failpoint,
            cipher
        );
    }

    /// <summary>
    /// Adds the events-influx role. Without InfluxDB, the role consumes nothing, and only keeps erasures from waiting
    /// forever for InfluxDB.
    /// </summary>
    public static void AddEventsInflux(this IServiceCollection services, bool withInflux)
    {
        if (!withInflux)
        {
            services.AddUnconfiguredStore(ErasureRequests.InfluxDb);
            return;
        }
        services
            .AddSingleton<PoisonRecords>()
            .AddSingleton<TombstoneReader>()
            .AddSingleton<StoredTimes>()
            .AddSingleton<EventsPostgresState>();
        services.AddSingleton<PointWriter>().AddSingleton<InfluxRound>();
        services.AddSingleton<PointFields>().AddSingleton<EventPointReader>();
        services.AddConsumer<EventsInfluxProcessor>(InfluxBatchSize.Choose);
        services.AddSingleton<InfluxErasure>().AddErasure<InfluxErasureTarget>();
        services.AddPointRetention();
        services.AddPointRewrites<RowPointWriter>();
    }
}
