using Microsoft.AspNetCore.Http.HttpResults;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Operations.Discovery;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Status;

/// <summary>The operator routes return 200 during an outage, because that is when operators need them.</summary>
static class StatusEndpoints
{
    /// <summary>
    /// This must exceed the time that the completeness check waits for events in flight and their tasks.
    /// </summary>
    static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(15);

    public static void AddStatus(this IServiceCollection services)
    {
        services.AddSingleton<StatusReader>().AddSingleton<FindingsReader>().AddRegistration<IngestHeartbeat>();
        services.AddSingleton<BacklogSampler>().AddSingleton<IPendingWork, PendingWork>();
    }

    /// <summary>
    /// Maps the route that <c>pipeline doctor</c> uses. It needs neither the operations API nor its scope.
    /// </summary>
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
            .MapGet("status", GetStatusAsync)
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

    static async Task<JsonHttpResult<PipelineStatus>> GetStatusAsync(
        HttpContext http,
        StatusReader reader,
        CompletenessCheck completeness,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        var status = (await reader.ReadAsync(cancellationToken)).Status;
        if (status.Cause == "postgres_unavailable")
            return TypedResults.Json(status, ApiJson.Options);
        using var deadline = new CancellationTokenSource(CheckTimeout, clock);
        try
        {
            // The check measures the backlog again, because it must read the connectors first.
            var reasons = await completeness
                .RunAsync(new CompletenessScope(http), deadline.Token)
                .WaitAsync(deadline.Token);
            if (reasons.Count > 0 || status.EventsBehind is not null)
                status = status with { IncompleteReasons = reasons };
        }
        catch (Exception e) when (e is OperationCanceledException || StoreFilter.IsUnavailable(e))
        {
            // The status keeps its default reason, backlog_unknown.
        }
        return TypedResults.Json(status, ApiJson.Options);
    }
}
