using Pipeline.Features.Labels.Agreement;
using Pipeline.Features.Pay;
using Pipeline.Features.People.Calendar;
using Pipeline.Features.People.Names;
using Pipeline.Features.People.Team;
using Pipeline.Features.Progress.AnnotationTasks;
using Pipeline.Features.Progress.Attention;
using Pipeline.Features.Progress.Plans;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.Insights;
using Pipeline.Features.Statistics.Performance;
using Pipeline.Features.Statistics.Quality;
using Pipeline.Features.Statistics.Reports;
using Pipeline.Features.Statistics.UserActivity;
using Pipeline.Features.Statistics.Workloads;

namespace Pipeline.Features;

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
