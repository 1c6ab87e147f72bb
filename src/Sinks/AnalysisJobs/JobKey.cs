using Pipeline.Contracts.Analysis;

namespace Pipeline.Sinks.AnalysisJobs;

/// <summary>Identifies an analysis job. Request ids are unique only within a tenant.</summary>
readonly record struct JobKey(string Tenant, string RequestId);

/// <summary>The position of a job's request in Kafka.</summary>
sealed record JobPosition(string Topic, int Partition, long Offset);

/// <param name="Digest">The SHA-256 hash of the request's bytes.</param>
/// <param name="Algorithm">Empty if the request can't be parsed.</param>
sealed record NewJob(JobKey Key, byte[] Digest, string Algorithm, AnalysisPriority Priority)
{
    /// <summary>
    /// The record's Kafka timestamp, if known. It becomes the submission time if a deleted job's record is read again,
    /// so that the job doesn't appear to be newer than an erasure.
    /// </summary>
    public DateTimeOffset? LoggedAt { get; init; }

    /// <summary>Whether this is an invalid request that the next different request with its id replaces.</summary>
    public bool IsReplaceable { get; init; }

    /// <summary>Null until the request is in Kafka.</summary>
    public JobPosition? Position { get; init; }

    /// <summary>
    /// Whether this process has already produced the result to Kafka. The job's row doesn't show that until the result
    /// is stored.
    /// </summary>
    public bool HasResult { get; init; }
}

/// <param name="State">Completed or abandoned.</param>
/// <param name="Result">A JSON object, or null if there is an error.</param>
/// <param name="Metadata">A JSON object that says how the result was computed.</param>
sealed record JobResult(JobKey Key, TaskState State, string? Result, JobError? Error, string? Metadata)
{
    /// <summary>
    /// The digest of the replaceable request that this error belongs to, in lowercase hex. The error isn't stored if
    /// another request has replaced that one. Null for all other results.
    /// </summary>
    public string? InvalidRequestDigest { get; init; }
}

sealed record JobError(string Code, string Message, string Path);
