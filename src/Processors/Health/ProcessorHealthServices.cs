using Pipeline.Hosting.Health;
using Pipeline.Operations.Discovery;
using Pipeline.Processors.Servers;

namespace Pipeline.Processors.Health;

static class ProcessorHealthServices
{
    public static void AddHealth(this IServiceCollection services)
    {
        services.AddSingleton<KafkaProbe>().AddSingleton<ClockSkew>().AddSingleton<TopicSettingChecks>();
        services.AddDependency(Dependencies.Kafka, p => p.GetRequiredService<KafkaProbe>().ProbeAsync);
        services.AddDependency(Dependencies.Postgres, p => p.GetRequiredService<ClockSkew>().ProbeAsync);
        services.AddDependencyWatch();
        services
            .AddSingleton<IServerStateReader, KafkaStateReader>()
            .AddSingleton<IServerStateReader, PostgresStateReader>();
        services.AddSingleton<Readiness>().AddHealthChecks().AddCheck<Readiness>("ready");
        services.AddSingleton<HealthDetails>().AddSingleton<ProgressMeter>().AddSingleton<ServerStates>();
        services.AddSingleton<ServerStateMonitor>().AddHostedService(p => p.GetRequiredService<ServerStateMonitor>());
        services.AddSingleton<SharedGroupMonitor>().AddHostedService(p => p.GetRequiredService<SharedGroupMonitor>());
        services.AddRegistration<ProcessorHeartbeat>();
    }
}
