using Pipeline.Analysis.Schedules.Judging;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Running;

/// <param name="ChangedAt">When a job was last submitted or ended.</param>
sealed record RunProgress(long Unfinished, bool HasTimeout, bool HasTemporaryError, DateTime? ChangedAt);

/// <summary>Follows the jobs of a schedule's current run, and cancels all others.</summary>
sealed class RunJobs(NpgsqlDataSource database)
{
    const string Jobs = """
        control.scheduled_runs r JOIN control.tasks t USING (tenant, request_id, digest)
        WHERE r.tenant = $1 AND r.schedule = $2 AND r.due_at = $3 AND r.run_id = $4
        """;

    static readonly string ErrorCode =
        $"CASE t.state WHEN {TaskState.Abandoned:D} THEN t.error_code WHEN {TaskState.Cancelled:D} THEN 'cancelled' END";

    static readonly string ProgressSql = $"""
        SELECT count(*) FILTER (WHERE t.state < {JobColumns.FirstFinal}) AS unfinished,
            bool_or({ErrorCode} = '{JobOutcome.Timeout}') IS TRUE AS has_timeout,
            bool_or({ErrorCode} = ANY ($5)) IS TRUE AS has_temporary_error, max(greatest(t.submitted_at, t.finished_at)) AS changed_at
        FROM {Jobs}
        """;

    static readonly string OutcomesSql = $"""
        SELECT r.project_id, r.user_id, r.group_label, t.result::text, t.metadata::text, {ErrorCode}, t.error_message
        FROM {Jobs} AND t.state >= {JobColumns.FirstFinal} ORDER BY r.project_id, r.user_id, r.group_label
        """;

    /// <summary>
    /// It never waits for a lock, so it can't deadlock with an erasure. The next call gets the skipped rows.
    /// </summary>
    static readonly string CancelSql = $"""
        WITH ended AS (
            SELECT tenant, request_id FROM control.scheduled_runs r WHERE is_open AND NOT EXISTS (
                SELECT FROM control.schedules s WHERE (s.tenant, s.name, s.due_at, s.run_id) = (r.tenant, r.schedule, r.due_at, r.run_id)
                    AND s.phase <> {RunPhase.Done:D} AND {ScheduleStates.IsActive} AND {ScheduleStates.IsListed})
            FOR UPDATE SKIP LOCKED
        ), closed AS (
            UPDATE control.scheduled_runs r SET is_open = false WHERE (tenant, request_id) IN (SELECT * FROM ended)
                AND NOT EXISTS (SELECT FROM control.tasks t WHERE (t.tenant, t.request_id) = (r.tenant, r.request_id)
                    AND state < {JobColumns.FirstFinal})
        )
        UPDATE control.tasks t SET {JobColumns.Finish(TaskState.Cancelled)}, lease_until = NULL
        WHERE (tenant, request_id) IN (
            SELECT tenant, request_id FROM control.tasks JOIN ended USING (tenant, request_id)
            WHERE state < {JobColumns.FirstFinal}
            FOR NO KEY UPDATE OF tasks SKIP LOCKED)
        """;

    public Task<RunProgress> ReadProgressAsync(ScheduleRow row, CancellationToken cancellationToken) =>
        database
            .Command(ProgressSql, row.Tenant, row.Name, row.DueAt, row.RunId, JobOutcome.TemporaryErrors)
            .SingleAsync<RunProgress>(cancellationToken);

    /// <summary>Streams the jobs that have ended, because each result can have almost a megabyte.</summary>
    public IAsyncEnumerable<JobOutcome> ReadOutcomesAsync(ScheduleRow row, CancellationToken cancellationToken) =>
        database
            .Command(OutcomesSql, row.Tenant, row.Name, row.DueAt, row.RunId)
            .StreamAsync<(
                string? Project,
                string? User,
                string? Group,
                string? Result,
                string? Metadata,
                string? Code,
                string? Message
            )>(cancellationToken)
            .Select(job => new JobOutcome(
                new(job.Project, job.User, job.Group),
                job.Result,
                job.Metadata,
                job.Code,
                job.Message
            ));

    /// <summary>
    /// Cancels the unfinished jobs of runs that have ended or were replaced, and of removed schedules.
    /// </summary>
    public Task CancelOthersAsync(CancellationToken cancellationToken) =>
        database.Command(CancelSql).RunAsync(cancellationToken);
}
