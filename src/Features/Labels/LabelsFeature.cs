using Microsoft.Extensions.DependencyInjection.Extensions;
using Pipeline.Analysis;
using Pipeline.Analysis.Labels;
using Pipeline.Features.Labels.Agreement;
using Pipeline.Features.Labels.Scoring;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features.Labels;

/// <summary>Label sources, scheduled scoring and agreement. See docs/team/label-quality.md.</summary>
static class LabelsFeature
{
    public static IDataStep[] Steps => [new LabelErasure(), new LabelUndo(), new LabelRecount()];

    public static void AddLabels(this IServiceCollection services)
    {
        services.AddReader<AgreementReader>();
    }

    public static void MapLabels(this FeatureRoutes routes)
    {
        routes.Reports.MapAgreement();
        if (!routes.ServesLeads)
            return;
        routes.Audited.MapLabelSettings();
        routes.Audited.MapLabelSources();
    }

    /// <summary>Lets the analysis engine read stored labels.</summary>
    public static void AddLabelInputs(this IServiceCollection services) =>
        services.AddSingleton<IStoredLabels, StoredLabelInputs>().TryAddSingleton<StoredReadFaults>();

    public static void AddLabelScoring(this IServiceCollection services)
    {
        services.AddSessions(LabelAnalysisWorker.Sessions);
        services.AddHostedService<LabelAnalysisWorker>();
    }
}
