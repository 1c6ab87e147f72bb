namespace Pipeline.Contracts.Analysis;

/// <summary>The error code of a failed analysis, used in responses, dead letters and metric labels.</summary>
enum AnalysisFaultCode : byte
{
    None = 0,
    MalformedRequest,
    InvalidRequest,
    UnknownAlgorithm,
    InvalidParameters,
    InvalidInput,
    TooFewValues,
    TooLarge,
    NotAllowed,
    Timeout,
    Cancelled,
    WorkerCrashed,
    MemoryLimit,
    AlgorithmFailed,
    Unavailable,
    Overloaded,
}

/// <summary>An error in an analysis request or during its execution.</summary>
/// <param name="Path">A JSON Pointer (RFC 6901) to the invalid value, or empty for the whole request.</param>
/// <param name="Message">A human-readable description.</param>
sealed record AnalysisFault(AnalysisFaultCode Reason, string Message, string Path = "")
{
    /// <summary>Whether the same request may succeed if it is retried.</summary>
    public bool IsTransient =>
        Reason
            is AnalysisFaultCode.WorkerCrashed
                or AnalysisFaultCode.Unavailable
                or AnalysisFaultCode.Overloaded
                or AnalysisFaultCode.Timeout;

    public string Code =>
        Reason switch
        {
            AnalysisFaultCode.MalformedRequest => "malformed_request",
            AnalysisFaultCode.InvalidRequest => "invalid_request",
            AnalysisFaultCode.UnknownAlgorithm => "unknown_algorithm",
            AnalysisFaultCode.InvalidParameters => "invalid_parameters",
            AnalysisFaultCode.InvalidInput => "invalid_input",
            AnalysisFaultCode.TooFewValues => "too_few_values",
            AnalysisFaultCode.TooLarge => "too_large",
            AnalysisFaultCode.NotAllowed => "not_allowed",
            AnalysisFaultCode.Timeout => "timeout",
            AnalysisFaultCode.Cancelled => "cancelled",
            AnalysisFaultCode.WorkerCrashed => "worker_crashed",
            AnalysisFaultCode.MemoryLimit => "memory_limit",
            AnalysisFaultCode.AlgorithmFailed => "algorithm_failed",
            AnalysisFaultCode.Unavailable => "unavailable",
            AnalysisFaultCode.Overloaded => "overloaded",
            _ => "none",
        };
}

/// <summary>Carries an <see cref="AnalysisFault"/> to the code that handles the request.</summary>
sealed class AnalysisException(AnalysisFault fault) : Exception(fault.Message)
{
    public AnalysisFault Fault { get; } = fault;
}
