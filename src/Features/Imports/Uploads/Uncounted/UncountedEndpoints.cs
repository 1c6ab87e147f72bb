using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Uploads.Api;
using Pipeline.Features.Imports.Uploads.Held;
using Pipeline.Features.Statistics.Outliers;
using Pipeline.Hosting.Lifetime;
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
            .MapLazyPost("uncounted/{id}/count", CountAsync)
            .WithName("CountHeldRow")
            .WithSummary("Count a held row as it is written")
            .Produces<CountedRows>()
            .ProducesProblems(404, 409, 503);
        imports
            .MapLazyPost("{id}/uncounted/count", CountAllAsync)
            .WithName("CountHeldRowsOfImport")
            .WithSummary("Count all doubtful rows of an import as they are written")
            .Produces<CountedRows>()
            .ProducesProblems(404, 503);
        imports
            .MapLazyDelete("uncounted", DismissOutliersAsync)
            .WithName("DismissOutliers")
            .WithSummary("Dismiss all durations above the limit between from and to, which are required")
            .Produces<Dismissal>()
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

    static async Task<IResult> CountAsync(
        [FromRoute] string id,
        HttpContext http,
        UncountedStore store,
        HeldRowCounter counter,
        StopTokens stopTokens
    )
    {
        if (
            !Guid.TryParse(id, out var item)
            || await store.IsOpenAsync(http.Tenant(), item, http.RequestAborted) is not { } isOpen
        )
            return UncountedStore.NotFound;
        var (result, problem) = await counter.CountAsync(http.Caller(), item, stopTokens.Abandoning);
        return isOpen && problem is null && result is { Counted: 0, Refusals: [] }
            ? new Problem(409, "not_held", "This work can't be counted as it is. Enter it by hand, or dismiss it.")
            : problem ?? Results.Json(result, ApiJson.Options);
    }

    static async Task<IResult> CountAllAsync(
        [FromRoute] string id,
        HttpContext http,
        UploadStore uploads,
        HeldRowCounter counter,
        StopTokens stopTokens
    )
    {
        if (await uploads.FindAsync(http.Tenant(), id, http.RequestAborted) is not { } upload)
            return UploadStore.NotFound;
        var (result, problem) = await counter.CountAsync(http.Caller(), upload.Id, stopTokens.Abandoning);
        return problem ?? Results.Json(result, ApiJson.Options);
    }

    static async Task<IResult> DismissOutliersAsync(
        [AsParameters] WorkQuery query,
        [AllowedValues(LeftOutReason.OutlierCode), Description("Required. Only outlier is allowed.")] string? reason,
        HttpContext http,
        Pseudonyms pseudonyms,
        OutlierStore store
    ) =>
        (
            query.From is null ? "from"
            : query.To is null ? "to"
            : reason is null ? "reason"
            : null
        )
            is { } missing
            ? Problem.InvalidParameter(missing, "is required.")
            : query.Read(http.Tenant(), pseudonyms, out var filter)
                ?? Respond(await store.DismissAsync(filter.ToQuery(), http.RequestAborted));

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
