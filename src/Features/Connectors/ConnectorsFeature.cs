using Pipeline.Features.Connectors.Api;
using Pipeline.Features.Connectors.Syncing;
using Pipeline.Hosting.Settings;

namespace Pipeline.Features.Connectors;

/// <summary>Pulls work from Label Studio and CVAT. See docs/import/connectors.md.</summary>
static class ConnectorsFeature
{
    public static void AddConnectors(this IServiceCollection services)
    {
        services.AddArea<ConnectorOptions>(ConnectorOptions.Section);
        services
            .AddSingleton<ConnectorStore>()
            .AddSingleton<ConfiguredConnectors>()
            .AddSingleton<TokenCipher>()
            .AddSingleton<ConnectorSetup>()
            .AddSingleton<SyncStore>()
            .AddOnQueryPool<StoredTasks>()
            .AddSingleton<PullDelivery>()
            .AddSingleton<SyncRunner>()
            .AddSingleton<SyncLeases>()
            .AddHostedService(p => p.GetRequiredService<SyncLeases>())
            .AddHostedService<ConnectorWorker>()
            .AddHostedService<ConnectorMetrics>();
    }

    public static void MapConnectors(this FeatureRoutes routes)
    {
        if (routes.ServesOperators)
            ConnectorEndpoints.Map(routes.Audited);
    }
}
