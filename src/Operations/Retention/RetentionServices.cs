using Pipeline.Hosting.Settings;
using Pipeline.Sinks.Influx;

namespace Pipeline.Operations.Retention;

static class RetentionServices
{
    public const string Sessions = "retention";

    /// <summary>The settings, state and metrics, which every processor has whatever its roles are.</summary>
    public static void AddRetentionStatus(this IServiceCollection services)
    {
        services.AddArea<RetentionOptions>(RetentionOptions.Section);
        services.AddSingleton<RetentionMetrics>().AddSingleton<RetentionStatus>().AddSingleton<ManagedTopics>();
    }

    /// <summary>Removes expired data from PostgreSQL.</summary>
    public static void AddRetention(this IServiceCollection services)
    {
        // Dead letters and ledger pages are read in bounded steps, so a timeout is safe.
        services.AddSessions(Sessions, commandTimeout: 300);
        services.AddSingleton<RetentionPass>().AddHostedService<RetentionWorker>();
    }

    /// <summary>Sets the retention period in InfluxDB.</summary>
    public static void AddPointRetention(this IServiceCollection services) =>
        services
            .AddSingleton<InfluxRetention>()
            .AddSingleton<TenantRetention>()
            .AddHostedService<PointRetentionWorker>();
}
