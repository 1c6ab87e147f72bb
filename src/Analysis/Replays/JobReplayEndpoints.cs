using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Http.Queries;

namespace Pipeline.Analysis.Replays;

/// <param name="State">One of requested, running, done, refused and discarding.</param>
/// <param name="Note">Why the replay was refused, what is delaying it, or what is missing from it.</param>
/// <param name="As">The algorithm that runs instead of the jobs' own.</param>
/// <param name="Executed">The number of jobs that have an outcome.</param>
/// <param name="Passed">The number of Kafka records read so far.</param>
/// <param name="Left">The number of Kafka records still to be read.</param>
/// <param name="PerS">Jobs per second so far. Null if it is not known yet.</param>
/// <param name="LeftS">The estimated seconds remaining. Null if it is not known.</param>
sealed record JobReplayResponse(
    string Name,
    string State,
    string? Note,
    string? Algorithm,
    string? As,
    string? Tenant,
    DateTime? From,
    DateTime? To,
    int Max,
    int? Rate,
    int Executed,
    long Passed,
    long Left,
    double? PerS,
    double? LeftS,
    DateTime RequestedAt,
    DateTime? StartedAt,
    DateTime? FinishedAt
);

sealed record JobReplayList(IReadOnlyList<JobReplayResponse> Replays);

/// <summary>Starts, shows and discards replays of analysis jobs. A replay never changes the original jobs.</summary>
static class JobReplayEndpoints
{
    public static Problem NotFound => new(404, "no_such_replay", "No job replay has this name.");

    public static IServiceCollection AddJobReplayApi(this IServiceCollection services) =>
        services.AddOnQueryPool<JobReplayStore>().AddOnQueryPool<JobDiffReader>();

    public static void MapJobReplays(this IEndpointRouteBuilder operations)
    {
        var replays = operations.MapGroup("request-replays").AddEndpointFilter<StoreFilter>();
        replays
            .MapLazyGet("", ListAsync)
            .WithName("ListRequestReplays")
            .WithSummary("List replays of analysis jobs, newest first")
            .Produces<JobReplayList>()
            .ProducesProblems(400, 503);
        replays
            .MapLazyPost("", StartAsync)
            .WithName("StartRequestReplay")
            .WithSummary("Run past analysis jobs again and compare the results with the originals")
            .Produces<JobReplayResponse>(202)
            .ProducesProblems(400, 409, 503);
        replays
            .MapLazyGet("{name}", FindAsync)
            .WithName("GetRequestReplay")
            .WithSummary("Get the progress of a job replay")
            .Produces<JobReplayResponse>()
            .ProducesProblems(400, 404, 503);
        replays
            .MapLazyDelete("{name}", DiscardAsync)
            .WithName("DiscardRequestReplay")
            .WithSummary("Stop a job replay and delete its results")
            .Produces<JobReplayResponse>(202)
            .ProducesProblems(400, 404, 503);
        replays.MapJobDiff();
    }

    static async Task<JsonHttpResult<JobReplayList>> ListAsync(HttpContext http, JobReplayStore replays) =>
        Json(new JobReplayList([.. (await replays.ListAsync(http.RequestAborted)).Select(ToResponse)]));

