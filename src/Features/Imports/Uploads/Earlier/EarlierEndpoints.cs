using Pipeline.Features.Imports.Undo;
using Pipeline.Features.Imports.Uploads.Api;
using Pipeline.Features.People.Calendar;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Uploads.Earlier;

static class EarlierEndpoints
{
    public static void MapEarlierWork(this IEndpointRouteBuilder imports)
    {
        imports
            .MapLazyGet("earlier", ListAsync)
            .WithName("ListEarlierWork")
            .WithSummary("Sum up imported work that belongs to no listed import, by source, person and day")
            .Produces<EarlierList>()
            .ProducesProblems(400, 503);
        imports
            .MapLazyPost("earlier/undo", UndoAsync)
            .WithName("UndoEarlierWork")
            .WithSummary("Take back imported work that belongs to no listed import")
            .Accepts<EarlierUndoRequest>("application/json")
            .Produces<EarlierUndo>()
            .Produces<EarlierUndo>(202)
            .ProducesProblems(400, 409, 503);

        async Task<IResult> UndoAsync(HttpContext http, Pseudonyms pseudonyms, UndoRequests undos, TeamZones zones)
        {
            var (body, malformed) = await JsonBody.ReadPartialAsync<EarlierUndoRequest>(
                http,
                "source, from and to, and optionally user_id and tz"
            );
            if (body is null)
                return malformed!;
            var query = new WorkQuery
            {
                From = body.From,
                To = body.To,
                Zone = body.Tz ?? await zones.ReadAsync(http.Tenant(), http.RequestAborted),
                UserId = body.UserId,
            };
            if (
                (
                    query.Read(http.Tenant(), pseudonyms, out var filter)
                    ?? RequireRange(query)
                    ?? WorkQuery.CheckId("source", body.Source ?? "")
                ) is
                { } invalid
            )
                return invalid;
            var undoId = await undos.UndoUnlistedAsync(
                filter.Tenant,
                body.Source!,
                filter.UserIds,
                (filter.From, filter.To),
                http.RequestAborted
            );
            AuditBody.RecordJson(
                http,
                new
                {
                    filter.Tenant,
                    undoId,
                    body.Source,
                    filter.From,
                    filter.To,
                    IsForEveryone = body.UserId is null,
                }
            );
            var status = await undos.WaitAsync(undoId, UploadReplacer.UndoTimeout, http.RequestAborted);
            return status.IsRejected
                ? UploadReplacer.Expired(status)
                : Results.Json(
                    new EarlierUndo(status.IsDone ? "undone" : "undoing", status.EventsRemoved),
                    ApiJson.Options,
                    statusCode: status.IsDone ? 200 : 202
                );
        }
    }

    static async Task<IResult> ListAsync(
        [AsParameters] WorkQuery query,
        HttpContext http,
        Pseudonyms pseudonyms,
        EarlierWork work
    )
    {
        if ((query.Read(http.Tenant(), pseudonyms, out var filter) ?? RequireRange(query)) is { } invalid)
            return invalid;
        return TimeBuckets.Edges(filter.From, filter.To, BucketUnit.Day, filter.Zone) is { } edges
            ? Results.Json(await work.ListAsync(filter, edges, http.RequestAborted), ApiJson.Options)
            : Problem.InvalidParameter("to", $"must be at most {TimeBuckets.BucketsMax} days after from.");
    }

    static Problem? RequireRange(WorkQuery query) =>
        query is { From: not null, To: not null }
            ? null
            : Problem.InvalidParameter(query.From is null ? "from" : "to", "is required.");
}
