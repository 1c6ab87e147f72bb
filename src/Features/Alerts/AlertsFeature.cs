using Pipeline.Analysis.Schedules.Running;
using Pipeline.Features.Alerts.Sending;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Features.Alerts;

/// <summary>The API of schedules, and sending the alerts of schedules and of the advisor.</summary>
static class AlertsFeature
{
    public static void AddAlerts(this IServiceCollection services) =>
        services
            .AddSingleton<ScheduleStates>()
            .AddSingleton<ScheduleRegistry>()
            .AddSingleton<ScheduleStore>()
            .AddSingleton<Dismissals>()
            .AddSingleton<ScheduleReader>();

    public static void AddAlertSending(this IServiceCollection services) =>
        services.AddSingleton<AlertWorker>().AddHostedService(p => p.GetRequiredService<AlertWorker>());

    public static void MapAlerts(this FeatureRoutes routes)
    {
        ScheduleEndpoints.MapReads(
            routes.Api.MapGroup("schedules").CheckQuery().Needs(Scope.Analyses).AddEndpointFilter<StoreFilter>()
        );
        if (routes.ServesLeads)
            ScheduleEndpoints.MapChanges(
                routes.Audited.MapGroup("schedules").Needs(Scope.Team).AlsoAllows(Scope.Operations)
            );
    }
}
