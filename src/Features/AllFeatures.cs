using Pipeline.Analysis;
using Pipeline.Features.Alerts;
using Pipeline.Features.Connectors;
using Pipeline.Features.Conversions;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Uploads.Api;
using Pipeline.Features.Labels;
using Pipeline.Features.Mirror;
using Pipeline.Features.Pay;
using Pipeline.Features.People;
using Pipeline.Features.People.Team;
using Pipeline.Features.Progress;
using Pipeline.Features.Statistics;
using Pipeline.Features.Transforms;
using Pipeline.Operations;
using Pipeline.Sinks;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features;

/// <summary>The list of features, for the hosts. A feature may use those that are listed before it.</summary>
static class AllFeatures
{
    public static DataCatalog Catalog { get; } =
        new(
            DataCatalog.DeclaredIn(
                typeof(SinkTables),
                typeof(AnalysisTables),
                typeof(OperationsTables),
                typeof(FeatureTables)
            ),
            [
                .. PayFeature.Steps,
                .. ImportsFeature.Steps,
                .. LabelsFeature.Steps,
                new RepairErasure(),
                new MirrorErasure(),
                new LedgerRefill(),
                new MissedErasures(),
                new ReviewBuckets(),
                new ReplayAnonymousSteps(),
            ]
        );

    /// <summary>Adds what Ingest runs. The processors add each feature's workers by role.</summary>
    public static void AddFeatures(this IServiceCollection services, IConfiguration configuration)
    {
        services.AddReplicaReads(configuration);
        services.AddPeople();
        services.AddStatistics(configuration);
        services.AddPay();
        services.AddImports();
        services.AddConnectors();
        services.AddLabels();
        services.AddProgress();
        services.AddAlerts();
        services.AddMirror();
    }

    public static void MapFeatures(this RouteGroupBuilder api, bool servesOperators)
    {
        var strict = api.MapGroup("").CheckQuery();
        var metrics = strict.MapGroup("").Needs(Scope.Figures);
        var routes = new FeatureRoutes(
            api,
            metrics,
            Reports: metrics.MapTenantQueries().AddEndpointFilter<StoreFilter>().AddEndpointFilter<RosterFilter>(),
            Audited: strict.MapTenantQueries().MapAuditedGroup(""),
            ServesLeads: ((IEndpointRouteBuilder)api).ServiceProvider.GetRequiredService<CorrectionAccess>().IsServed,
            servesOperators
        );
        routes.MapPeople();
        routes.MapStatistics();
        routes.MapPay();
        routes.MapImports();
        routes.MapConnectors();
        routes.MapLabels();
        routes.MapProgress();
        routes.MapAlerts();
        routes.MapMirror();
    }
}
