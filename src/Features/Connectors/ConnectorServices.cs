using Pipeline.Features.Connectors.Api;
using Pipeline.Features.Connectors.Syncing;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Hosting;

namespace Pipeline.Features.Connectors;

static class ConnectorServices
{
    /// <summary>The host must also add the importers, and register an <see cref="IEventsTopic"/>.</summary>
    public static IServiceCollection AddConnectors(this IServiceCollection services)
    {
        services.AddArea<ConnectorOptions>(ConnectorOptions.Section);
        return services
            .AddSingleton<ConnectorStore>()
            .AddSingleton<ConfiguredConnectors>()
            .AddSingleton<TokenCipher>()
            .AddSingleton<ConnectorSetup>()
            .AddSingleton<SyncStore>()
            .AddOnQueryPool<StoredTasks>()
            .AddSingleton<PullDelivery>()
            .AddSingleton<StorageWait>()
            .AddSingleton<SyncRunner>()
            .AddSingleton<SyncLeases>()
            .AddHostedService(p => p.GetRequiredService<SyncLeases>())
            .AddHostedService<ConnectorWorker>()
            .AddHostedService<ConnectorMetrics>();
    }
}
