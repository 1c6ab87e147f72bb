using Pipeline.Features.Progress.AnnotationTasks;
using Pipeline.Features.Progress.Attention;
using Pipeline.Features.Progress.Plans;

namespace Pipeline.Features.Progress;

/// <summary>Annotation tasks, plans, forecasts, and what needs attention.</summary>
static class ProgressFeature
{
    public static void AddProgress(this IServiceCollection services)
    {
        services
            .AddReader<AnnotationTaskReader>()
            .AddReader<ThroughputReader>()
            .AddReader<OpenTaskReader>()
            .AddReader<VerdictCommentReader>();
        services.AddOnQueryPool<PlanStore>().AddReader<ProgressReader>().AddReader<OutlookReader>();
        services.AddReader<TeamHistoryReader>().AddReader<AttentionFinder>();
    }

    public static void MapProgress(this FeatureRoutes routes)
    {
        routes.Reports.MapAttention();
        routes.Reports.MapPlans();
        routes.Reports.MapAnnotationTasks();
        routes.Audited.MapPlanChanges();
    }

    public static void AddForecastWorker(this IServiceCollection services) =>
        services.AddSingleton<StoredForecasts>().AddHostedService<ForecastWorker>();
}
