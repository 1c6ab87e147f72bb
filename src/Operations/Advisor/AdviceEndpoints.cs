namespace Pipeline.Operations.Advisor;

sealed record SavedBaseline(DateTime SavedAt);

/// <param name="Deleted">False if there was no baseline.</param>
sealed record DeletedBaseline(bool Deleted);

static class AdviceEndpoints
{
    public static IServiceCollection AddAdvice(this IServiceCollection services) =>
        services.AddOnQueryPool<AdviceReader>();

    public static void MapAdvice(this IEndpointRouteBuilder operations)
    {
        // The inner store filter turns a database error into a 503 that the audit filter can record.
        var advice = operations.MapGroup("advice").AddEndpointFilter<StoreFilter>();
        advice
            .MapLazyGet("", GetAsync)
            .WithName("GetAdvice")
            .WithSummary("Show what limits the pipeline, its score, its trends and when space will run out")
            .Produces<Advice>()
            .ProducesProblems(400, 503);
        advice
            .MapLazyPost("baseline", SaveBaselineAsync)
            .WithName("SaveBaseline")
            .WithSummary("Save the costs of the last 7 days as the baseline for trends")
            .Produces<SavedBaseline>()
            .ProducesProblems(400, 409, 503);
        advice
            .MapLazyDelete("baseline", DeleteBaselineAsync)
            .WithName("DeleteBaseline")
            .WithSummary("Delete the baseline, if there is one")
            .Produces<DeletedBaseline>()
            .ProducesProblems(400, 503);
    }

    static async Task<JsonHttpResult<Advice>> GetAsync(
        AdviceReader reader,
        [Description("Advise on this moment in the past. Default: now.")] Instant? at,
        CancellationToken cancellationToken
    ) =>
        TypedResults.Json(
            await (
                at is { } past
                    ? reader.ReadAsync(past.Utc, cancellationToken)
                    : reader.ReadCurrentAsync(cancellationToken)
            ),
            ApiJson.Options
        );

    static async Task<Results<JsonHttpResult<SavedBaseline>, Problem>> SaveBaselineAsync(
        AdviceReader reader,
        CancellationToken cancellationToken
    ) =>
        await reader.SaveBaselineAsync(cancellationToken) is { } baseline
            ? TypedResults.Json(new SavedBaseline(baseline.SavedAt), ApiJson.Options)
            : new Problem(
                409,
                "no_snapshots",
                "There are too few recent snapshots for a baseline. Let the pipeline handle events for five minutes, and try again."
            );

    static async Task<JsonHttpResult<DeletedBaseline>> DeleteBaselineAsync(
        AdviceReader reader,
        CancellationToken cancellationToken
    ) => TypedResults.Json(new DeletedBaseline(await reader.DeleteBaselineAsync(cancellationToken)), ApiJson.Options);
}
