using System.Text.Json;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Pipeline.Analysis;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Engines;
using Pipeline.Hosting.Health;
using Pipeline.Operations.Discovery;
using Pipeline.Processors.AnalysisJobs.Fallback;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Servers;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Health;

static class HealthEndpoints
{
    static JsonSerializerOptions Json => HealthDetails.Json;

    /// <summary>
    /// live = the process answers; ready = its dependencies answer and the schema is this version's; health = each
    /// dependency, its breaker, each consumer group and assigned partition, and the work on failures.
    /// </summary>
    public static void MapHealth(this IEndpointRouteBuilder app)
    {
        app.MapGet("health/live", () => TypedResults.Ok(new { status = "live" })).AllowAnonymous();
        app.MapGet("health/ready", GetReadiness).AllowAnonymous();
        MapServers(app);
        app.MapGet("health", GetHealth).AllowAnonymous();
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
        var (status, details) = health.Describe(StateOf(services));
        return TypedResults.Json(
            http.MayWatch() ? details : new { status },
            Json,
            statusCode: status == "healthy" ? 200 : 503
        );
    }

    static void MapServers(IEndpointRouteBuilder app) =>
        app.MapGet(
                "health/servers",
                async (IEnumerable<IServerStates> servers, TimeProvider clock, CancellationToken stop) =>
                    TypedResults.Json(new { servers = await ServerStates.ReadAsync(servers, clock, stop) }, Json)
            )
            .Needs(Scope.Metrics, forAllTenants: true);

    /// <summary>What an engine tells Ingest, for those who watch it there.</summary>
    public static void MapEngineState(this IEndpointRouteBuilder app)
    {
        app.MapGet("analysis/workers", (IServiceProvider services) => TypedResults.Json(StateOf(services), Json));
        app.MapGet("analysis/queues", ([FromServices] FairJobLimiter? turns, RetryMetrics metrics) =>
            TypedResults.Json(
                new EngineQueues(
                    turns is not null ? FairJobLimiter.Shares.Keys.ToDictionary(p => p.Name(), turns.Waiting) : null,
                    metrics.LastQueueMessages
                ),
                Json
            )
        );
    }

    static EngineState? StateOf(IServiceProvider services) =>
        EngineState.Of(services, services.GetService<RunningJobs>()?.Count);
}

/// <summary>
/// Whether this process works: it is not stopping, its dependencies answer, and the schema is this version's.
/// </summary>
sealed class Readiness(DependencyWatch watch, SchemaReady schema, IHostApplicationLifetime lifetime) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken) =>
        Task.FromResult(IsReady ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy());

    public bool IsReady =>
        !lifetime.ApplicationStopping.IsCancellationRequested
        && schema.IsReady
        && watch.Dependencies.All(d => d.State is { Healthy: true });
}
