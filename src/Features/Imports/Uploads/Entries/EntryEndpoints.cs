using Pipeline.Features.Imports.Uploads.Api;
using Pipeline.Hosting.Lifetime;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Uploads.Entries;

static class EntryEndpoints
{
    const string Fields =
        "user_id, project_id, date, hours and reason, and optionally objects, time_zone, id, replaces, resolves and people";

    public static void MapEntries(this IEndpointRouteBuilder imports)
    {
        imports
            .MapLazyGet("entries", ListAsync)
            .WithName("ListEntries")
            .WithSummary("List the imported rows and manual entries that can be corrected")
            .Produces<EntryList>()
            .ProducesProblems(400, 503);
        imports
            .MapLazyPost("entries", AddAsync)
            .WithName("AddEntry")
            .WithSummary("Add hours by hand, or correct an entry")
            .Accepts<NewEntry>("application/json")
            .Produces<ListedImport>(201)
            .ProducesProblems(400, 404, 409, 503);

        async Task<IResult> AddAsync(HttpContext http, EntryWriter writer, UploadStore uploads, StopTokens stopTokens)
        {
            var (entry, malformed) = await JsonBody.ReadPartialAsync<NewEntry>(http, Fields);
            if ((malformed ?? entry!.Validate()) is { } invalid)
                return invalid;
            // Don't cancel if the client disconnects, or the row could be taken back without its correction being
            // imported.
            var (importId, problem) = await writer.AddAsync(http.Caller(), entry!, stopTokens.Abandoning);
            AuditBody.RecordJson(
                http,
                new
                {
                    Tenant = http.Tenant(),
                    importId,
                    entry!.Date,
                    entry.Hours,
                    entry.Replaces,
                    entry.Resolves,
                }
            );
            return problem
                ?? Results.Json(
                    await uploads.FindAsync(http.Tenant(), $"{importId}", stopTokens.Abandoning),
                    ApiJson.Options,
                    statusCode: 201
                );
        }
    }

    static async Task<IResult> ListAsync(
        [AsParameters] WorkQuery query,
        HttpContext http,
        Pseudonyms pseudonyms,
        EntryStore store
    ) =>
        query.Read(http.Tenant(), pseudonyms, out var filter)
        ?? Results.Json(await store.ListAsync(filter, http.RequestAborted), ApiJson.Options);
}