    static async Task<Results<JsonHttpResult<JobReplayResponse>, Problem>> StartAsync(
        HttpContext http,
        JobReplayStore replays,
        [Description("1 to 64 letters, digits, dots, dashes and underscores. Default: requests- and a number.")]
            string? name,
        [MaxLength(AnalysisLimits.AlgorithmCharactersMax), Description("Only jobs of this algorithm.")]
            string? algorithm,
        [FromQuery(Name = "as"), MaxLength(AnalysisLimits.AlgorithmCharactersMax)]
        [Description("Run the jobs with this algorithm instead. Requires algorithm.")]
            string? substitute,
        [MaxLength(256), Description("Only jobs of this tenant.")] string? tenant,
        [Description("Only jobs written to Kafka at or after this RFC 3339 time.")] Instant? from,
        [Description("Only jobs written to Kafka before this RFC 3339 time.")] Instant? to,
        [Range(1, JobReplay.MaxJobLimit), Description("The maximum number of jobs. Default 100,000.")] int? max,
        [Range(1, 10_000), Description("The maximum number of jobs per second. Default: no limit.")] int? rate
    )
    {
        if (name is not null && !JobReplay.IsValidName(name))
            return Problem.InvalidParameter(
                "name",
                "must have 1 to 64 letters, digits, dots, dashes and underscores, and must not start with a dot."
            );
        if (substitute is not null && algorithm is null)
            return Problem.InvalidParameter("as", "needs algorithm, which selects the jobs to run with it.");
        if (from?.Utc >= to?.Utc)
            return QueryTime.ReversedRange("invalid_range", from!.Value.Utc, to!.Value.Utc);
        if ((await replays.ListAsync(http.RequestAborted)).Count >= JobReplay.MaxReplays)
            return new Problem(
                409,
                "too_many_replays",
                $"The limit of {JobReplay.MaxReplays} job replays has been reached. Discard one first."
            );
        // Only the engine knows whether an algorithm exists, so the worker checks that.
        var scope = new JobReplayScope(algorithm, substitute, tenant, from?.Utc, to?.Utc);
        var replay = await replays.CreateAsync(
            name,
            scope,
            max ?? JobReplay.DefaultJobLimit,
            rate,
            http.RequestAborted
        );
        return replay is null
            ? new Problem(409, "name_taken", $"A job replay named {name} already exists. Choose another name.")
            : Json(ToResponse(replay), 202);
    }

    static async Task<Results<JsonHttpResult<JobReplayResponse>, Problem>> FindAsync(
        string name,
        HttpContext http,
        JobReplayStore replays
    ) => await replays.FindAsync(name, http.RequestAborted) is { } replay ? Json(ToResponse(replay)) : NotFound;

    static async Task<Results<JsonHttpResult<JobReplayResponse>, Problem>> DiscardAsync(
        string name,
        HttpContext http,
        JobReplayStore replays
    )
    {
        if (await replays.FindAsync(name, http.RequestAborted) is not { } replay)
            return NotFound;
        await replays.DiscardAsync(name, http.RequestAborted);
        return Json(ToResponse(replay with { State = JobReplayState.Discarding }), 202);
    }

    public static JobReplayResponse ToResponse(JobReplay replay)
    {
        var elapsed = (replay.FinishedAt ?? TimeProvider.System.GetUtcNow().UtcDateTime) - replay.StartedAt;
        var seconds = elapsed > TimeSpan.Zero && replay.RecordsRead > 0 ? elapsed?.TotalSeconds : null;
        // The remaining work relative to the work done, by whichever limit comes first: records or jobs.
        var remaining = Math.Min(
            (double)replay.RecordsLeft / Math.Max(1, replay.RecordsRead),
            (double)(replay.RequestsMax - replay.Executed) / Math.Max(1, replay.Executed)
        );
        return new JobReplayResponse(
            replay.Name,
            replay.State.ToString().ToLowerInvariant(),
            replay.Note,
            replay.Algorithm,
            replay.AsAlgorithm,
            replay.Tenant,
            replay.LoggedFrom,
            replay.LoggedTo,
            replay.RequestsMax,
            replay.RateMax,
            replay.Executed,
            replay.RecordsRead,
            replay.RecordsLeft,
            seconds is null ? null : Math.Round(replay.Executed / seconds.Value, 1),
            seconds is null || replay.State != JobReplayState.Running ? null : Math.Round(seconds.Value * remaining),
            replay.RequestedAt,
            replay.StartedAt,
            replay.FinishedAt
        );
    }

    static JsonHttpResult<T> Json<T>(T response, int? status = null) =>
        TypedResults.Json(response, ApiJson.Options, statusCode: status);
}
