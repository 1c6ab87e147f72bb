namespace Pipeline.Features.Statistics.CustomEvents;

/// <param name="IsReadable">Whether queries can list, group and filter the text fields of user_interaction events.</param>
sealed record InteractionTexts(bool IsReadable);

/// <summary>Trackers sent these texts when only operators could read them, so an operator must release them.</summary>
static class InteractionTextEndpoints
{
    public static void Map(IEndpointRouteBuilder audited)
    {
        var route = audited.MapGroup("ops/interaction-texts").Needs(Scope.Operations);
        route
            .MapLazyGet("", GetAsync)
            .WithName("GetInteractionTexts")
            .WithSummary("Check whether the text fields of interactions can be queried")
            .Produces<InteractionTexts>()
            .ProducesProblems(400, 503);
        route
            .MapLazyPut("", ShowAsync)
            .WithName("ShowInteractionTexts")
            .WithSummary("Let everyone who reads statistics query the text fields of interactions")
            .Produces<InteractionTexts>()
            .ProducesProblems(400, 503);
        route
            .MapLazyDelete("", HideAsync)
            .WithName("HideInteractionTexts")
            .WithSummary("Hide the text fields of interactions again")
            .Produces<InteractionTexts>()
            .ProducesProblems(400, 503);
    }

    static async Task<JsonHttpResult<InteractionTexts>> GetAsync(HttpContext http, NpgsqlDataSource database)
    {
        const string sql = "SELECT EXISTS (SELECT FROM control.readable_interactions WHERE tenant = $1)";
        var isReadable = await database.Command(sql, http.Tenant()).SingleAsync<bool>(http.RequestAborted);
        return TypedResults.Json(new InteractionTexts(isReadable), ApiJson.Options);
    }

    static async Task<JsonHttpResult<InteractionTexts>> ShowAsync(HttpContext http, NpgsqlDataSource database)
    {
        const string sql = "INSERT INTO control.readable_interactions VALUES ($1) ON CONFLICT DO NOTHING";
        await database.Command(sql, http.Tenant()).RunAsync(http.RequestAborted);
        return await GetAsync(http, database);
    }

    static async Task<JsonHttpResult<InteractionTexts>> HideAsync(HttpContext http, NpgsqlDataSource database)
    {
        const string sql = "DELETE FROM control.readable_interactions WHERE tenant = $1";
        await database.Command(sql, http.Tenant()).RunAsync(http.RequestAborted);
        return await GetAsync(http, database);
    }
}
