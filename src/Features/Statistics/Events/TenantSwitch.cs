namespace Pipeline.Features.Statistics.Events;

/// <param name="IsReadable">Whether everyone who reads the tenant's statistics can read this data too.</param>
sealed record ReadableState(bool IsReadable);

/// <summary>Releases data to a tenant's readers. It was sent when only operators could read it, so they decide.</summary>
/// <param name="Name">The end of the operations' names.</param>
/// <param name="Table">Has a row for each tenant whose switch is on.</param>
/// <param name="Subject">What becomes readable, for the routes' summaries.</param>
sealed record TenantSwitch(string Path, string Name, string Table, string Subject)
{
    public static readonly TenantSwitch InteractionTexts =
            new(
                "ops/interaction-texts",
                "InteractionTexts",
                "control.readable_interactions",
                "the text fields of interactions"
            ),
        CustomEventRows =
            new("ops/custom-event-rows", "CustomEventRows", "control.readable_custom_events", "single custom events");

    public void Map(IEndpointRouteBuilder audited)
    {
        var route = audited.MapGroup(Path).Needs(Scope.Operations);
        Describe(route.MapLazyGet("", GetAsync), "Get", $"Check whether readers can query {Subject}");
        Describe(route.MapLazyPut("", ShowAsync), "Show", $"Let everyone who reads statistics query {Subject}");
        Describe(route.MapLazyDelete("", HideAsync), "Hide", $"Hide {Subject} again");

        void Describe(RouteHandlerBuilder endpoint, string verb, string summary) =>
            endpoint.WithName(verb + Name).WithSummary(summary).Produces<ReadableState>().ProducesProblems(400, 503);
    }

    public Task<bool> IsOnAsync(HttpContext http, NpgsqlDataSource database) =>
        database
            .Command($"SELECT EXISTS (SELECT FROM {Table} WHERE tenant = $1)", http.Tenant())
            .SingleAsync<bool>(http.RequestAborted);

    async Task<JsonHttpResult<ReadableState>> GetAsync(HttpContext http, NpgsqlDataSource database) =>
        TypedResults.Json(new ReadableState(await IsOnAsync(http, database)), ApiJson.Options);

    async Task<JsonHttpResult<ReadableState>> ShowAsync(HttpContext http, NpgsqlDataSource database)
    {
        var sql = $"INSERT INTO {Table} VALUES ($1) ON CONFLICT DO NOTHING";
        await database.Command(sql, http.Tenant()).RunAsync(http.RequestAborted);
        return await GetAsync(http, database);
    }

    async Task<JsonHttpResult<ReadableState>> HideAsync(HttpContext http, NpgsqlDataSource database)
    {
        await database.Command($"DELETE FROM {Table} WHERE tenant = $1", http.Tenant()).RunAsync(http.RequestAborted);
        return await GetAsync(http, database);
    }
}
