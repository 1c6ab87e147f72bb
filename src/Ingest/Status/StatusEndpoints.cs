using Microsoft.AspNetCore.Http.HttpResults;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Ingest.Doctor;
using Pipeline.Ingest.Status.Overview;
using Pipeline.Operations.Discovery;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Status;

/// <summary>Serves the status and findings. Both return 200 during an outage, when operators need them most.</summary>
static class StatusEndpoints
{
    /// <summary>Must exceed the completeness check's wait for events in flight and their annotation tasks.</summary>
    static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(15);

    public static void AddStatus(this IServiceCollection services)
    {
        services.AddSingleton<StatusReader>().AddSingleton<FindingsReader>().AddRegistration<IngestHeartbeat>();
        services.AddSingleton<Kafka.TopicDirectory>();
        services.AddSingleton<BacklogSampler>().AddSingleton<IPendingWork, PendingWork>();
        services.AddOverview();
    }

    public static void MapStatus(this IEndpointRouteBuilder operations)
    {
        operations
            .MapLazyGet("status", GetStatusAsync)
            .WithName("GetStatus")
            .WithSummary("Show whether all events are stored, and the state of topics, consumers and stores")
            .Produces<PipelineStatus>()
            .ProducesProblems(400);
        operations
            .MapLazyGet("findings", ListFindingsAsync)
            .WithName("ListFindings")
            .WithSummary("List the problems that pipeline doctor finds, each with a fix")
            .Produces<FindingList>()
            .ProducesProblems(400);
        operations.MapOverview();
    }

    static async Task<JsonHttpResult<FindingList>> ListFindingsAsync(
        FindingsReader reader,
        CancellationToken cancellationToken
    ) => TypedResults.Json(await reader.ReadAsync(cancellationToken), ApiJson.Options);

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
        catch (Exception e) when (e is OperationCanceledException || StoreErrors.TryLog(e))
        {
            // The status keeps its default reason, backlog_unknown.
        }
        return TypedResults.Json(status, ApiJson.Options);
    }
}
