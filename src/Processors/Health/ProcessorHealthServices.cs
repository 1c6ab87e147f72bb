using Pipeline.Hosting.Health;
using Pipeline.Operations.Discovery;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Servers;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Processors.Health;

static class ProcessorHealthServices
{
    public static void AddHealth(this IServiceCollection services)
    {
        services.AddSingleton<KafkaProbe>().AddSingleton<ClockSkew>();
        services.AddDependency(Dependencies.Kafka, p => p.GetRequiredService<KafkaProbe>().ProbeAsync);
        services.AddDependency(Dependencies.Postgres, p => p.GetRequiredService<ClockSkew>().AskAsync);
        services.AddDependencyWatch();
        services.AddSingleton<IServerStates, KafkaStates>().AddSingleton<IServerStates, PostgresState>();
        services.AddSingleton<Readiness>().AddHealthChecks().AddCheck<Readiness>("ready");
        services.AddSingleton<HealthDetails>().AddSingleton<ProgressMeter>();
        services.AddSingleton<ServerStateMonitor>().AddHostedService(p => p.GetRequiredService<ServerStateMonitor>());
        services.AddSingleton<SharedGroupMonitor>().AddHostedService(p => p.GetRequiredService<SharedGroupMonitor>());
        services.AddRegistration<ProcessorHeartbeat>();
    }

    /// <summary>Runs from the start, so it rejects a broker without topic ids as soon as that responds.</summary>
    sealed class KafkaProbe(TopicDescriber describer, NeededTopics topics, ProcessEnd end)
    {
        public async Task ProbeAsync(CancellationToken cancellationToken)
        {
            try
            {
                await describer.ReadIdsAsync(topics.Names, Dependency.AnswerWithin, cancellationToken);
            }
            catch (NoTopicIdsException e)
            {
                end.RejectBroker(e.Message);
                throw;
            }
        }
    }
}
