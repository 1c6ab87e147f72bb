using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Pipeline.Analysis;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Engines;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Http;
using Pipeline.Operations.Discovery;
using Pipeline.Operations.Health;
using Pipeline.Processors.AnalysisJobs.Fallback;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Servers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Health;

static class HealthEndpoints
{
    static readonly JsonSerializerOptions Json = new(ApiJson.Options)
    {
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower) },
    };

    /// <summary>
    /// Maps the health endpoints. <c>health/live</c> succeeds while the process responds. <c>health/ready</c> also
    /// requires healthy dependencies and a current schema. <c>health</c> reports on each dependency, circuit breaker,
    /// consumer group and assigned partition, and on failure handling.
    /// </summary>
    public static void MapHealth(this IEndpointRouteBuilder app)
    {
        app.MapLazyGet("health/live", () => TypedResults.Ok(new { status = "live" })).AllowAnonymous();
        app.MapLazyGet("health/ready", GetReadiness).AllowAnonymous();
        app.MapLazyGet("health/servers", GetServersAsync).Needs(Scope.Metrics, forAllTenants: true);
        app.MapLazyGet("health", GetHealth).AllowAnonymous();
    }

    static IResult GetReadiness(HttpContext http, Readiness readiness, [FromServices] DiscoveryOptions discovery)
    {
        http.Response.Headers[Engine.WeightHeader] = $"{discovery.Weight}";
        var isReady = readiness.IsReady;
        return TypedResults.Json(
            new { status = isReady ? "ready" : "not_ready" },
            Json,
            statusCode: isReady ? 200 : 503
        );
    }

    static IResult GetHealth(HttpContext http, HealthDetails health, IServiceProvider services)
    {
        var details = health.Describe() with { Analysis = GetEngineState(services) };
        return TypedResults.Json<object>(
            http.MayWatch() ? details : new BriefHealth(details.Status),
            Json,
            statusCode: details.Status == "healthy" ? 200 : 503
        );
    }

    static async Task<IResult> GetServersAsync(ServerStates servers, CancellationToken cancellationToken) =>
        TypedResults.Json(new ServerList(await servers.ReadAsync(cancellationToken)), Json);

    /// <summary>Maps the endpoints from which Ingest reads the state of this engine's workers and queues.</summary>
    public static void MapEngineState(this IEndpointRouteBuilder app)
    {
        app.MapLazyGet("analysis/workers", (IServiceProvider services) =>
            TypedResults.Json(GetEngineState(services), Json)
        );
        app.MapLazyGet("analysis/queues", ([FromServices] FairJobLimiter? limiter, RetryMetrics metrics) =>
            TypedResults.Json(
                new EngineQueues(
                    limiter is not null
                        ? FairJobLimiter.Shares.Keys.ToDictionary(p => p.Name(), limiter.CountWaiting)
                        : null,
                    metrics.QueueLengths
                ),
                Json
            )
        );
    }

    static EngineState? GetEngineState(IServiceProvider services) =>
        EngineState.Capture(services, services.GetService<RunningJobs>()?.Count);
}

sealed class Readiness(DependencyWatch dependencyMonitor, SchemaReady schema, IHostApplicationLifetime lifetime)
    : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken) =>
        Task.FromResult(IsReady ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy());

    public bool IsReady =>
        !lifetime.ApplicationStopping.IsCancellationRequested
        && schema.IsReady
        && dependencyMonitor.Dependencies.All(d => d.State is { Healthy: true });
}
