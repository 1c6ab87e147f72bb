using Pipeline.Hosting.Privacy;
using Pipeline.Operations.DeadLetters;
using Pipeline.Sinks.Queries;

namespace Pipeline.Operations.Trail;

/// <param name="From">The start of the window, which ends now.</param>
/// <param name="Entries">At least one for each state.</param>
sealed record UserTrail(
    string UserId,
    string Tenant,
    DateTime From,
    IReadOnlyList<UserTrailEntry> Entries,
    IReadOnlyList<string> Notes,
    UserTrailTotals Totals
);

/// <summary>The sums of the entries with the scope user.</summary>
/// <param name="Waiting">Null if Kafka cannot be read.</param>
sealed record UserTrailTotals(long Stored, long? Waiting, long Dropped, long DeadLettered);

/// <summary>Reports what happened to the recent events of one user.</summary>
static class UserTrailEndpoint
{
    static readonly string[] States = ["stored", "waiting", "dropped", "dead_lettered", "rejected"];

    public static void MapUserTrail(this IEndpointRouteBuilder operations) =>
        operations
            .MapLazyGet("trail", GetAsync)
            .WithName("GetTrailOfUser")
            .WithSummary(
                "Count the recent events of a user that are stored, waiting, dropped, dead-lettered or rejected"
            )
            .Produces<UserTrail>()
            .ProducesProblems(400, 503);

    static async Task<Results<JsonHttpResult<UserTrail>, Problem>> GetAsync(
        [FromQuery(Name = "user_id"), Description("The user. Required.")] string? userId,
        [Range(1, 366), Description("The number of days before now, 1 to 366. Default 7.")] int? days,
        [Description("The user's tenant. Default: the tenant of this request.")] string? tenant,
        [Description("The IANA time zone of the days by which stored events are counted. Default: the team's, or UTC.")]
            string? tz,
        HttpContext http,
        UserTrailReader reader,
        IWaitingEvents waiting,
        Pseudonyms pseudonyms,
        TimeProvider clock
    )
    {
        if (userId is null)
            return Problem.InvalidParameter("user_id", "is required.");
        if (IdRules.Check(userId) is { } invalidId)
            return invalidId;
        if (tenant is not null && (tenant.Length == 0 || tenant.Any(char.IsControl)))
            return Problem.InvalidParameter("tenant", "must not be empty or contain control characters.");
        if (DeadLetterQuery.CheckTenant(http, tenant) is { } problem)
            return problem;
        if (TimeParameters.ReadZone(tz, out var zone) is { } invalidZone)
            return invalidZone;

        tenant ??= http.Tenant();
        var query = new UserTrailQuery(
            tenant,
            pseudonyms.StoredIds(tenant, userId),
            clock.GetUtcNow().UtcDateTime.AddDays(-(days ?? 7)),
            http.Caller().Tenant is not null
        );
        // Kafka first: an event that is stored in between is counted twice instead of not at all.
        var inKafka = await waiting.CountAsync(query, http.RequestAborted);
        List<UserTrailEntry> found = [inKafka, .. await reader.ReadAsync(query, zone, http.RequestAborted)];
        long Sum(string state) => found.Where(e => e.State == state && e.Scope == "user").Sum(e => e.Count ?? 0);
        var totals = new UserTrailTotals(Sum("stored"), inKafka.Count, Sum("dropped"), Sum("dead_lettered"));
        var entries = States.SelectMany(state =>
            found.Where(e => e.State == state).DefaultIfEmpty(new UserTrailEntry(state, 0, "user"))
        );
        return TypedResults.Json(
            new UserTrail(userId, tenant, query.From, [.. entries], [.. Notes(found)], totals),
            ApiJson.Options
        );
    }

    static IEnumerable<string> Notes(List<UserTrailEntry> entries)
    {
        if (entries.Exists(e => e.Scope == "rule"))
            yield return "Scope rule: the traffic rule matches other users too, and its count includes their events.";
        if (entries.Exists(e => e.Scope == "tenant"))
            yield return "Scope tenant: these counts are not recorded per user, "
                + "so they include all users of the tenant.";
        if (entries.TrueForAll(e => e.Scope != "user" || e.Count == 0))
            yield return "No events of this user were found. Check the id (it is case-sensitive) and the tenant.";
    }
}
