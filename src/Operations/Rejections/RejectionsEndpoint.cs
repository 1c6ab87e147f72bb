namespace Pipeline.Operations.Rejections;

/// <param name="Minutes">The counts cover the current minute and this many before it.</param>
/// <param name="Rejections">The most recent first.</param>
sealed record RejectionList(int Minutes, IReadOnlyList<Rejection> Rejections);

static class RejectionsEndpoint
{
    public static IServiceCollection AddRejections(this IServiceCollection services) =>
        services.AddOnQueryPool<RejectionStore>();

    public static void MapRejections(this IEndpointRouteBuilder operations) =>
        operations
            .MapLazyGet("rejections", GetAsync)
            .WithName("GetRejections")
            .WithSummary("Count what events/batch rejected in the last 15 minutes, by reason and field")
            .Produces<RejectionList>()
            .ProducesProblems(400, 503);

    static async Task<JsonHttpResult<RejectionList>> GetAsync(HttpContext http, RejectionStore store) =>
        TypedResults.Json(
            new RejectionList(RejectionStore.WindowMinutes, await store.ReadAsync(http.Tenant(), http.RequestAborted)),
            ApiJson.Options
        );
}
