using Confluent.Kafka;
using Npgsql;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Events;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Health;

static class IngestHealthServices
{
    public static void AddHealth(this IServiceCollection services)
    {
        services.AddSingleton<Readiness>().AddSingleton<KafkaState>().AddSingleton<KafkaProbe>();
        services.AddSingleton<HealthDetails>().AddSingleton<DeliveryHealthReader>();
        services.AddDependency(Dependencies.Kafka, p => _ => p.GetRequiredService<KafkaProbe>().ProbeAsync());
        services.AddSingleton(p =>
        {
            var skew = ActivatorUtilities.CreateInstance<ClockSkew>(p);
            skew.SecondaryPool = p.GetRequiredKeyedService<NpgsqlDataSource>(QueryPool.Key);
            return skew;
        });
        services.AddDependency(Dependencies.Postgres, p => p.GetRequiredService<ClockSkew>().ProbeAsync);
        services.AddDependencyWatch();
    }

    /// <summary>
    /// Probes Kafka over the producer's own connections, which are the ones that events use. It calls GetMetadata,
    /// because DescribeTopics never completes while a partition has no in-sync replica, even though the other
    /// partitions can still accept events.
    /// </summary>
    sealed class KafkaProbe(EventProducer producer, KafkaOptions options, KafkaState state)
    {
        public async Task ProbeAsync()
        {
            Metadata metadata;
            try
            {
                metadata = await Task.Run(() => producer.GetMetadata(options.EventsTopic, Dependency.AnswerWithin));
            }
            catch (KafkaException e) when (state.LastError is { } cause)
            {
                // The exception says that no broker is reachable, but not why.
                throw new InvalidOperationException($"{e.Message}: {cause.LastError}", e);
            }
            var topic = metadata.Topics[0];
            if (MissingTopic.MatchesError(topic.Error))
                throw new InvalidOperationException(
                    new MissingTopic(options.EventsTopic, nameof(options.EventsTopic), topic.Error.Code).Message
                );
            if (topic.Error.IsError)
                throw new InvalidOperationException(topic.Error.Reason);
            state.UnderReplicatedPartitions = topic.Partitions.Count(p => p.InSyncReplicas.Length < p.Replicas.Length);
        }
    }
}
