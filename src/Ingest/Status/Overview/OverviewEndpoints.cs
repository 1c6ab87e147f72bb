using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Microsoft.AspNetCore.Http.HttpResults;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Status.Overview;

/// <summary>Serves the picture and the charts of the console's Status page.</summary>
static class OverviewEndpoints
{
    public static void AddOverview(this IServiceCollection services) =>
        services.AddSingleton<OverviewReader>().AddOnQueryPool<HistoryReader>();

    public static void MapOverview(this IEndpointRouteBuilder operations)
    {
        operations
            .MapLazyGet("overview", async (OverviewReader reader, CancellationToken cancellationToken) =>
                TypedResults.Json(await reader.ReadAsync(cancellationToken), ApiJson.Options)
            )
            .WithName("GetOverview")
            .WithSummary("Show the rate and backlog of each part of the pipeline, and its problems by cause")
            .Produces<PipelineOverview>()
            .ProducesProblems(400);
        operations
            .MapLazyGet("overview/history", GetHistoryAsync)
            .WithName("GetOverviewHistory")
            .WithSummary("Show the rates, backlogs and failures of the last hours")
            .Produces<PipelineHistory>()
            .ProducesProblems(400, 503);
    }

    static async Task<JsonHttpResult<PipelineHistory>> GetHistoryAsync(
        HistoryReader reader,
        [Range(1, 24), Description("1 to 24. Above 2, a step is 15 minutes instead of one. Default 1.")] int? hours,
        CancellationToken cancellationToken
    ) => TypedResults.Json(await reader.ReadAsync(hours ?? 1, cancellationToken), ApiJson.Options);
}
