namespace Pipeline.Analysis.Python;

/// <summary>A named series; the name is null for plain values.</summary>
readonly record struct PythonColumn(string? Name, ReadOnlyMemory<double> Values);

/// <summary>One execution of an algorithm.</summary>
sealed class PythonCall
{
    public required string Algorithm { get; init; }

    /// <summary>A JSON object, or undefined if there are no parameters.</summary>
    public JsonElement Parameters { get; init; }

    public IReadOnlyList<PythonColumn> Columns { get; init; } = [];

    public IReadOnlyList<string>? Texts { get; init; }

    /// <summary>The time limit of the whole call, including the wait for a worker.</summary>
    public required TimeSpan Timeout { get; init; }

    public long ArrayBytes => Columns.Sum(c => 8L * c.Values.Length);

    public static PythonCall Create(
        string algorithm,
        ReadOnlyMemory<double> values,
        TimeSpan timeout,
        string parameters = "{}"
    ) =>
        new()
        {
            Algorithm = algorithm,
            Columns = [new PythonColumn(null, values)],
            Parameters = JsonDocument.Parse(parameters).RootElement,
            Timeout = timeout,
        };
}

enum PythonErrorCode
{
    /// <summary>No algorithm has this name. The message suggests similar names.</summary>
    UnknownAlgorithm,

    /// <summary>A parameter is invalid. <see cref="PythonError.Path"/> identifies it.</summary>
    InvalidParameters,

    /// <summary>The numbers or texts cannot be analysed.</summary>
    InvalidInput,
    TooFewValues,

    InputTooLarge,

    ResultTooLarge,

    /// <summary>The algorithm raised an exception.</summary>
    AlgorithmFailed,

    /// <summary>The call timed out. SIGALRM interrupts the algorithm. If that fails, the worker is killed.</summary>
    Timeout,
    MemoryLimit,

    /// <summary>The worker exited during the call.</summary>
    Crashed,

    /// <summary>Processes that the algorithm started outlived its call.</summary>
    LeftProcesses,

    /// <summary>The worker sent an invalid response.</summary>
    ProtocolError,

    /// <summary>Too many calls are waiting, or no worker became available in time.</summary>
    Busy,

    /// <summary>Python is disabled, missing or not ready. The message gives the reason.</summary>
    Unavailable,
    Cancelled,

    /// <summary>The algorithm's file changed after loading. The engine reloads it and retries the call.</summary>
    Changed,
}

sealed record PythonError(PythonErrorCode Code, string Message)
{
    /// <summary>The JSON pointer of the invalid parameter.</summary>
    public string? Path { get; init; }

    /// <summary>The end of the algorithm's traceback.</summary>
    public string? Trace { get; init; }

    /// <summary>The last 4 KiB of a crashed worker's uncaptured output, which can come from earlier calls.</summary>
    public string? Output { get; init; }

    /// <summary>The line of a transform's file at which it was interrupted.</summary>
    public int? Line { get; init; }

    /// <summary>The signal that terminated the worker.</summary>
    public int? Signal { get; init; }

    public int? ExitCode { get; init; }
}

/// <summary>A result array with one or two dimensions, in row-major order.</summary>
sealed record PythonArray(int[] Shape, double[] Values);

/// <summary>A JSON result, in which <c>{"$array": i}</c> is a placeholder for <c>Arrays[i]</c>.</summary>
sealed record PythonResult(JsonElement Json, IReadOnlyList<PythonArray> Arrays);

/// <summary>The outcome of a call: a result or an error.</summary>
sealed record PythonOutcome(PythonResult? Result, PythonError? Error)
{
    /// <summary>The version of the algorithm that ran.</summary>
    public string? Version { get; init; }

    /// <summary>The worker's process id, or null if the call didn't reach a worker.</summary>
    public int? Worker { get; init; }

    /// <summary>The running time in the worker, including reading the arrays and serializing the result.</summary>
    public TimeSpan Elapsed { get; init; }

    /// <summary>The end of what the algorithm printed or logged during this call.</summary>
    public string? Output { get; init; }

    public static PythonOutcome Failed(PythonErrorCode code, string message) =>
        new(null, new PythonError(code, message));
}
