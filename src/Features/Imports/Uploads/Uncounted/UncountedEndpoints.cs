using Pipeline.Features.Imports.Uploads.Api;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Uploads.Uncounted;

static class UncountedEndpoints
{
    public static void MapUncounted(this IEndpointRouteBuilder imports)
    {
        imports
            .MapLazyGet("uncounted", ListAsync)
            .WithName("ListUncountedWork")
            .WithSummary("List the rejected rows and uncounted hours that are still open")
            .Produces<UncountedList>()
            .ProducesProblems(400, 503);
        imports
            .MapLazyDelete("uncounted/{id}", DismissAsync)
            .WithName("DismissUncountedWork")
            .WithSummary("Dismiss a rejected row or uncounted hours")
            .Produces<Dismissal>()
            .ProducesProblems(404, 503);
        imports
            .MapLazyDelete("{id}/uncounted", DismissAllAsync)
            .WithName("DismissUncountedWorkOfImport")
            .WithSummary("Dismiss all rejected rows and uncounted hours of an import")
            .Produces<Dismissal>()
            .ProducesProblems(404, 503);
    }

    static async Task<IResult> ListAsync(
        [AsParameters] WorkQuery query,
        HttpContext http,
        Pseudonyms pseudonyms,
        UncountedStore store
    ) =>
        query.Read(http.Tenant(), pseudonyms, out var filter)
        ?? Results.Json(await store.ListAsync(filter, http.RequestAborted), ApiJson.Options);

    static async Task<IResult> DismissAsync([FromRoute] string id, HttpContext http, UncountedStore store) =>
        Guid.TryParse(id, out var item) && await store.IsOpenAsync(http.Tenant(), item, http.RequestAborted) is not null
            ? Respond(await store.DismissAsync(http.Tenant(), item, http.RequestAborted))
            : UncountedStore.NotFound;

    static async Task<IResult> DismissAllAsync(
        [FromRoute] string id,
        HttpContext http,
        UploadStore uploads,
        UncountedStore store
    ) =>
        await uploads.FindAsync(http.Tenant(), id, http.RequestAborted) is { } upload
            ? Respond(await store.DismissAsync(http.Tenant(), upload.Id, http.RequestAborted))
            : UploadStore.NotFound;

    static IResult Respond(int dismissed) => Results.Json(new Dismissal(dismissed), ApiJson.Options);
}
