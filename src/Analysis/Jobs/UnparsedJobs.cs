using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Jobs;

/// <summary>
/// A request that can't be parsed gets a row for its error. Unless its id is its record's key, the next different
/// request with that id replaces it.
/// </summary>
static class UnparsedJobs
{
    static readonly string ReplaceSql = $"""
        UPDATE control.tasks t SET digest = $3, algorithm = $4, priority = $5,
            state = {TaskState.Submitted:D}, states = ARRAY[{TaskState.Submitted:D}],
            entered = ARRAY[clock_timestamp()], submitted_at = least(clock_timestamp(), $6), finished_at = NULL,
            result = NULL, metadata = NULL, error_code = NULL, error_message = NULL, error_path = NULL,
            log_topic = NULL, log_partition = NULL, log_offset = NULL, is_replaceable = $7
        WHERE tenant = $1 AND request_id = $2 AND digest <> $3 AND is_replaceable RETURNING submitted_at
        """;

    /// <summary>Resets a replaceable row, as if <paramref name="job"/> had just been submitted.</summary>
    /// <returns>The submission time, or null if there is no such row.</returns>
    public static Task<DateTime?> TryReplaceAsync(
        NpgsqlConnection session,
        NewJob job,
        CancellationToken cancellationToken
    ) =>
        session
            .Command(
                ReplaceSql,
                job.Key.Tenant,
                job.Key.RequestId,
                job.Digest,
                job.Algorithm,
                (short)job.Priority,
                job.LoggedAt?.ToUniversalTime() ?? DateTimeOffset.MaxValue,
                job.IsReplaceable
            )
            .FirstOrDefaultAsync<DateTime?>(cancellationToken);
}
