using Pipeline.Hosting.Engines;
using Pipeline.Hosting.Settings;
using Pipeline.Operations.Instances;

namespace Pipeline.Operations.Discovery;

static class DiscoveryServices
{
    /// <summary>For every host.</summary>
    public static void AddRegistration<TWorker>(this IServiceCollection services)
        where TWorker : HeartbeatWorker
    {
        services.AddArea<DiscoveryOptions>(DiscoveryOptions.Section);
        services.AddSingleton<InstanceStore>().AddSingleton<Registration>().AddHostedService<TWorker>();
    }

    /// <summary>For Ingest.</summary>
    public static void AddEngineDiscovery(
        this IServiceCollection services,
        Func<IServiceProvider, IEnumerable<string>> staticEngines
    ) =>
        services
            .AddSingleton(p => ActivatorUtilities.CreateInstance<EngineDirectory>(p, staticEngines(p)))
            .AddSingleton<IEngineDirectory>(p => p.GetRequiredService<EngineDirectory>())
            .AddHostedService<EngineLookupWorker>()
            .AddHostedService<EngineProbeWorker>();
}
