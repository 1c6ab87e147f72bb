using Pipeline.Hosting.Http;
using Pipeline.Operations.Instances;

namespace Pipeline.Ingest.Status;

/// <summary>Both routes return 200 during an outage, because that is when operators need them.</summary>
static class StatusEndpoints
{
    public static void AddStatus(this IServiceCollection services) =>
        services.AddSingleton<InstanceStore>().AddSingleton<StatusReader>().AddSingleton<FindingsReader>();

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
