using Microsoft.AspNetCore.Http.HttpResults;
using Pipeline.Ingest.Backlog;

namespace Pipeline.Ingest.Kafka;

/// <summary>Reports the lag of events-postgres in each partition, even when no processor is running.</summary>
static class LagEndpoints
{
    public static void MapLag(this IEndpointRouteBuilder operations) =>
        operations
            .MapLazyGet("logs", Read)
            .WithName("ListLogs")
            .WithSummary("List the offsets and the lag of each partition of the events topic")
            .Produces<SeenLogs>()
            .ProducesProblems(400, 503);

    static Results<JsonHttpResult<SeenLogs>, Problem> Read(TopicBacklog backlog) =>
        backlog.Offsets is { } offsets
            ? TypedResults.Json(offsets, ApiJson.Options)
            : new Problem(
                503,
                "broker_unavailable",
                "Ingest has not received the topic's offsets from Kafka yet. Retry later."
            );
}
