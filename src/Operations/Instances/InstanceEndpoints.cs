using Pipeline.Operations.Discovery;

namespace Pipeline.Operations.Instances;

/// <param name="Instances">Null if PostgreSQL is unavailable.</param>
/// <param name="Strategy">How this Ingest chooses an engine, as in Pipeline:Discovery:Strategy.</param>
/// <param name="Engines">The analysis engines, as this Ingest sees them.</param>
sealed record InstanceList(
    IReadOnlyList<InstanceStatus>? Instances,
    string Strategy,
    IReadOnlyList<EngineStatus> Engines
);

/// <param name="Name">The machine's name and the process id.</param>
/// <param name="Roles">ingest, or the roles of a processor.</param>
/// <param name="Address">Null if it listens only on a Unix socket.</param>
/// <param name="IsLive">Whether its last heartbeat is at most 15 seconds old.</param>
sealed record InstanceStatus(
    string Name,
    IReadOnlyList<string> Roles,
    string Version,
    string? Address,
    int Weight,
    bool IsLive,
    DateTimeOffset StartedAt,
    DateTime SeenAt
);

/// <param name="Source">static, dns, registered, or unlisted if its source has just dropped it.</param>
/// <param name="State">ready, not_ready, unreachable or hung.</param>
/// <param name="Pending">The number of requests that are waiting for its response.</param>
/// <param name="Responses">The number of this Ingest's requests that it has responded to.</param>
sealed record EngineStatus(
    Uri Address,
    string Source,
    string State,
    int Weight,
    int Pending,
    long Responses,
    string? Error
);

static class InstanceEndpoints
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    public static void MapInstances(this IEndpointRouteBuilder operations) =>
        operations
            .MapLazyGet("instances", ListAsync)
            .WithName("ListInstances")
            .WithSummary("List the running processes, and the analysis engines that this Ingest uses")
            .Produces<InstanceList>()
            .ProducesProblems(400);

    static async Task<JsonHttpResult<InstanceList>> ListAsync(
        InstanceStore store,
        EngineDirectory directory,
        [FromServices] DiscoveryOptions options,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        List<InstanceStatus>? instances = null;
        try
        {
            var stored = await store.ListAsync(cancellationToken).WaitAsync(Timeout, clock, cancellationToken);
            instances = [.. stored.Select(Describe).OrderBy(i => $"{i.Name} {i.Address}", StringComparer.Ordinal)];
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            // The engines are still worth showing during an outage.
        }
        var engines = directory.Known.Select(Describe).ToList();
        return TypedResults.Json(new InstanceList(instances, $"{options.Strategy}", engines), ApiJson.Options);
    }

    static InstanceStatus Describe(Instance instance)
    {
        var (h, seenAt, isLive) = instance;
        return new(h.Name, h.Roles, h.Version, h.Address, h.Weight, isLive, h.StartedAt, seenAt);
    }

    static EngineStatus Describe(KnownEngine known) =>
        new(
            known.Engine.Address,
            known.Source?.ToString().ToLowerInvariant() ?? "unlisted",
            JsonNamingPolicy.SnakeCaseLower.ConvertName($"{known.Engine.Health}"),
            known.Engine.Weight,
            known.Engine.Pending,
            known.Engine.Responses,
            known.Engine.LastError
        );
}
