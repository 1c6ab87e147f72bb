namespace Pipeline.Analysis.Python;

/// <summary>
/// Creates workers for the pool. <see cref="Zygote"/> forks them, and <see cref="EmbeddedWorkers"/> starts each as a
/// separate program.
/// </summary>
interface IWorkerSource : IAsyncDisposable
{
    PythonHello Hello { get; }

    /// <summary>The id of the zygote process, or null if there is none.</summary>
    int? ProcessId { get; }

    /// <summary>Completes when this source can no longer create workers. The result is the reason.</summary>
    Task<string> Completion { get; }

    /// <summary>Cancelled when the zygote exits. Never cancelled for embedded workers.</summary>
    CancellationToken ExitToken { get; }

    /// <summary>Starts a worker that is ready for a call.</summary>
    /// <exception cref="InvalidOperationException">The worker could not be started.</exception>
    Task<PythonWorker> StartWorkerAsync(CancellationToken cancellationToken);
}

/// <summary>A worker's exit status. The code and signal are both null if the zygote exited first.</summary>
sealed record WorkerExit(int? Code, int? Signal, string Output);

/// <summary>A worker's process. Disposing of it kills the process and its descendants.</summary>
interface IWorkerProcess : IDisposable
{
    /// <summary>The PID in the host's namespace, or null if the process exited before its PID was read.</summary>
    int? ProcessId { get; }

    Task<WorkerExit> Exit { get; }
}
