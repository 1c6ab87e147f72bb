using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Pipeline.Analysis;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Hosting;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Health;
using Pipeline.Operations.Retention;
using Pipeline.Processors.AnalysisJobs.Fallback;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Servers;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors.Health;

static class HealthEndpoints
{
    static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.SnakeCaseLower) },
    };

    /// <summary>
    /// live = the process answers; ready = its dependencies answer and the schema is this version's; health = each
    /// dependency, its breaker, each consumer group and assigned partition, and the work on failures.
    /// </summary>
    public static void MapHealth(this IEndpointRouteBuilder app)
    {
        app.MapGet("health/live", () => TypedResults.Ok(new { status = "live" })).AllowAnonymous();
        app.MapGet("health/ready", (Readiness readiness) =>
                TypedResults.Json(
                    new { status = readiness.IsReady ? "ready" : "not_ready" },
                    Json,
                    statusCode: readiness.IsReady ? 200 : 503
                )
            )
            .AllowAnonymous();
        MapServers(app);
        app.MapGet(
                "health",
                (
                    HttpContext http,
                    Readiness readiness,
                    DependencyWatch watch,
                    IEnumerable<IHostedService> hosted,
                    Breakers breakers,
                    ClockSkew skew,
                    Exposure exposure,
                    IEnumerable<MissingServer> missing,
                    [FromServices] FailureWork? failures,
                    [FromServices] RetentionStatus? retention,
                    [FromServices] PointTroubles? pointTroubles,
                    IServiceProvider services
                ) =>
                {
                    var consumers = hosted.OfType<ConsumerHost>().ToList();
                    var partitions = consumers.ToDictionary(c => c.Name, PartitionsOf);
                    var well =
                        readiness.IsReady
                        && partitions.Values.All(all => all.TrueForAll(p => p.State != PartitionState.Stopped));
                    var status = well ? "healthy" : "unhealthy";
                    if (!http.MayWatch())
                        return TypedResults.Json<object>(new { status }, Json, statusCode: well ? 200 : 503);
                    return TypedResults.Json<object>(
                        new
                        {
                            status,
                            open_to_all = exposure.IsOpenToAll,
                            dependencies = watch.Dependencies.ToDictionary(d => d.Name, d => d.State),
                            not_configured = missing,
                            clock_skew_s = skew.Seconds,
                            breakers = breakers.All.ToDictionary(
                                b => b.Dependency,
                                b => new
                                {
                                    state = b.State,
                                    opened = b.Opened,
                                    opened_at = b.OpenedAt,
                                    last_error = b.LastError,
                                }
                            ),
                            groups = consumers.ToDictionary(c => c.Name, c => c.Group),
                            // The field's name is older than the word consumer.
                            roads = partitions,
                            failures = failures?.States,
                            retention = retention?.State,
                            point_troubles = pointTroubles?.All,
                            analysis = StateOf(services),
                        },
                        Json,
                        statusCode: well ? 200 : 503
                    );
                }
            )
            .AllowAnonymous();
    }

    static List<PartitionHealth> PartitionsOf(ConsumerHost consumer) =>
        [
            .. consumer
                .Workers.OrderBy(w => w.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(w => w.Partition.Partition.Value)
                .Select(PartitionHealth.Of),
        ];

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

    sealed record PartitionHealth(
        string Topic,
        int Partition,
        PartitionState State,
        long NextOffset,
        int Queued,
        PartitionCounts Counts,
        string? LastError,
        PartitionFailures Failures
    )
    {
        public static PartitionHealth Of(PartitionWorker worker) =>
            new(
                worker.Partition.Topic,
                worker.Partition.Partition.Value,
                worker.State,
                worker.NextOffset,
                worker.Queue.Count,
                worker.Counts,
                worker.LastError,
                worker.Failures
            );
    }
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
