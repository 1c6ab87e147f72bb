using Pipeline.Operations.DeadLetters;

namespace Pipeline.Operations.Trail;

/// <summary>Reports where an event is, and how it got there.</summary>
static class TrailEndpoints
{
    public static IServiceCollection AddTrail(this IServiceCollection services) =>
        services.AddOnQueryPool<TrailReader>().AddOnQueryPool<UserTrailReader>();

    public static void MapTrail(this IEndpointRouteBuilder operations)
    {
        operations
            .MapLazyGet("trail/{event_id}", FindByIdAsync)
            .WithName("GetTrail")
            .WithSummary("Trace an event by its id")
            .Produces<EventTrail>()
            .ProducesProblems(400, 404, 503);
        operations
            .MapLazyGet("trail/{topic}/{partition}/{offset}", FindByOffsetAsync)
            .WithName("GetTrailOfOffset")
            .Needs(Scope.Operations, forAllTenants: true)
            .WithSummary("Trace an event by its topic, partition and offset")
            .Produces<EventTrail>()
            .ProducesProblems(400, 404, 503);
        operations.MapUserTrail();
    }

    static async Task<Results<JsonHttpResult<EventTrail>, Problem>> FindByIdAsync(
        [FromRoute(Name = "event_id"), Description("A UUID.")] string eventId,
        HttpContext http,
        TrailReader reader,
        [Description("The event's tenant. Default: the tenant of this request.")] string? tenant
    ) =>
        DeadLetterQuery.CheckTenant(http, tenant) is { } problem ? problem
        : Guid.TryParse(eventId, out var id)
            ? Respond(await reader.FindAsync(tenant ?? http.Tenant(), id, http.RequestAborted))
        : Problem.InvalidParameter("event_id", "must be a UUID.");

    static async Task<Results<JsonHttpResult<EventTrail>, Problem>> FindByOffsetAsync(
        string topic,
        string partition,
        string offset,
        TrailReader reader,
        CancellationToken cancellationToken
    ) =>
        DeadLetterEndpoints.ParsePosition(partition, offset, out var at) is { } problem ? problem
        : topic.Any(char.IsControl) ? Problem.InvalidParameter("topic", "must not contain control characters.")
        : Respond(await reader.FindAsync(topic, at.Partition, at.Offset, cancellationToken));

    static Results<JsonHttpResult<EventTrail>, Problem> Respond(EventTrail trail) =>
        trail.State == "unknown"
            ? new Problem(
                404,
                "no_such_event",
                "The event is neither stored nor dead-lettered. It may still be in Kafka (see pipeline lag), "
                    + "have been dropped by a traffic rule, have expired, or belong to another tenant."
            )
            : TypedResults.Json(trail, ApiJson.Options);
}
