using Pipeline.Analysis.Jobs;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Replays;

/// <summary>The result or the error of one execution.</summary>
/// <param name="Result">A JSON object, or null if there is an error.</param>
/// <param name="Error">The code and the message, or null if there is a result.</param>
/// <param name="DurationMs">The execution time, or null if the result came from the cache.</param>
sealed record ReplayedResult(string? Result, string? Error, string? Version, double? DurationMs)
{
    /// <summary>The users whose events the result was computed from.</summary>
    public IReadOnlyList<string> Users { get; init; } = [];
}

/// <summary>A job as it was stored before the replay.</summary>
/// <param name="ShouldSkip">
/// True if this replay already has an outcome for the job, or if the job's id belongs to a different request.
/// </param>
/// <param name="Result">Null if the job was deleted, was cancelled or hasn't finished.</param>
/// <param name="ReadAt">When this was read, by PostgreSQL's clock.</param>
sealed record OriginalJob(bool ShouldSkip, ReplayedResult? Result, DateTime ReadAt)
{
    /// <param name="metadata">The JSON metadata that the engine wrote.</param>
    public static ReplayedResult Read(string? result, string? error, string? metadata, string? scheduledUserId)
    {
        var fields = JsonElement.Parse(metadata ?? "{}");
        var users = JobErasureFilter.GetUsers(fields);
        if (scheduledUserId is not null)
            users.Insert(0, scheduledUserId);
        return new ReplayedResult(
            result,
            error,
            fields.TryGetProperty("algorithm_version", out var version) ? version.GetString() : null,
            // The time of a cache lookup can't be compared with that of an execution.
            fields.TryGetProperty("duration_ms", out var ms)
            && !(fields.TryGetProperty("cached", out var cached) && cached.ValueKind == JsonValueKind.True)
                ? ms.GetDouble()
                : null
        )
        {
            Users = users,
        };
    }
}

enum JobReplayOutcome
{
    /// <summary>Both executions have a result.</summary>
    Compared,
    FailedNow,
    FailedBefore,
    FailedBoth,

    /// <summary>There is no original result to compare with.</summary>
    NoOriginal,
}

/// <summary>The largest difference between two results.</summary>
/// <param name="Size">
/// The largest relative difference between two numbers, infinity if anything else differs, or 0 if nothing does.
/// </param>
/// <param name="Path">A JSON Pointer (RFC 6901) to the difference.</param>
/// <param name="Original">The value at that position, truncated if it is long.</param>
sealed record ResultDifference(double Size, string Path, string? Original, string? Replayed);

/// <param name="Difference">Null if there is no original result.</param>
sealed record ReplayedJob(
    JobKey Key,
    string Algorithm,
    DateTime LoggedAt,
    JobReplayOutcome Outcome,
    ResultDifference? Difference,
    ReplayedResult? Original,
    ReplayedResult Replayed
)
{
    /// <summary>False if the results are identical, because the original job's row already has the result.</summary>
    public bool StoresResults => Difference is not { Size: 0 };

    public long StoredBytes =>
        StoresResults ? (long)(Original?.Result?.Length ?? 0) + (Replayed.Result?.Length ?? 0) : 0;
}
