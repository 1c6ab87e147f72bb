using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Http.Queries;

namespace Pipeline.Analysis.Replays;

/// <param name="Tolerance">Numbers count as equal up to this relative difference.</param>
/// <param name="Requests">The jobs whose results differ, largest difference first.</param>
/// <param name="NextCursor">Pass it as <c>cursor</c> to get the next page. Null on the last page.</param>
sealed record JobDiff(
    JobReplayResponse Replay,
    double Tolerance,
    JobDiffCounts Counts,
    IReadOnlyList<DifferingJob> Requests,
    string? NextCursor
);

/// <summary>Compares the replayed results of jobs with their original results.</summary>
static class JobDiffEndpoint
{
    /// <summary>Allows for the rounding errors from summing the same numbers in a different order.</summary>
    const double DefaultTolerance = 1e-9;

    /// <summary>Kept small, because <c>request_id</c> returns one job per tenant, with results of any size.</summary>
    const int MaxPageSizeWithId = 5;

    public static void MapJobDiff(this IEndpointRouteBuilder replays) =>
        replays
            .MapLazyGet("{name}/diff", DiffAsync)
            .WithName("DiffRequestReplay")
            .WithSummary("List the jobs whose replayed result differs from the original, largest difference first")
            .Produces<JobDiff>()
            .ProducesProblems(400, 404, 503);

    static async Task<Results<JsonHttpResult<JobDiff>, Problem>> DiffAsync(
        string name,
        HttpContext http,
        JobReplayStore replays,
        JobDiffReader diffs,
        [Range(0, 2), Description("Numbers count as equal up to this relative difference. Default 1e-9.")]
            double? tolerance,
        [FromQuery(Name = "request_id")]
        [Description("Only this job, with its full results. Without it, results over 16 KiB are left out.")]
            string? requestId,
        [Range(1, 100), Description("The page size. Default 20. With request_id, at most 5.")] int? limit,
        Cursor<JobDiffPageKey>? cursor
    )
    {
        if (requestId?.Contains('\0') == true)
            return Problem.InvalidParameter("request_id", "must not contain a NUL character.");
        if (requestId is not null && limit > MaxPageSizeWithId)
            return Problem.InvalidParameter(
                "limit",
                $"must be from 1 to {MaxPageSizeWithId} when request_id is given."
            );
        if (await replays.FindAsync(name, http.RequestAborted) is not { } replay)
            return JobReplayEndpoints.NotFound;
        var effectiveTolerance = tolerance ?? DefaultTolerance;
        var pageSize = limit ?? (requestId is null ? 20 : MaxPageSizeWithId);
        var (jobs, next) = await diffs.ListAsync(
            name,
            effectiveTolerance,
            requestId,
            pageSize,
            cursor?.After,
            http.RequestAborted
        );
        var counts = await diffs.CountAsync(name, effectiveTolerance, http.RequestAborted);
        return TypedResults.Json(
            new JobDiff(JobReplayEndpoints.ToResponse(replay), effectiveTolerance, counts, jobs, next),
            ApiJson.Options
        );
    }
}
