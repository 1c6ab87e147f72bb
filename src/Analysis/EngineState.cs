using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Python;

namespace Pipeline.Analysis;

/// <summary>The engine's section of the <c>/health</c> response.</summary>
sealed record EngineState(
    int Algorithms,
    int Running,
    int? RunningTasks,
    long BytesInFlight,
    CacheStatistics Cache,
    EngineState.SharedCacheCounts SharedCache,
    PythonState Python,
    EngineState.WorkerCounts Workers,
    IReadOnlyList<AlgorithmFault> RefusedFiles
)
{
    public sealed record SharedCacheCounts(long Hits, long Misses);

    public sealed record WorkerCounts(int Living, int Idle, int Waiting, IReadOnlyDictionary<string, long> Retired);

    /// <param name="runningTasks">The number of running analysis jobs, or null if this process consumes none.</param>
    /// <returns>Null if this process has no engine.</returns>
    public static EngineState? Capture(IServiceProvider services, int? runningTasks)
    {
        if (services.GetService<AnalysisEngine>() is not { } engine)
            return null;
        var (python, shared) = (
            services.GetRequiredService<PythonEngine>(),
            services.GetRequiredService<SharedCache>().Statistics
        );
        return new EngineState(
            engine.Algorithms.Count,
            engine.Running,
            runningTasks,
            services.GetRequiredService<BinaryBodyBudget>().Bytes,
            services.GetRequiredService<ResultCache>().Statistics,
            new SharedCacheCounts(shared.Hits, shared.Misses),
            python.State,
            new WorkerCounts(python.Pool.WorkerCount, python.Pool.Idle, python.Pool.Waiting, python.Pool.Retired),
            python.Catalogue.Faults
        );
    }
}

/// <param name="JobsWaitingHere">
/// Long jobs that wait for a slot in this process, by priority. Null without RabbitMQ.
/// </param>
/// <param name="Rabbitmq">The number of messages in each RabbitMQ queue, as of the last poll.</param>
sealed record EngineQueues(
    IReadOnlyDictionary<string, int>? JobsWaitingHere,
    IReadOnlyDictionary<string, long> Rabbitmq
);
