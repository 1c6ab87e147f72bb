using Pipeline.Hosting.Health;
using Pipeline.Hosting.Privacy;
using Pipeline.Metrics;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Queries;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure;

static class ErasureEndpoints
{
    public static IServiceCollection AddErasureApi(this IServiceCollection services) =>
        services.AddSingleton<ErasureRequests>();

    public static void MapErasures(this IEndpointRouteBuilder api)
    {
        api.MapLazyDelete("events/events/{user_id}", DeleteAsync)
            .WithName("EraseUser")
            .WithSummary("Erase a user's events from every store; from and to limit it to a range of event times")
            .AddEndpointFilter<StoreFilter>()
            .Produces<ErasureResponse>(202)
            .ProducesProblems(400, 409, 503);
        api.MapLazyGet("erasures/{id}", GetAsync)
            .WithName("GetErasure")
            .WithSummary("Get an erasure's receipt: its status and what each store deleted")
            .AddEndpointFilter<StoreFilter>()
            .Produces<ErasureResponse>()
            .ProducesProblems(404, 503);
        api.MapLazyGet("erasures/preview/{user_id}", PreviewAsync)
            .WithName("PreviewErasure")
            .WithSummary("List the ids that an erasure of this user would cover")
            .Produces<ErasurePreview>()
            .ProducesProblems(400, 503);
    }

    static async Task<Results<JsonHttpResult<ErasurePreview>, Problem>> PreviewAsync(
        [FromRoute(Name = "user_id")] string userId,
        HttpContext http,
        IPeopleDirectory directory,
        Pseudonyms pseudonyms
    )
    {
        userId = http.GetRawSegment() ?? userId;
        if (IdRules.Check(userId) is { } invalidId)
            return invalidId;
        var pseudonym = pseudonyms.AlternateId(http.Tenant(), userId);
        var people = await directory.ReadPeopleAsync(http.Tenant(), http.RequestAborted);
        var merged = ErasureRequests.MergedIds(people, userId, pseudonym);
        return TypedResults.Json(new ErasurePreview([userId, .. merged]), ApiJson.Options);
    }

    static async Task<Results<JsonHttpResult<ErasureResponse>, Problem>> DeleteAsync(
        [FromRoute(Name = "user_id")] string userId,
        string? from,
        string? to,
        HttpContext http,
        ErasureRequests erasures,
        Pseudonyms pseudonyms,
        IPeopleDirectory people,
        IConfiguration configuration
    )
    {
        userId = http.GetRawSegment() ?? userId;
        if (IdRules.Check(userId) is { } invalidId)
            return invalidId;
        // Only whole buckets can be recomputed, so the range follows the rules for statistics windows. It must be
        // exact, because nothing may be erased based on a guessed time.
        if (TimeParameters.Read(from, "from", TimeLimits.Beginning, out var begin) is { } invalidFrom)
            return invalidFrom;
        if (TimeParameters.Read(to, "to", TimeLimits.End, out var end) is { } invalidTo)
            return invalidTo;
        if (begin >= end)
            return QueryTime.ReversedRange("empty_window", begin, end) with { Parameter = "to" };
        if (configuration.IsConfigured(InfluxOptions.Section))
            // This deployment has InfluxDB, even if no processor has registered it yet.
            await erasures.RegisterAsync(ErasureRequests.InfluxDb, isEraser: false, http.RequestAborted);
        Guid id;
        try
        {
            id = await erasures.CreateAsync(
                http.Tenant(),
                userId,
                from is null ? null : begin,
                to is null ? null : end,
                http.RequestAborted,
                pseudonyms.AlternateId(http.Tenant(), userId),
                await people.ReadPeopleAsync(http.Tenant(), http.RequestAborted)
            );
        }
        catch (RowsExpiredException e)
        {
            return new Problem(
                409,
                "rows_expired",
                $"{e.Message} Erase the whole user, without from and to, or a range that starts at {e.From:yyyy-MM-dd'T'HH:mm:ss'Z'} or later."
            )
            {
                Parameter = "from",
            };
        }
        http.Response.Headers.Location = $"/api/v1/erasures/{id}";
        return TypedResults.Json(
            ErasureResponse.Of((await erasures.ReadAsync(id, http.RequestAborted))!),
            ApiJson.Options,
            statusCode: 202
        );
    }

    static async Task<Results<JsonHttpResult<ErasureResponse>, Problem>> GetAsync(
        [FromRoute] string id,
        HttpContext http,
        ErasureRequests erasures
    ) =>
        Guid.TryParseExact(id, "D", out var known)
        && await erasures.ReadAsync(known, http.RequestAborted, http.Caller().Tenant) is { } receipt
            ? TypedResults.Json(ErasureResponse.Of(receipt), ApiJson.Options)
            : Problem.FromStatus(404);
}
