using Pipeline.Operations.Audit;

namespace Pipeline.Operations.Incidents;

sealed record IncidentList(IReadOnlyList<Incident> Incidents);

/// <summary>Lets operators list and acknowledge incidents.</summary>
static class IncidentEndpoints
{
    public static IServiceCollection AddIncidents(this IServiceCollection services) =>
        services.AddSingleton<IncidentStore>().AddHostedService<IncidentMetrics>();

    public static void MapIncidents(this IEndpointRouteBuilder operations)
    {
        // The inner store filter turns a database error into a 503 that the audit filter can record.
        var incidents = operations.MapGroup("incidents").AddEndpointFilter<StoreFilter>();
        incidents
            .MapLazyGet("", ListAsync)
            .WithName("ListIncidents")
            .WithSummary("List the incidents in which a Kafka partition lost records, oldest first")
            .Produces<IncidentList>()
            .ProducesProblems(400, 503);
        incidents
            .MapLazyPost("{id}/acknowledge", AcknowledgeAsync)
            .WithName("AcknowledgeIncident")
            .WithSummary("Acknowledge an incident, which ends its finding, its alert and the warning in reports")
            .WithDescription(
                "If stops_partition is true, this also resumes the partition, and some events may be stored twice. Repeating the request changes nothing."
            )
            .Produces<Incident>()
            .ProducesProblems(400, 404, 503);
    }

    static async Task<JsonHttpResult<IncidentList>> ListAsync(
        IncidentStore store,
        [Description("Include acknowledged incidents. Default false.")] bool? all,
        CancellationToken cancellationToken
    ) => TypedResults.Json(new IncidentList(await store.ListAsync(all ?? false, cancellationToken)), ApiJson.Options);

    static async Task<Results<JsonHttpResult<Incident>, Problem>> AcknowledgeAsync(
        string id,
        HttpContext http,
        IncidentStore store
    ) =>
        long.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && await store.AcknowledgeAsync(number, AuditFilter.Operator(http), http.RequestAborted) is { } incident
            ? TypedResults.Json(incident, ApiJson.Options)
            : new Problem(404, "no_such_incident", "No incident has this id. pipeline incidents list shows the ids.");
}
