using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Pipeline.Analysis.Gateway;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Http.Queries;

namespace Pipeline.Analysis.Jobs;

/// <param name="WithinS">The statistics cover the jobs submitted at most this many seconds ago.</param>
sealed record JobStatistics(double WithinS, IReadOnlyList<AlgorithmStatistics> Algorithms)
{
    /// <summary>The counts of all algorithms together.</summary>
    public JobCounts Total =>
        new(
            Algorithms.Sum(a => a.Tasks),
            Algorithms.Sum(a => a.Unfinished),
            Algorithms.Sum(a => a.Completed),
            Algorithms.Sum(a => a.Abandoned),
            Algorithms.Sum(a => a.Cancelled)
        );
}

sealed record JobCounts(long Tasks, long Unfinished, long Completed, long Abandoned, long Cancelled);

// These two types only describe responses in OpenAPI. An engine's state is forwarded unparsed, because the engine may
// run a different release.
sealed record EngineReports<TState>(IReadOnlyList<EngineReport<TState>> Engines)
    where TState : class;

sealed record EngineReport<TState>(Uri Address, int Pending, TState? State, string? Error)
    where TState : class;

/// <summary>Shows operators the analysis jobs, the workers that run them, and the queues they wait in.</summary>
static class JobMonitorEndpoints
{
    const int MaxSeconds = 366 * 86_400;

    public static void MapJobMonitor(this IEndpointRouteBuilder operations)
    {
        operations
            .MapLazyGet("tasks", ListAsync)
            .WithName("ListTasks")
            .WithSummary("List analysis jobs, newest first")
            .AddEndpointFilter<StoreFilter>()
            .Produces<JobPage>()
            .ProducesProblems(400, 503);
        operations
            .MapLazyGet("tasks/algorithms", GetStatisticsAsync)
            .WithName("TaskFigures")
            .WithSummary("Get the counts, durations and failures of analysis jobs by algorithm")
            .AddEndpointFilter<StoreFilter>()
            .Produces<JobStatistics>()
            .ProducesProblems(400, 503);
        operations
            .MapLazyGet("workers", (HttpContext http, EnginePool engines) =>
                CollectAsync(http, engines, "analysis/workers")
            )
            .WithName("ListWorkers")
            .WithSummary("Show what each engine is running, and its Python workers")
            .Produces<EngineReports<Analysis.EngineState>>()
            .Needs(Scope.Operations, forAllTenants: true);
        operations
            .MapLazyGet("queues", (HttpContext http, EnginePool engines) =>
                CollectAsync(http, engines, "analysis/queues")
            )
            .WithName("ListQueues")
            .WithSummary("Show what is waiting in each engine, and the RabbitMQ queue lengths that it last saw")
            .Produces<EngineReports<EngineQueues>>()
            .Needs(Scope.Operations, forAllTenants: true);
    }

    static async Task<IResult> CollectAsync(HttpContext http, EnginePool pool, string path) =>
        TypedResults.Json(
            new { engines = await pool.SendToAllAsync(HttpMethod.Get, path, http.RequestAborted) },
            ApiJson.Options
        );

    static async Task<JsonHttpResult<JobPage>> ListAsync(
        HttpContext http,
        JobReader jobs,
        [AllowedValues(
            "submitted",
            "queued",
            "scheduled",
            "running",
            "failed",
            "retrying",
            "completed",
            "abandoned",
            "cancelled"
        )]
            string? state,
        [MaxLength(AnalysisLimits.AlgorithmCharactersMax)] string? algorithm,
        [AllowedValues("high", "normal", "low")] string? priority,
        [FromQuery(Name = "older_than_s"), Range(0, MaxSeconds)]
        [Description("Only jobs submitted at least this many seconds ago.")]
            int? olderThan,
        [Range(1, 500), Description("The page size. Default 50.")] int? limit,
        Cursor<JobPageKey>? cursor
    )
    {
        var filter = new JobFilter(
            state is null ? TaskState.None : TaskStates.Parse(state),
            algorithm,
            AnalysisPriorities.TryParse(priority, out var parsed) ? parsed : null,
            olderThan is { } seconds ? TimeSpan.FromSeconds(seconds) : null,
            http.Caller().Shows
        );
        var page = await jobs.ListAsync(filter, limit ?? 50, cursor?.After, http.RequestAborted);
        return TypedResults.Json(page, ApiJson.Options);
    }

    static async Task<JsonHttpResult<JobStatistics>> GetStatisticsAsync(
        HttpContext http,
        JobReader jobs,
        [FromQuery(Name = "within_s"), Range(1, MaxSeconds)]
        [Description("Only jobs submitted at most this many seconds ago. Default 3600.")]
            int? within
    )
    {
        var period = TimeSpan.FromSeconds(within ?? 3600);
        var algorithms = await jobs.GetStatisticsAsync(period, http.RequestAborted, http.Caller().Shows);
        return TypedResults.Json(new JobStatistics(period.TotalSeconds, algorithms), ApiJson.Options);
    }
}
