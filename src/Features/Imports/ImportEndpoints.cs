using Pipeline.Features.Imports.Uploads.Api;

namespace Pipeline.Features.Imports;

/// <summary><c>POST /api/v1/sources/…</c>: webhooks and exports of annotation tools, and spreadsheets.</summary>
static class ImportEndpoints
{
    /// <param name="audit">
    /// Records a request in the audit log. It runs only for replacements, because other imports must work while
    /// PostgreSQL is unavailable.
    /// </param>
    public static void MapImporters(this IEndpointRouteBuilder events, IEndpointFilter audit)
    {
        var access = events.ServiceProvider.GetRequiredService<CorrectionAccess>();
        var store = ActivatorUtilities.CreateInstance<StoreFilter>(events.ServiceProvider);
        var api = events
            .MapGroup("")
            .AddEndpointFilter(
                async (call, next) =>
                    call.GetArgument<ImportQuery>(0) is { Replace: not null } query
                        ? access.Check(call.HttpContext)
                            ?? await store.InvokeAsync(call, query.IsDryRun() ? next : c => audit.InvokeAsync(c, next))
                        : await next(call)
            );
        api.MapLazyPost("sources", ([AsParameters] ImportQuery query, HttpContext http, ImportRequestHandler handler) =>
                handler.HandleAsync(null, query, http)
            )
            .WithName("PostSource")
            .WithSummary("Recognize a file's format and import it. It also accepts the parameters of that importer")
            .Produces<ImportReport>()
            .ProducesProblems(400, 404, 409, 413, 415, 503);
        foreach (var importer in ImporterCatalog.All)
        {
            var endpoint = api.MapLazyPost(
                    $"sources/{importer.Name}",
                    ([AsParameters] ImportQuery query, HttpContext http, ImportRequestHandler handler) =>
                        handler.HandleAsync(importer, query, http)
                )
                .WithName("Post" + CultureInfo.InvariantCulture.TextInfo.ToTitleCase(importer.Name).Replace("-", ""))
                .WithSummary(importer.Summary)
                .Produces<ImportReport>()
                .ProducesProblems(400, 404, 409, 413, 415, 503);
            if (importer is not IConfigurableImporter)
                endpoint.CheckQuery();
        }
    }
}
