using Pipeline.Operations.Advisor;
using Pipeline.Operations.Audit;
using Pipeline.Operations.DeadLetters;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Incidents;
using Pipeline.Operations.Instances;
using Pipeline.Operations.Keys;
using Pipeline.Operations.Rejections;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Tail;
using Pipeline.Operations.TrafficRules;
using Pipeline.Operations.Trail;

namespace Pipeline.Operations;

/// <summary>The endpoints for operators, which Ingest mounts.</summary>
static class OperationsApi
{
    /// <summary>
    /// The host must also register an <see cref="DeadLetters.Redrive.IRedriveProducer"/> and an
    /// <see cref="IWaitingEvents"/>.
    /// </summary>
    public static void AddOperations(this IServiceCollection services) =>
        services
            .AddAudit()
            .AddKeys()
            .AddDeadLetters()
            .AddTrail()
            .AddTail()
            .AddRejections()
            .AddTrafficRules()
            .AddReplayApi()
            .AddErasureApi()
            .AddIncidents()
            .AddAdvice();

    /// <returns>
    /// Two audited groups under <c>ops</c> for the host's own endpoints: one for any operator, and one that requires a
    /// key for all tenants.
    /// </returns>
    public static (RouteGroupBuilder AnyTenant, RouteGroupBuilder AllTenants) MapOperations(
        this RouteGroupBuilder api,
        AuthOptions auth
    )
    {
        // A request with an invalid value is audited. One with an unknown parameter is not, because a misspelled
        // user_id would be recorded without being hashed.
        var strict = api.MapGroup("").CheckQuery(namesOnly: true);

        api.MapChangeGroup().MapErasures();
        // The dead-letter routes check their own queries.
        MapAuditedGroup(api).MapTenantQueries().MapDeadLetters();

        var anyTenant = MapAuditedGroup(strict).CheckQuery();
        anyTenant.MapTenantQueries().MapTrail();
        anyTenant.MapTenantQueries().MapTail();
        anyTenant.MapTenantQueries().MapRejections();
        if (auth.IsOn)
            anyTenant.MapGroup("").Needs(Scope.Keys).MapKeys();

        var allTenants = anyTenant.MapGroup("").Needs(Scope.Operations, forAllTenants: true);
        allTenants.MapReplays();
        allTenants.MapTrafficRules();
        allTenants.MapAudit();
        allTenants.MapAdvice();
        allTenants.MapIncidents();
        allTenants.MapInstances();
        return (anyTenant, allTenants);
    }

    /// <summary>An audited group for operators' routes outside <c>ops</c>.</summary>
    public static RouteGroupBuilder MapChangeGroup(this RouteGroupBuilder api) =>
        api.MapGroup("")
            .CheckQuery(namesOnly: true)
            .MapGroup("")
            .AddEndpointFilter<StoreFilter>()
            .AddEndpointFilter<AuditFilter>()
            .CheckQuery()
            .Needs(Scope.Operations);

    /// <summary>The store filter comes first, so a change that cannot be audited fails with 503.</summary>
    public static RouteGroupBuilder MapAuditedGroup(this RouteGroupBuilder api, string prefix = "ops") =>
        api.MapGroup(prefix)
            .RequiresListedOrigin()
            .AddEndpointFilter<StoreFilter>()
            .AddEndpointFilter<AuditFilter>()
            .Needs(Scope.Operations);
}
