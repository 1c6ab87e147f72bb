namespace Pipeline.Features.Connectors.Api;

/// <summary><c>/api/v1/connectors</c>. Operators can read and sync connectors, and only admins can change them.</summary>
static class ConnectorEndpoints
{
    /// <param name="audited">A group that records changes in the audit log.</param>
    public static void Map(IEndpointRouteBuilder audited)
    {
        var operators = audited.MapGroup("connectors").Needs(Scope.Operations);
        operators
            .MapLazyGet("", ListAsync)
            .WithName("ListConnectors")
            .WithSummary("List the connectors with their status")
            .Produces<ConnectorList>()
            .ProducesProblems(503);
        operators
            .MapLazyGet("{name}", GetAsync)
            .WithName("GetConnector")
            .WithSummary("Get the status of a connector")
            .Produces<ConnectorStatus>()
            .ProducesProblems(404, 503);
        operators
            .MapLazyPost("{name}/sync", SyncAsync)
            .WithName("SyncConnector")
            .WithSummary("Start a sync; it has ended when is_sync_pending is false")
            .Produces<ConnectorStatus>(202)
            .ProducesProblems(400, 404, 503);

        var admins = audited.MapGroup("connectors").Needs(Rights.All);
        admins
            .MapLazyPut(
                "{name}",
                (
                    [FromRoute] string name,
                    [FromQuery(Name = "dry_run"), Description("If true, only checks the connector.")] bool? dryRun,
                    [
                        FromQuery(Name = "moved"),
                        Description("If true, confirms that a new URL is the same installation of the tool.")
                    ]
                        bool? moved,
                    HttpContext http,
                    ConnectorSetup setup
                ) => SaveAsync(name, dryRun == true, moved == true, http, setup)
            )
            .WithName("SaveConnector")
            .WithSummary("Check a tool's address and token, and create or replace its connector")
            .Accepts<ConnectorRequest>("application/json")
            .Produces<ConnectorCheck>()
            .Produces<ConnectorCheck>(201)
            .ProducesProblems(400, 409, 502, 503);
        admins
            .MapLazyDelete("{name}", RemoveAsync)
            .WithName("RemoveConnector")
            .WithSummary("Stop a connector and delete its token; its events stay")
            .Produces<ConnectorStatus>()
            .ProducesProblems(404, 409, 503);
    }

    static async Task<IResult> ListAsync(HttpContext http, ConnectorStore store) =>
        Results.Json(
            new ConnectorList([
                .. (await store.ListAsync(http.Tenant(), http.RequestAborted)).Select(ConnectorStatus.Of),
            ]),
            ApiJson.Options
        );

    static async Task<IResult> GetAsync([FromRoute] string name, HttpContext http, ConnectorStore store) =>
        Respond(await store.FindAsync(http.Tenant(), name, http.RequestAborted));

    static async Task<IResult> SyncAsync(
        [FromRoute] string name,
        [FromQuery(Name = "full"), Description("If true, pulls the whole history again.")] bool? full,
        HttpContext http,
        ConnectorStore store
    ) =>
        Respond(
            await store.RequestSyncAsync(http.Tenant(), name, full == true, http.RequestAborted),
            StatusCodes.Status202Accepted
        );

    static async Task<IResult> RemoveAsync(
        [FromRoute] string name,
        HttpContext http,
        ConnectorStore store,
        ConfiguredConnectors configured
    ) =>
        configured.Contains(http.Tenant(), name)
            ? ConnectorSetup.Configured(name)
            : Respond(await store.RemoveAsync(http.Tenant(), name, http.RequestAborted));

    static async Task<IResult> SaveAsync(
        string name,
        bool isDryRun,
        bool hasMoved,
        HttpContext http,
        ConnectorSetup setup
    )
    {
        const string Fields = "kind, url and token, and optionally projects, organization and interval_s";
        var (request, unreadable) = await JsonBody.ReadPartialAsync<ConnectorRequest>(http, Fields);
        if (request is null)
            return unreadable!;
        if (ConnectorDefinition.TryCreate(http.Tenant(), name, request, out var definition) is var (field, error))
            return Problem.InvalidParameter(field, error);
        var token = request.Token?.Trim();
        if (token is not null && ConnectorDefinition.CheckToken(token) is { } invalid)
            return Problem.InvalidParameter("token", invalid);
        var (tenant, _, kind, url, projects, organization, _) = definition;
        var change = new
        {
            tenant,
            kind,
            url,
            projects,
            organization,
            hasNewToken = token is not null,
        };
        AuditBody.RecordJson(http, change);
        return await setup.SaveAsync(definition, token, isDryRun, hasMoved, http.RequestAborted);
    }

    static IResult Respond(ConnectorRow? row, int status = StatusCodes.Status200OK) =>
        row is null
            ? new Problem(
                404,
                "no_such_connector",
                "No connector has this name. pipeline connect list shows the names."
            )
            : Results.Json(ConnectorStatus.Of(row), ApiJson.Options, statusCode: status);
}
