using Pipeline.Hosting.Privacy;
using Pipeline.Operations.Audit;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Operations.TrafficRules;

sealed record TrafficRuleList(IReadOnlyList<StoredTrafficRule> Switches);

/// <summary>
/// Lets operators pause consumers, and drop, sample or redirect events. Routes, JSON and tables call a traffic rule a
/// switch.
/// </summary>
static class TrafficRuleEndpoints
{
    public static IServiceCollection AddTrafficRules(this IServiceCollection services) =>
        services.AddOnQueryPool<TrafficRuleReader>().AddOnQueryPool<TrafficRuleStore>();

    public static void MapTrafficRules(this IEndpointRouteBuilder operations)
    {
        // The inner store filter turns a database error into a 503 that the audit filter can record.
        var rules = operations.MapGroup("switches").AddEndpointFilter<StoreFilter>();
        rules
            .MapLazyGet("", ListAsync)
            .WithName("ListSwitches")
            .WithSummary("List traffic rules, newest first")
            .Produces<TrafficRuleList>()
            .ProducesProblems(400, 503);
        rules
            .MapLazyPost("", AddAsync)
            .WithName("AddSwitch")
            .WithSummary("Add a temporary traffic rule that pauses a consumer, or drops, samples or redirects events")
            .Produces<StoredTrafficRule>(201)
            .ProducesProblems(400, 409, 503);
        rules
            .MapLazyDelete("{id}", EndAsync)
            .WithName("EndSwitch")
            .WithSummary("End a traffic rule before it expires")
            .Produces<StoredTrafficRule>()
            .ProducesProblems(400, 404, 503);
    }

    static async Task<JsonHttpResult<TrafficRuleList>> ListAsync(
        TrafficRuleStore store,
        [Description("Include rules that have ended or expired. Default false.")] bool? all,
        CancellationToken cancellationToken
    ) =>
        TypedResults.Json(new TrafficRuleList(await store.ListAsync(all ?? false, cancellationToken)), ApiJson.Options);

    static async Task<Results<JsonHttpResult<StoredTrafficRule>, Problem>> AddAsync(
        [AsParameters] TrafficRuleQuery query,
        HttpContext http,
        TrafficRuleStore store,
        Pseudonyms pseudonyms
    )
    {
        if (query.Validate() is { } problem)
            return problem;
        var rule = query.ToRule(http.Caller(), AuditFilter.Operator(http), pseudonyms);
        return await store.AddAsync(rule, http.RequestAborted) is { } added
            ? TypedResults.Json(added, ApiJson.Options, statusCode: StatusCodes.Status201Created)
            : new Problem(
                409,
                "too_many_switches",
                $"{TrafficRuleStore.ActiveMax} traffic rules are active, which is the limit. End one of them first."
            );
    }

    static async Task<Results<JsonHttpResult<StoredTrafficRule>, Problem>> EndAsync(
        string id,
        HttpContext http,
        TrafficRuleStore store
    ) =>
        int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && await store.EndAsync(number, AuditFilter.Operator(http), http.RequestAborted) is { } ended
            ? TypedResults.Json(ended, ApiJson.Options)
            : new Problem(404, "no_such_switch", "No traffic rule has this id.");
}
