using Pipeline.Analysis.Schedules.Running;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Features.Alerts;

/// <summary>The API of schedules: their states, and the schedules that are kept in the database.</summary>
static class AlertsFeature
{
    public static void AddAlerts(this IServiceCollection services) =>
        services
            .AddSingleton<ScheduleStates>()
            .AddSingleton<ScheduleRegistry>()
            .AddSingleton<ScheduleStore>()
            .AddSingleton<Dismissals>()
            .AddSingleton<ScheduleReader>();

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
