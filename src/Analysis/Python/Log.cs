namespace Pipeline.Analysis.Python;

static partial class Log
{
    [LoggerMessage(60, LogLevel.Information, "Python {Version} ({Interpreter}): {Libraries}; workers: {Isolation}")]
    public static partial void PythonReady(
        this ILogger log,
        string version,
        string interpreter,
        string libraries,
        string isolation
    );

    [LoggerMessage(61, LogLevel.Warning, "Python algorithms are not available: {Reason}")]
    public static partial void PythonUnavailable(this ILogger log, string reason);

    [LoggerMessage(62, LogLevel.Warning, "Python exited or failed to start. Retrying in {Seconds} s. Error: {Reason}")]
    public static partial void PythonExited(this ILogger log, double seconds, string reason);

    [LoggerMessage(63, LogLevel.Warning, "A Python worker failed to start and will be retried. Error: {Reason}")]
    public static partial void WorkerStartFailed(this ILogger log, string reason);

    [LoggerMessage(64, LogLevel.Warning, "The Python algorithms in {File} cannot be used: {Reason}")]
    public static partial void AlgorithmLoadFailed(this ILogger log, string file, string reason);

    [LoggerMessage(65, LogLevel.Information, "Loaded Python algorithms from {File}: {Names}")]
    public static partial void AlgorithmsLoaded(this ILogger log, string file, string names);
}
