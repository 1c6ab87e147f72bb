using Pipeline.Hosting.Settings;
using Pipeline.Operations.Advisor.Snapshots;
using Pipeline.Operations.Advisor.Tuning;

namespace Pipeline.Operations.Advisor;

static class AdvisorServices
{
    /// <summary>Adds what every host needs to take snapshots and to tune itself.</summary>
    public static void AddAdvisor(this IServiceCollection services, Func<IServiceProvider, SnapshotHost> describeHost)
    {
        services.AddArea<AdvisorOptions>(AdvisorOptions.Section);
        services.AddSingleton(describeHost).AddSingleton<TenantCounter>().AddSingleton<SnapshotTaker>();
        services.AddSingleton<SnapshotStore>().AddSingleton<AutoTuner>().AddHostedService<SnapshotWorker>();
    }
}
