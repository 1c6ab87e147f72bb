using Pipeline.Hosting.Access;
using Pipeline.Hosting.Http;
using Pipeline.Operations.Discovery;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Status;

/// <summary>The operator routes return 200 during an outage, because that is when operators need them.</summary>
static class StatusEndpoints
{
    public static void AddStatus(this IServiceCollection services) =>
        services.AddSingleton<StatusReader>().AddSingleton<FindingsReader>().AddRegistration<IngestHeartbeat>();

    /// <summary>For <c>pipeline doctor</c>, which needs neither the operations API nor its scope.</summary>
    public static void MapInstanceHealth(this IEndpointRouteBuilder app) =>
        app.MapGet("health/instances", async (FindingsReader reader, CancellationToken cancellationToken) =>
                TypedResults.Json(await reader.CheckInstancesAsync(cancellationToken), ApiJson.Options)
            )
            .AddEndpointFilter<StoreFilter>()
            .Needs(Scope.Metrics, forAllTenants: true)
            .ExcludeFromDescription();

    public static void MapStatus(this IEndpointRouteBuilder operations)
    {
        operations
            .MapGet("status", async (StatusReader reader, CancellationToken cancellationToken) =>
                TypedResults.Json(await reader.ReadAsync(cancellationToken), ApiJson.Options)
            )
            .WithName("GetStatus")
            .WithSummary("Show whether all events are stored, and the state of topics, consumers and stores")
            .Produces<PipelineStatus>()
            .ProducesProblems(400);
        operations
            .MapGet("findings", async (FindingsReader reader, CancellationToken cancellationToken) =>
                TypedResults.Json(await reader.ReadAsync(cancellationToken), ApiJson.Options)
            )
            .WithName("ListFindings")
            .WithSummary("List the problems that pipeline doctor finds, each with a fix")
            .Produces<FindingList>()
            .ProducesProblems(400);
    }
}
