using Pipeline.Hosting.Health;
using Pipeline.Hosting.Privacy;
using Pipeline.Metrics;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Postgres.Schema.Declarations;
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
            .WithSummary("Get the ids and the unpaid hours that an erasure of this user would cover")
            .Produces<ErasurePreview>()
            .ProducesProblems(400, 503);
    }

    static async Task<Results<JsonHttpResult<ErasurePreview>, Problem>> PreviewAsync(
        [FromRoute(Name = "user_id")] string userId,
        string? from,
        string? to,
        HttpContext http,
        IPeopleDirectory directory,
        Pseudonyms pseudonyms,
        DataCatalog catalog,
        NpgsqlDataSource database
    )
    {
        userId = http.GetRawSegment() ?? userId;
        if (Check(userId, from, to, out var begin, out var end) is { } problem)
            return problem;
        var (tenant, cancellationToken) = (http.Tenant(), http.RequestAborted);
        var people = await directory.ReadPeopleAsync(tenant, cancellationToken);
        string[] ids = [userId, .. ErasureRequests.MergedIds(people, userId, pseudonyms.AlternateId(tenant, userId))];
        List<string> stored = [.. ids.SelectMany(id => pseudonyms.StoredIds(tenant, id))];
        await using (var session = await database.OpenConnectionAsync(cancellationToken))
            foreach (var id in ids)
                stored.AddRange(await NewErasure.OtherSpellingsAsync(session, tenant, id, cancellationToken));
        var seconds = 0m;
        foreach (var step in catalog.Steps<IErasureStep>())
            seconds += await step.CountUnpaidSecondsAsync(
                database,
                tenant,
                [.. stored.Distinct()],
                (begin, end),
                cancellationToken
            );
        return TypedResults.Json(
            new ErasurePreview(ids, (double)Math.Round(seconds / TimeSpan.SecondsPerHour, 6)),
            ApiJson.Options
        );
    }

    /// <summary>
    /// Only whole buckets can be recomputed, so the range follows the rules for statistics windows. It must be exact,
    /// because nothing may be erased based on a guessed time.
    /// </summary>
    static Problem? Check(string userId, string? from, string? to, out DateTime begin, out DateTime end)
    {
        var invalidFrom = TimeParameters.Read(from, "from", TimeLimits.Beginning, out begin);
        var invalidTo = TimeParameters.Read(to, "to", TimeLimits.End, out end);
        return IdRules.Check(userId)
            ?? invalidFrom
            ?? invalidTo
            ?? (begin < end ? null : QueryTime.ReversedRange("empty_window", begin, end) with { Parameter = "to" });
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
        if (Check(userId, from, to, out var begin, out var end) is { } problem)
            return problem;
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
