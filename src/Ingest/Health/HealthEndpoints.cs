using Pipeline.Hosting.Health;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Doctor;
using Pipeline.Operations.Health;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Ingest.Health;

static class HealthEndpoints
{
    /// <summary>
    /// Maps <c>health/live</c> (the process responds), <c>health/ready</c> (it can accept events) and <c>health</c>
    /// (the state of each dependency). They are served at the root and under <c>/api/v1</c>.
    /// </summary>
    public static void MapHealth(this IEndpointRouteBuilder app)
    {
        app.MapLazyGet("health/live", () => TypedResults.Ok(new { status = "live" }))
            .AllowAnonymous()
            .ExcludeFromDescription();
        app.MapLazyGet("health/ready", (Readiness readiness) =>
                CreateResponse(
                    readiness.Reason is null,
                    new { status = readiness.Reason is null ? "ready" : "not_ready", reason = readiness.Reason }
                )
            )
            .AllowAnonymous()
            .ExcludeFromDescription();
        app.MapLazyGet("health", (HttpContext http, Readiness readiness, HealthDetails health) =>
                CreateResponse(
                    readiness.Reason is null,
                    http.MayWatch() ? health.Describe() : new BriefHealth(health.Status)
                )
            )
            .AllowAnonymous()
            .ExcludeFromDescription();
    }

    /// <summary>Maps the routes that query the databases for <c>pipeline doctor</c>, without the operations API.</summary>
    public static void MapDoctorRoutes(this IEndpointRouteBuilder app)
    {
        var checks = app.MapGroup("/health")
            .AddEndpointFilter<StoreFilter>()
            .ExcludeFromDescription()
            .Needs(Scope.Metrics, forAllTenants: true);
        checks.MapLazyGet("delivery", async (DeliveryHealthReader reader, CancellationToken cancellationToken) =>
            TypedResults.Json(await reader.ReadAsync(cancellationToken), ApiJson.Options)
        );
        checks.MapLazyGet("instances", async (FindingsReader reader, CancellationToken cancellationToken) =>
            TypedResults.Json(await reader.CheckInstancesAsync(cancellationToken), ApiJson.Options)
        );
    }

    static IResult CreateResponse(bool isReady, object state) =>
        TypedResults.Json(state, ApiJson.Options, statusCode: isReady ? 200 : 503);
}

/// <summary>Decides whether this process can currently accept events.</summary>
sealed class Readiness(
    IHostApplicationLifetime lifetime,
    DependencyWatch monitor,
    InFlightBytes budget,
    TopicBacklog backlog,
    KnownKeys? keys = null
)
{
    /// <summary>The reason why the process is not ready, or null if it is ready.</summary>
    public string? Reason =>
        lifetime.ApplicationStopping.IsCancellationRequested ? "stopping"
        : !monitor.IsHealthy("kafka") ? "Kafka is unavailable"
        : !backlog.HasBeenProbed ? "the backlog has not been measured yet"
        : keys is { AreRead: false } ? "the API keys have not been loaded yet"
        : budget.Bytes >= budget.Max ? "too many bytes in flight"
        : null;
}
