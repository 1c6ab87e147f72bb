using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Gateway;
using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.Replays;
using Pipeline.Features;
using Pipeline.Features.People.Calendar;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Hosting.Telemetry;
using Pipeline.Ingest.Demo;
using Pipeline.Ingest.Docs;
using Pipeline.Ingest.Events;
using Pipeline.Ingest.Health;
using Pipeline.Ingest.Kafka;
using Pipeline.Ingest.Limits;
using Pipeline.Ingest.Status;
using Pipeline.Ingest.Transforms;
using Pipeline.Ingest.Web;
using Pipeline.Operations;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest;

/// <summary>Maps all of the host's routes, each with the scope that it requires.</summary>
static class IngestEndpoints
{
    public static void MapIngest(this WebApplication app)
    {
        var (options, auth) = (
            app.Services.GetRequiredService<IngestOptions>(),
            app.Services.GetRequiredService<AuthOptions>()
        );
        // Publish the counters as 0 before the first request.
        app.Services.GetRequiredService<IngestMetrics>().InitializeCounters();
        app.Services.GetRequiredService<KafkaState>().InitializeCounters();
        Problem.Map(app);
        app.UseStoreErrorLog();
        app.RejectForeignPages(
            options.AllowedOrigins,
            CorsPolicies.IsBatchFromLoopback,
            "add it to Pipeline:Ingest:AllowedOrigins"
        );
        app.UseCors();
        // After CORS, so that an allowed page can read which name is missing.
        app.RejectUnknownHostNames();
        app.RedirectBrowsersToConsole();
        app.UseAccess();
        app.RejectCrossOriginChanges(
            options.AllowedOrigins,
            "To allow it, add the origin to Pipeline:Ingest:AllowedOrigins."
        );
        app.RejectRepeatedParameters();
        if (auth.IsOn)
            OriginPolicy.WarnAboutBlockedOrigins(app);
        app.MapHealth();
        app.MapDoctorRoutes();
        app.MapMetrics();
        app.MapRoot();
        app.MapApiDocs();
        app.MapConsole(CompanySignIn.From(auth));
        app.MapTracker();
        // The demo page sends no API key, so it works only without authentication.
        if (options.Demo && !auth.IsOn)
            app.MapDemo();
        var api = app.MapGroup("/api/v1").UseTeamZone();
        api.MapHealth();
        var events = api.MapGroup("").Needs(Scope.Events);
        // With a key, any origin may send. A page that uses sendBeacon would never notice a rejection.
        events.MapGroup("").AcceptsAnyOrigin().MapEvents();
        api.MapGroup("").Needs(Scope.Analyses).AddEndpointFilter<KeyRateLimiter.AnalysisFilter>().MapEngines();
        var strictQueryApi = api.MapGroup("").CheckQuery();
        strictQueryApi.MapGroup("").Needs(Scope.Analyses).AddEndpointFilter<KeyRateLimiter.AnalysisFilter>().MapJobs();
        var hasOperations = options.Operations ?? auth.IsOn;
        api.MapFeatures(hasOperations);
        strictQueryApi.MapIdentity(auth, hasOperations);
        if (hasOperations)
            MapOperations(api, strictQueryApi, auth);
    }

    static void MapOperations(RouteGroupBuilder api, RouteGroupBuilder strictQueryApi, AuthOptions auth)
    {
        var (anyTenant, allTenants) = api.MapOperations(auth);
        anyTenant.MapJobMonitor();
        anyTenant.MapTransformTrials();
        allTenants.MapMappedTopics();
        allTenants.MapJobReplays();
        allTenants.MapLag();
        allTenants.MapTopics();
        allTenants.MapStatus();
        // Not audited, so the result cache can be cleared while PostgreSQL is unavailable.
        strictQueryApi.MapGroup("ops").Needs(Scope.Operations, forAllTenants: true).MapCache();
    }
}
