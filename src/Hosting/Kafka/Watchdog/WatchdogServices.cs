using Confluent.Kafka;

namespace Pipeline.Hosting.Kafka.Watchdog;

static class WatchdogServices
{
    /// <summary>Adds the watchdog and the shared admin client. The host provides an <see cref="AdminClientConfig"/>.</summary>
    /// <param name="topics">The topics that the admin client must be able to reach.</param>
    public static void AddKafkaWatchdog(
        this IServiceCollection services,
        Func<IServiceProvider, IReadOnlyList<string>> topics
    )
    {
        services.AddSingleton(p => new SharedClient<IAdminClient>(
            ClusterProbe.CreateAdmin(p.GetRequiredService<AdminClientConfig>())
        ));
        services.AddSingleton(p => ActivatorUtilities.CreateInstance<ClusterProbe>(p, [topics(p)]));
        services.AddSingleton<ClientWatchdog>().AddHostedService(p => p.GetRequiredService<ClientWatchdog>());
    }
}
