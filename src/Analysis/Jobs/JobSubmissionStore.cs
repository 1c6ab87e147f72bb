using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Jobs;

enum Submission
{
    New,

    /// <summary>The same request was submitted before.</summary>
    Known,

    /// <summary>A different request has this id.</summary>
    Conflict,
}

/// <summary>Submits and cancels jobs in <c>control.tasks</c>, on behalf of Ingest.</summary>
sealed class JobSubmissionStore(NpgsqlDataSource database)
{
    const string IsSameJob = "tenant = $1 AND request_id = $2 AND digest = $3";

    static readonly string IsAbandonedUnread =
        $"(state = {TaskState.Abandoned:D} AND error_code = '{JobResultStore.NotReadCode}')";

    static readonly string InsertSql = $"""
        INSERT INTO control.tasks (tenant, request_id, digest, algorithm, priority, state, states, entered, submitted_at)
        VALUES ($1, $2, $3, $4, $5, {TaskState.Submitted:D}, ARRAY[{TaskState.Submitted:D}],
            ARRAY[clock_timestamp()], clock_timestamp())
        ON CONFLICT DO NOTHING RETURNING submitted_at
        """;

    /// <summary>
    /// Resets the submission time of a job that no processor has read. This restarts the <c>not_read</c> timeout, and
    /// keeps an earlier, failed submission from deleting the row. A job that has already timed out starts over, because
    /// it never ran.
    /// </summary>
    static readonly string ResubmitSql = $"""
        WITH again AS (
            UPDATE control.tasks SET state = {TaskState.Submitted:D}, states = ARRAY[{TaskState.Submitted:D}],
                entered = ARRAY[clock_timestamp()], submitted_at = clock_timestamp(), finished_at = NULL,
                error_code = NULL, error_message = NULL, error_path = NULL
            WHERE {IsSameJob} AND (state = {TaskState.Submitted:D} OR {IsAbandonedUnread}) RETURNING submitted_at
        )
        SELECT state, digest = $3 AS is_same, (SELECT submitted_at FROM again) AS resubmitted_at,
            coalesce({IsAbandonedUnread}, false) AS is_unread, is_replaceable
        FROM control.tasks t WHERE tenant = $1 AND request_id = $2
        """;

    const string SetPositionSql = $"""
        UPDATE control.tasks SET log_topic = $4, log_partition = $5, log_offset = $6 WHERE {IsSameJob}
        """;

    static readonly string CancelSql = $"""
        UPDATE control.tasks t SET {JobColumns.Finish(TaskState.Cancelled)}, lease_until = NULL
        WHERE tenant = $1 AND request_id = $2 AND state < {JobColumns.FirstFinal}
        """;

    /// <summary>
    /// Inserts the job's row. Call it before producing the request, so that the client can read the job right after the
    /// response.
    /// </summary>
    /// <returns><c>At</c> is the row's submission time, for <see cref="RemoveAsync"/>.</returns>
    public async Task<(Submission Submission, TaskState State, DateTime At)> SubmitAsync(
        NewJob job,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            var insert = Command(InsertSql, job, job.Algorithm, (short)job.Priority);
            if (await insert.ToListAsync<DateTime>(cancellationToken) is [var submittedAt])
                return (Submission.New, TaskState.Submitted, submittedAt);
            switch (await Command(ResubmitSql, job).FirstOrDefaultAsync<ExistingJob>(cancellationToken))
            {
                case { ResubmittedAt: { } resubmittedAt }:
                    return (Submission.Known, TaskState.Submitted, resubmittedAt);
                case { IsSame: false, IsReplaceable: true }:
                    await using (var session = await database.OpenConnectionAsync(cancellationToken))
                        if (await UnparsedJobs.TryReplaceAsync(session, job, cancellationToken) is { } replacedAt)
                            return (Submission.New, TaskState.Submitted, replacedAt);
                    break;
                case { IsSame: false } other:
                    return (Submission.Conflict, other.State, default);
                case { State: not TaskState.Submitted, IsUnread: false } existing:
                    return (Submission.Known, existing.State, default);
            }
            // The row was deleted, replaced or picked up by a processor in the meantime, so retry.
        }
    }

    public Task SetPositionAsync(NewJob job, JobPosition position) =>
        Command(SetPositionSql, job, position.Topic, position.Partition, position.Offset)
            .RunAsync(CancellationToken.None);

    public Task<bool> IsAbandonedUnreadAsync(NewJob job, CancellationToken cancellationToken) =>
        Command($"SELECT EXISTS (SELECT FROM control.tasks WHERE {IsSameJob} AND {IsAbandonedUnread})", job)
            .SingleAsync<bool>(cancellationToken);

    /// <summary>
    /// Deletes the row after the broker rejected the request. If the record reached the topic anyway, the processor
    /// that reads it recreates the row.
    /// </summary>
    /// <param name="submittedAt">
    /// The time that <see cref="SubmitAsync"/> returned. If the job has been resubmitted since, its row is kept,
    /// because that submission may have succeeded.
    /// </param>
    public Task RemoveAsync(NewJob job, DateTime submittedAt, CancellationToken cancellationToken) =>
        Command(
                $"DELETE FROM control.tasks WHERE {IsSameJob} AND submitted_at = $4 AND state = {TaskState.Submitted:D}",
                job,
                submittedAt
            )
            .RunAsync(cancellationToken);

    /// <returns>False if the job doesn't exist or has finished.</returns>
    public async Task<bool> CancelAsync(JobKey key, CancellationToken cancellationToken) =>
        await database.Command(CancelSql, key.Tenant, key.RequestId).RunAsync(cancellationToken) == 1;

    NpgsqlCommand Command(string sql, NewJob job, params object[] values) =>
        database.Command(sql, (object?[])[job.Key.Tenant, job.Key.RequestId, job.Digest, .. values]);

    sealed record ExistingJob(TaskState State, bool IsSame, DateTime? ResubmittedAt, bool IsUnread, bool IsReplaceable);
}
