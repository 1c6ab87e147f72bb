using Pipeline.Features.Connectors;
using Pipeline.Features.Connectors.LabelStudio;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Labels;

namespace Pipeline.Features.Labels;

/// <param name="IsOn">Whether the source's imports produce labels.</param>
/// <param name="HasConnector">Whether a connector pulls the labels of earlier work when they are turned on.</param>
sealed record LabelSource(string Source, bool IsOn, bool HasConnector);

sealed record LabelSourceList(IReadOnlyList<LabelSource> Sources);

/// <summary>Turns labels on and off for a source.</summary>
static class LabelSourceEndpoints
{
    const int SourcesMax = 500;

    const string ListSql = """
        SELECT * FROM (
            SELECT source, bool_or(is_on) AS is_on, bool_or(has_connector) AS has_connector FROM (
                SELECT source, true AS is_on, false AS has_connector FROM control.label_sources WHERE tenant = $1
                UNION SELECT name, false, true FROM control.connectors WHERE tenant = $1 AND kind = $2
                UNION SELECT source, false, false FROM control.imports
                    WHERE tenant = $1 AND reason IS NULL AND format NOT LIKE 'CVAT%'
                UNION SELECT unnest($3::text[]), false, false
            ) known GROUP BY source ORDER BY 2 DESC, 1 LIMIT $4
        ) listed ORDER BY source
        """;

    /// <param name="audited">A group that records changes in the audit log.</param>
    public static void MapLabelSources(this IEndpointRouteBuilder audited)
    {
        var api = audited.MapGroup("").Needs(Scope.Team);
        api.MapLazyGet("label-sources", ListAsync)
            .WithName("ListLabelSources")
            .WithSummary("List the sources that can produce labels, and whether they do")
            .Produces<LabelSourceList>()
            .ProducesProblems(400, 503);
        api.MapLazyPut("label-sources/{source}", ChangeAsync)
            .WithName("TurnLabelsOn")
            .WithSummary("Turn labels on for a source, and start a full sync of its connector")
            .Produces<LabelSource>()
            .ProducesProblems(400, 409, 503);
        api.MapLazyDelete("label-sources/{source}", ChangeAsync)
            .WithName("TurnLabelsOff")
            .WithSummary("Turn labels off for a source; its stored labels stay")
            .Produces<LabelSource>()
            .ProducesProblems(400, 503);
    }

    static async Task<IResult> ListAsync(HttpContext http, NpgsqlDataSource database)
    {
        string[] defaults = [.. ImporterCatalog.All.Where(i => i.CanReadLabels).Select(i => i.Name)];
        var sources = await database
            .Command(ListSql, http.Tenant(), LabelStudioClient.Kind.Name, defaults, SourcesMax)
            .ToListAsync<LabelSource>(http.RequestAborted);
        return Results.Json(new LabelSourceList(sources), ApiJson.Options);
    }

    static async Task<IResult> ChangeAsync(
        [FromRoute] string source,
        HttpContext http,
        NpgsqlDataSource database,
        LabelSources sources,
        ConnectorStore connectors
    )
    {
        if (new ImportQuery { Source = source }.Validate(LabelStudioClient.Kind.Name, out _) is { } invalid)
            return invalid;
        var (tenant, isOn) = (http.Tenant(), HttpMethods.IsPut(http.Request.Method));
        const string CountOthers = "SELECT count(*) FROM control.label_sources WHERE tenant = $1 AND source <> $2";
        if (
            isOn
            && await database.Command(CountOthers, tenant, source).SingleAsync<long>(http.RequestAborted) >= SourcesMax
        )
            return new Problem(
                409,
                "too_many_sources",
                $"Labels are on for {SourcesMax} sources, which is the limit. Turn them off for another source first."
            );
        var hasConnector =
            (await connectors.FindAsync(tenant, source, http.RequestAborted))?.Kind == LabelStudioClient.Kind.Name;
        // A client that disconnects must not prevent the sync.
        if (await sources.SetAsync(tenant, source, isOn, CancellationToken.None) && isOn && hasConnector)
            await connectors.RequestSyncAsync(tenant, source, isFull: true, CancellationToken.None);
        return Results.Json(new LabelSource(source, isOn, hasConnector), ApiJson.Options);
    }
}
