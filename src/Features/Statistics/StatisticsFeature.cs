using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.Efficiency;
using Pipeline.Features.Statistics.Events;
using Pipeline.Features.Statistics.Insights;
using Pipeline.Features.Statistics.Outliers;
using Pipeline.Features.Statistics.PayableHours;
using Pipeline.Features.Statistics.Performance;
using Pipeline.Features.Statistics.Quality;
using Pipeline.Features.Statistics.Reports;
using Pipeline.Features.Statistics.Timesheets;
using Pipeline.Features.Statistics.ToolErrors;
using Pipeline.Features.Statistics.UserActivity;
using Pipeline.Features.Statistics.Workloads;
using Pipeline.Sinks.EventQueries;

namespace Pipeline.Features.Statistics;

/// <summary>
/// Metrics by person, project and tool, custom events, timesheets and exports. See docs/reference/work-metrics.md.
/// </summary>
static class StatisticsFeature
{
    /// <summary>The host must also register an <see cref="IPendingWork"/>.</summary>
    public static void AddStatistics(this IServiceCollection services, IConfiguration configuration)
    {
        services
            .AddReader<MetricsReader>()
            .AddReader<EfficiencyReader>()
            .AddReader<MemberReader>()
            .AddReader<RawCountsReader>()
            .AddOnQueryPool<MaxDurationStore>()
            .AddReader<MemberMetricsReader>();
        services
            .AddReader<DirectoryReader>()
            .AddReader<TimesheetReader>()
            .AddReader<WorkDayReader>()
            .AddReader<PayableTimeReader>()
            .AddSingleton<PayReader>()
            .AddReader<WorkloadReader>()
            .AddReader<PeopleMetricsReader>()
            .AddReader<TimesheetEntries>();
        services
            .AddReader<TaskBacklogReader>()
            .AddReader<MissingWorkReader>()
            .AddReader<ImportGapReader>()
            .AddReader<OutlierReader>()
            .AddSingleton<OutlierStore>()
            .AddReader<CompletenessCheck>();
        services.AddReader<QualityReader>();
        services.AddReader<WorkPatternReader>();
        services.AddReader<TimelineReader>();
        services.AddReader<ErrorMessageReader>();
        services.AddReader<EventQueryReader>().AddReader<EventCompletenessCheck>();
        services.AddPerformance(configuration);
    }

    public static void MapStatistics(this FeatureRoutes routes)
    {
        // These two also respond while PostgreSQL is unavailable.
        DefinitionsEndpoint.Map(routes.Metrics);
        routes.Metrics.MapPerformance();
        routes.Reports.MapReports();
        routes.Reports.MapQuality();
        routes.Reports.MapInsights();
        UserSummaryEndpoint.Map(routes.Reports);
        TimelineEndpoint.Map(routes.Reports);
        routes.Reports.MapWorkloads();
        EventListEndpoint.Map(routes.Reports);
        EventSeriesEndpoint.Map(routes.Reports);
        new EventRowsEndpoint(routes.ServesOperators).Map(routes.Reports);
        if (routes.ServesOperators)
        {
            TenantSwitch.InteractionTexts.Map(routes.Audited);
            ReadableTextEndpoints.Map(routes.Audited);
            TenantSwitch.CustomEventRows.Map(routes.Audited);
            ToolErrorsEndpoint.Map(routes.Audited);
        }
    }
}
