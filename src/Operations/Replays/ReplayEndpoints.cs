using Pipeline.Operations.Replays.Diff;

namespace Pipeline.Operations.Replays;

/// <summary>Endpoints to start, monitor, compare, promote and discard replays of the event topics.</summary>
static class ReplayEndpoints
{
    /// <summary>The share of 15-minute buckets that may differ. Above it, a promotion needs <c>force</c>.</summary>
    const double DifferingMax = 0.01;

    /// <summary>The Retry-After for a replay that is still catching up.</summary>
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    public static IServiceCollection AddReplayApi(this IServiceCollection services) =>
        services.AddOnQueryPool<ReplayStore>().AddOnQueryPool<RevisionDiffReader>().AddOnQueryPool<Promotion>();

    public static void MapReplays(this IEndpointRouteBuilder operations)
    {
        var replays = operations.MapGroup("replays").AddEndpointFilter<StoreFilter>();
        replays
            .MapLazyGet("", ListAsync)
            .WithName("ListReplays")
            .WithSummary("List replays and replaced revisions, newest first")
            .Produces<ReplayList>()
            .ProducesProblems(400, 503);
        replays.MapReplayStart();
        replays
            .MapLazyGet("{name}", FindAsync)
            .WithName("GetReplay")
            .WithSummary("Get a replay's state and progress")
            .Produces<ReplayResponse>()
            .ProducesProblems(400, 404, 503);
        replays
            .MapLazyDelete("{name}", DiscardAsync)
            .WithName("DiscardReplay")
            .WithSummary("Stop a replay and delete its data")
            .Produces<ReplayResponse>(202)
            .ProducesProblems(400, 404, 409, 503);
        replays
            .MapLazyGet("{name}/diff", DiffAsync)
            .WithName("DiffReplay")
            .WithSummary("Compare a replay's metrics with the live ones, largest differences first")
            .Produces<RevisionDiff>()
            .ProducesProblems(400, 404, 409, 503);
        replays
            .MapLazyPost("{name}/promotion", PromoteAsync)
            .WithName("PromoteReplay")
            .WithSummary("Make a replay the live revision; the previous one is kept as a replay")
            .Produces<ReplayResponse>()
            .ProducesProblems(400, 404, 409, 503);
    }

    static async Task<JsonHttpResult<ReplayList>> ListAsync(HttpContext http, ReplayStore replays)
    {
        var responses = new List<ReplayResponse>();
        foreach (var replay in await replays.ListAsync(http.RequestAborted))
            responses.Add(await ReplayResponse.ReadAsync(replays, replay, http.RequestAborted));
        return Json(new ReplayList(responses));
    }

    static async Task<Results<JsonHttpResult<ReplayResponse>, Problem>> FindAsync(
        string name,
        HttpContext http,
        ReplayStore replays
    ) =>
        await LookUpAsync(name, http, replays) is { } replay
            ? Json(await ReplayResponse.ReadAsync(replays, replay, http.RequestAborted))
            : Unknown;

    static async Task<Results<JsonHttpResult<ReplayResponse>, Problem>> DiscardAsync(
        string name,
        HttpContext http,
        ReplayStore replays
    )
    {
        if (await LookUpAsync(name, http, replays) is not { } replay)
            return Unknown;
        if (!await replays.DiscardAsync(replay, http.RequestAborted))
            return new Problem(
                409,
                "replay_is_live",
                $"{name} is the live revision and can't be discarded. Promote another replay first."
            );
        return Json(
            await ReplayResponse.ReadAsync(
                replays,
                replay with
                {
                    State = ReplayState.Discarding,
                },
                http.RequestAborted
            ),
            202
        );
    }

