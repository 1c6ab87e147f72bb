using Pipeline.Hosting;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Retention;
using Pipeline.Operations.Undo;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Replays;
using Pipeline.Reporting.Plans;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.AnnotationTasks.Following;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Ledger;
using Pipeline.Sinks.Postgres.Queues;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Processors.Events;

static class EventServices
{
    public const string Sessions = "events-postgres";

    /// <summary>Adds the events-postgres role, with the background workers that maintain its tables.</summary>
    public static void AddEventsPostgres(this IServiceCollection services)
    {
        services.AddFloodReporter();
        services.AddSessions(Sessions);
        services.AddSingleton<NewEventStore>(p => StoreOf(p));
        services.AddSingleton<LiveWork>().AddSingleton<StoredBatchReporter>().AddConsumer<EventsPostgresProcessor>();
        services.AddSingleton<CompactionGaps>();
        services.AddErasure<PostgresErasureTarget>();
        services.AddHostedService<Operations.Erasure.Postgres.MissedErasureWorker>();
        services.AddUndo();
        services.AddSingleton<ReadReplayRevisions>(
            (session, lagMax, cancellationToken) => FollowedReplays.ReadAsync(session, cancellationToken, lagMax)
        );
        services.AddDailyRollup(p => p.GetRequiredService<ProcessorsOptions>().DaysInterval);
        services.AddTaskFollower(p => p.GetRequiredService<ProcessorsOptions>().TaskTimesInterval);
        services.AddHostedService<ConservationWatch>().AddHostedService<ChecksumCleanupWorker>();
        services.AddSingleton<StoredForecasts>().AddHostedService<ForecastWorker>();
        services.AddRetention();
        services.AddSingleton<PoisonRecords>().AddSingleton<LiveOutcomes>();
        services.AddHostedService<ReplayConsumers>().AddReplays();
    }

    /// <summary>
    /// Creates a factory for event stores, with a unique owner name. Each partition is owned through one PostgreSQL
    /// session.
    /// </summary>
    /// <param name="replay">The revision that a replay writes to, or null for the live revision.</param>
    public static NewEventStore StoreOf(IServiceProvider services, string? replay = null)
    {
        var (sessions, kafka, armed) = (
            services.GetRequiredKeyedService<Npgsql.NpgsqlDataSource>(Sessions),
            services.GetRequiredService<KafkaOptions>(),
            services.GetRequiredService<Failpoints>().Of<ArmedPoint>()
        );
        var (owner, seal) = (ProcessName.New(), services.GetRequiredService<DeadLetterCipher>());
        return topic => new PostgresEventStore(
            sessions,
            new PartitionOwnership(
                new OwnershipRules(owner, kafka.AcceptNewLogs || replay is not null, topic.Tenant) { Replay = replay }
            ),
            armed,
            seal
        );
    }

    /// <summary>
    /// Adds the events-influx role. Without InfluxDB, it consumes nothing, and only keeps erasures from waiting forever
    /// for a store that no processor uses.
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
        services.AddSingleton<PointWriter>().AddConsumer<EventsInfluxProcessor>();
        services.AddSingleton<InfluxErasure>().AddErasure<InfluxErasureTarget>();
        services.AddPointRetention();
        services.AddPointRewrites<RowPoints>();
    }
}
