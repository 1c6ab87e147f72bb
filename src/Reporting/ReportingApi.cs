using Pipeline.Reporting.AnnotationTasks;
using Pipeline.Reporting.Attention;
using Pipeline.Reporting.Completeness;
using Pipeline.Reporting.Insights;
using Pipeline.Reporting.Labels;
using Pipeline.Reporting.Names;
using Pipeline.Reporting.Pay;
using Pipeline.Reporting.People;
using Pipeline.Reporting.Performance;
using Pipeline.Reporting.Plans;
using Pipeline.Reporting.Quality;
using Pipeline.Reporting.Statistics;
using Pipeline.Reporting.Team;
using Pipeline.Reporting.UserActivity;
using Pipeline.Sinks.Calendar;

namespace Pipeline.Reporting;

/// <summary>The read path, as Ingest mounts it.</summary>
static class ReportingApi
{
    public static void AddReporting(this IServiceCollection services)
    {
        services.AddSingleton<TeamZones>();
        services.AddUserActivity();
        services.AddPlans();
        services.AddTeam();
        services.AddStatistics().AddQuality().AddInsights().AddPeople().AddNames().AddAnnotationTasks();
        services.AddAttention().AddCompleteness().AddPay();
        services.AddOnQueryPool<AgreementReader>();
    }

    public static void MapReporting(this IEndpointRouteBuilder api)
    {
        // These two also respond while PostgreSQL is unavailable.
        DefinitionsEndpoint.Map(api);
        api.MapPerformance();
        api = api.MapGroup("").AddEndpointFilter<StoreFilter>().AddEndpointFilter<RosterFilter>();
        api.MapStatistics();
        api.MapQuality();
        api.MapAttention();
        api.MapInsights();
        api.MapUserActivity();
        api.MapPeople();
        api.MapPlans();
        api.MapAnnotationTasks();
        api.MapAgreement();
        api.MapNames();
    }
}