    static async Task<Results<JsonHttpResult<RevisionDiff>, Problem>> DiffAsync(
        string name,
        HttpContext http,
        ReplayStore replays,
        RevisionDiffReader diffs,
        [Range(0, 2.0), Description("Values count as equal up to this relative difference. Default 0.")]
            double? tolerance
    )
    {
        if (await LookUpAsync(name, http, replays) is not { } replay)
            return Unknown;
        if (replay.State != ReplayState.Running)
            return NotRunning(replay);
        return Json(await diffs.ReadAsync(replay, tolerance ?? 0, http.RequestAborted));
    }

    static async Task<Results<JsonHttpResult<ReplayResponse>, Problem>> PromoteAsync(
        string name,
        HttpContext http,
        ReplayStore replays,
        RevisionDiffReader diffs,
        Promotion promotion,
        [Description("Promote the replay however much it differs from the live revision.")] bool? force
    )
    {
        if (await LookUpAsync(name, http, replays) is not { } replay)
            return Unknown;
        if (replay.State != ReplayState.Running)
            return NotRunning(replay);
        try
        {
            if (
                force != true
                && !replay.IsPartial
                && CheckDiff(await diffs.ReadAsync(replay, 0, http.RequestAborted, withChanges: false)) is { } problem
            )
                return problem;
            await promotion.RunAsync(replay, http.RequestAborted);
        }
        catch (PromotionRejectedException e)
        {
            return new Problem(409, "replay_incomplete", e.Message) { RetryAfter = e.IsTransient ? RetryDelay : null };
        }
        catch (ReplayBehindException e)
        {
            return new Problem(
                409,
                "replay_behind",
                $"{name} couldn't catch up with the live revision in time. {e.Message} Try again later."
            )
            {
                RetryAfter = RetryDelay,
            };
        }
        catch (PostgresException e) when (RevisionSql.IsLockConflict(e))
        {
            return new Problem(
                409,
                "views_in_use",
                "A long-running query is using the views in schema pipeline. Try again when it has finished."
            )
            {
                RetryAfter = RetryDelay,
            };
        }
        return Json(
            await ReplayResponse.ReadAsync(
                replays,
                (await replays.FindAsync(name, http.RequestAborted))!,
                http.RequestAborted
            ) with
            {
                Notice =
                    replay.Repair is not null && (replay.ReplacedAt is null || replay.IsRolledBack)
                        ? $"The original events are gone after {Replay.RollbackPeriod.Days} days, when the replaced revision is deleted. Until then, a rollback restores them."
                        : null,
            }
        );
    }

    /// <summary>The problem has a Retry-After only if the replay is merely behind.</summary>
    static Problem? CheckDiff(RevisionDiff diff)
    {
        var differing = diff.OnlyLive + diff.OnlyReplay + diff.Differing;
        return !diff.AtOneMoment
                ? new Problem(
                    409,
                    "replay_differs",
                    $"{diff.Replay} is {diff.Apart} offsets behind the live revision. Promote it when it has caught up."
                )
                {
                    RetryAfter = RetryDelay,
                }
            : differing > diff.Compared * DifferingMax
                ? new Problem(
                    409,
                    "replay_differs",
                    $"{differing} of {diff.Compared} 15-minute buckets differ from live. Check the differences. If they are intended, promote the replay with the force option."
                )
            : null;
    }

    static Task<Replay?> LookUpAsync(string name, HttpContext http, ReplayStore replays) =>
        name.All(IsNameCharacter) ? replays.FindAsync(name, http.RequestAborted) : Task.FromResult<Replay?>(null);

    public static bool IsNameCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_';

    static Problem Unknown =>
        new(404, "no_such_replay", "No replay has this name. GET /api/v1/ops/replays lists them.");

    static Problem NotRunning(Replay replay) =>
        new(409, "replay_not_running", replay.NotRunningMessage)
        {
            RetryAfter = replay.State == ReplayState.Requested ? RetryDelay : null,
        };

    public static JsonHttpResult<T> Json<T>(T response, int? code = null) =>
        TypedResults.Json(response, ApiJson.Options, statusCode: code);
}
