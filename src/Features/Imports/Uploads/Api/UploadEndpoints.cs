using Pipeline.Features.Imports.Uploads.Earlier;
using Pipeline.Features.Imports.Uploads.Entries;
using Pipeline.Features.Imports.Uploads.Uncounted;

namespace Pipeline.Features.Imports.Uploads.Api;

/// <summary><c>/api/v1/imports</c>: lists, undoes and corrects imported work.</summary>
static class UploadEndpoints
{
    /// <param name="audited">A group that records changes in the audit log.</param>
    /// <param name="recordRead">Records in the audit log who reads the list.</param>
    public static void MapUploads(this IEndpointRouteBuilder audited, IEndpointFilter recordRead)
    {
        var imports = audited.MapGroup("imports").Needs(Scope.Team).AlsoAllows(Scope.Operations);
        imports
            .MapLazyGet("", ListAsync)
            .AddEndpointFilter(recordRead)
            .WithName("ListImports")
            .WithSummary("List uploaded files and manual entries, newest first")
            .Produces<ImportList>()
            .ProducesProblems(400, 503);
        imports
            .MapLazyGet("{id}", GetAsync)
            .WithName("GetImport")
            .WithSummary("Get an import with its rejected rows and uncounted hours")
            .Produces<ListedImport>()
            .ProducesProblems(404, 503);
        imports
            .MapLazyDelete("{id}", UndoAsync)
            .WithName("UndoImport")
            .WithSummary("Undo an import; work that another import also has stays")
            .Produces<ListedImport>()
            .Produces<ListedImport>(202)
            .ProducesProblems(404, 409, 503);
        imports.MapUncounted();
        imports.MapEntries();
        imports.MapEarlierWork();
    }

    static async Task<IResult> ListAsync(
        [Range(1, 500), Description("The size of a page. Default: 50.")] int? limit,
        [Description("The next_cursor of the previous page.")] Cursor<UploadKey>? cursor,
        [MaxLength(ImportQuery.SourceCharactersMax), Description("Only imports with this source name.")] string? source,
        HttpContext http,
        UploadStore store
    )
    {
        var size = limit ?? 50;
        var rows = await store.ListAsync(
            http.Tenant(),
            source,
            cursor?.After.ImportedAt,
            size + 1,
            http.RequestAborted
        );
        var (page, next) = Pager.Page(rows, size, row => new UploadKey(row.ImportedAt));
        return Results.Json(new ImportList(page, next), ApiJson.Options);
    }

    static async Task<IResult> GetAsync(
        [FromRoute] string id,
        HttpContext http,
        UploadStore store,
        UncountedStore uncounted
    )
    {
        if (await store.FindAsync(http.Tenant(), id, http.RequestAborted) is not { } upload)
            return UploadStore.NotFound;
        var open = await uncounted.ListAsync(http.Tenant(), upload.Id, http.RequestAborted);
        return Results.Json(upload with { Uncounted = open }, ApiJson.Options);
    }

    static async Task<IResult> UndoAsync(
        [FromRoute] string id,
        HttpContext http,
        UploadStore store,
        UploadReplacer replacer,
        CorrectedRowStore correctedRows
    )
    {
        if (await store.FindAsync(http.Tenant(), id, http.RequestAborted) is not { } upload)
            return UploadStore.NotFound;
        var status = await replacer.UndoAsync(http.Tenant(), [upload.Id], http.RequestAborted, restoresRows: true);
        if (status.IsDone)
            await correctedRows.WaitForRestoredAsync(http.Tenant(), upload.Id, http.RequestAborted);
        return status.IsRejected
            ? UploadReplacer.Expired(status)
            : Results.Json(
                await store.FindAsync(http.Tenant(), id, http.RequestAborted),
                ApiJson.Options,
                statusCode: status.IsDone ? 200 : 202
            );
    }
}
