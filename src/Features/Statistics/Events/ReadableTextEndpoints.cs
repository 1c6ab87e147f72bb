using Pipeline.Sinks.EventQueries;

namespace Pipeline.Features.Statistics.Events;

/// <param name="Field">The key, such as data.reason.</param>
sealed record ReadableText(string Type, string Field);

/// <param name="Fields">The fields that an operator has opened. Those that are readable by default aren't listed.</param>
sealed record ReadableTexts(IReadOnlyList<ReadableText> Fields);

sealed class ReadableTextQuery
{
    [FromQuery(Name = "type"), Description("Required. The event type, such as task_status.")]
    public string? Type { get; init; }

    [FromQuery(Name = "field"), Description("Required. The key of the field, such as data.reason.")]
    public string? Field { get; init; }
}

/// <summary>Opens single text fields to a tenant's readers. They were sent when only operators could read them.</summary>
static class ReadableTextEndpoints
{
    public static void Map(IEndpointRouteBuilder audited)
    {
        var route = audited.MapGroup("ops/event-texts").Needs(Scope.Operations);
        Describe(route.MapLazyGet("", ListAsync), "Get", "List the text fields of work events that have been opened");
        Describe(route.MapLazyPut("", ShowAsync), "Show", "Let everyone who reads statistics query a text field");
        Describe(route.MapLazyDelete("", HideAsync), "Hide", "Hide a text field again");

        static void Describe(RouteHandlerBuilder endpoint, string verb, string summary) =>
            endpoint
                .WithName($"{verb}EventTexts")
                .WithSummary(summary)
                .Produces<ReadableTexts>()
                .ProducesProblems(400, 503);
    }

    static async Task<JsonHttpResult<ReadableTexts>> ListAsync(HttpContext http, NpgsqlDataSource database)
    {
        var fields = await database
            .Command(
                "SELECT event_type, key FROM control.readable_texts WHERE tenant = $1 ORDER BY 1, 2",
                http.Tenant()
            )
            .ToListAsync<(EventType Type, string Key)>(http.RequestAborted);
        return TypedResults.Json(
            new ReadableTexts(fields.ConvertAll(f => new ReadableText(f.Type.Name(), f.Key))),
            ApiJson.Options
        );
    }

    static Task<Results<JsonHttpResult<ReadableTexts>, Problem>> ShowAsync(
        [AsParameters] ReadableTextQuery query,
        HttpContext http,
        NpgsqlDataSource database
    ) =>
        ChangeAsync(
            "INSERT INTO control.readable_texts (tenant, event_type, key) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING",
            query,
            http,
            database
        );

    static Task<Results<JsonHttpResult<ReadableTexts>, Problem>> HideAsync(
        [AsParameters] ReadableTextQuery query,
        HttpContext http,
        NpgsqlDataSource database
    ) =>
        ChangeAsync(
            "DELETE FROM control.readable_texts WHERE (tenant, event_type, key) = ($1, $2, $3)",
            query,
            http,
            database
        );

    static async Task<Results<JsonHttpResult<ReadableTexts>, Problem>> ChangeAsync(
        string sql,
        ReadableTextQuery query,
        HttpContext http,
        NpgsqlDataSource database
    )
    {
        if (EventQuery.ParseTypes(query.Type ?? "") is not [var type])
            return Problem.InvalidParameter("type", $"must be {EventQuery.TypeNames}.");
        if (type == EventType.Custom)
            return Problem.InvalidParameter("type", "is custom, whose texts are always readable.");
        if (!EventQuery.IsField(query.Field ?? ""))
            return Problem.InvalidParameter("field", "must be data.FIELD, such as data.reason.");
        // The answer would suggest that the field is hidden.
        const string IsDefault =
            "SELECT ($1, $2) IN (SELECT * FROM pipeline.internal_event_readable(NULL) WHERE key IS NOT NULL)";
        if (
            HttpMethods.IsDelete(http.Request.Method)
            && await database.Command(IsDefault, (short)type, query.Field).SingleAsync<bool>(http.RequestAborted)
        )
            return Problem.InvalidParameter("field", "is always readable. To keep its values out, use a privacy rule.");
        await database.Command(sql, http.Tenant(), (short)type, query.Field).RunAsync(http.RequestAborted);
        return await ListAsync(http, database);
    }
}
