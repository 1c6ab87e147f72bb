using Pipeline.Analysis.Schedules.Judging;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Running;

/// <summary>A row of <c>control.schedules</c>, whose migration describes the columns.</summary>
/// <param name="ReadAt">PostgreSQL's time, because the processes' clocks may differ.</param>
/// <param name="IsErasing">Whether an erasure that affects the schedule is still deleting from PostgreSQL.</param>
sealed record ScheduleRow(
    string Tenant,
    string Name,
    byte[] Digest,
    long Version,
    RunPhase Phase,
    DateTime? DueAt,
    long RunId,
    bool IsComplete,
    bool IsErased,
    int Failures,
    DateTime? RetryAt,
    DateTime? NextRunAt,
    DateTime? JudgedDueAt,
    DateTime? PreviousDueAt,
    ScheduleState State,
    string Reason,
    DateTime ReadAt,
    bool IsErasing
)
{
    /// <summary>The due time of the last earlier run that judged its data.</summary>
    public DateTime? EarlierDueAt => JudgedDueAt == DueAt ? PreviousDueAt : JudgedDueAt;
}

/// <summary>Changes the current run and the state of schedules.</summary>
sealed class ScheduleStore(NpgsqlDataSource database)
{
    /// <summary>SQL assignments that start a run with new jobs, which replaces the current one.</summary>
    public static readonly string StartAgain =
        $"phase = {RunPhase.Waiting:D}, run_id = {NewRunId}, retry_at = NULL, version = schedules.version + 1";

    public const string NewRunId = "(extract(epoch FROM clock_timestamp()) * 1000)::bigint";

    static readonly string HasWork =
        $"(s.phase <> {RunPhase.Done:D} OR least(s.retry_at, s.next_run_at) <= now()) AND {ScheduleStates.IsActive} AND {ScheduleStates.IsListed}";

    public static readonly string AnyWork = $"EXISTS (SELECT FROM control.schedules s WHERE {HasWork})";

    static readonly string ReadSql = $"""
        SELECT tenant, name, digest, version, phase, due_at, run_id, is_complete, is_erased, failures, retry_at, next_run_at,
            judged_due_at, previous_due_at, state, reason, now() AS read_at,
            is_personal AND EXISTS (SELECT FROM control.erasures e JOIN control.erasure_steps p USING (erasure_id)
                WHERE e.tenant = s.tenant AND p.store = 'postgres' AND p.verified_at IS NULL) AS is_erasing
        FROM control.schedules s WHERE {HasWork} ORDER BY due_at
        """;

    static readonly string SaveSql = $"""
        WITH saved AS (
            UPDATE control.schedules SET version = version + 1, phase = @phase, due_at = @dueAt, run_id = @runId,
                is_complete = @isComplete, is_erased = @isErased, failures = @failures, retry_at = @retryAt,
                next_run_at = @nextRunAt, judged_due_at = @judgedDueAt, previous_due_at = @previousDueAt,
                dismissed = coalesce(@dismissed::text[], dismissed),
                last_run_at = CASE WHEN @phase = {RunPhase.Done:D} THEN now() ELSE last_run_at END,
                state = @state, reason = @reason, state_since = CASE WHEN state = @state THEN state_since ELSE now() END
            WHERE tenant = @tenant AND name = @name AND version = @version RETURNING *
        ), history AS (
            INSERT INTO control.schedule_history (tenant, schedule, state, reason, finding)
            SELECT tenant, name, state, reason, @finding::json FROM saved WHERE state_since = now()
        )
        SELECT is_personal FROM saved
        """;

    const string DeleteGroupsSql = "DELETE FROM control.schedule_groups WHERE tenant = $1 AND schedule = $2";

    const string InsertGroupsSql = """
        INSERT INTO control.schedule_groups (tenant, schedule, project_id, user_id, group_label, state, reason, alert,
            alert_since, alert_until, last_event_at, chart, finding, judged, position)
        SELECT $1, $2, * FROM unnest($3, $4, $5, $6, $7, $8, $9::timestamptz[], $10::timestamptz[], $11::timestamptz[],
            $12::json[], $13::json[], $14::json[]) WITH ORDINALITY
        """;

    const string DeleteOldSql = """
        WITH history AS (DELETE FROM control.schedule_history WHERE at < now() - $1)
        DELETE FROM control.schedules
        WHERE seen_at < now() - $1 AND (tenant, name) NOT IN (SELECT tenant, name FROM control.stored_schedules)
        """;

    /// <summary>Returns the schedules that are due or have a run in progress.</summary>
    public Task<List<ScheduleRow>> ReadWorkAsync(CancellationToken cancellationToken) =>
        database.Command(ReadSql).ToListAsync<ScheduleRow>(cancellationToken);

    /// <param name="verdict">Its groups replace the schedule's. Null keeps them.</param>
    /// <returns>The saved row, or null if another process or an erasure was first.</returns>
    public async Task<ScheduleRow?> SaveAsync(ScheduleRow row, Verdict? verdict, CancellationToken cancellationToken)
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        var wasErased =
            verdict is not null
            && await ScheduledRuns.WasErasedSinceAsync(session, row.Tenant, row.ReadAt, cancellationToken);
        var values = new
        {
            row.Tenant,
            row.Name,
            row.Version,
            phase = (short)row.Phase,
            row.DueAt,
            row.RunId,
            row.IsComplete,
            row.IsErased,
            row.Failures,
            row.RetryAt,
            row.NextRunAt,
            row.JudgedDueAt,
            row.PreviousDueAt,
            state = (short)row.State,
            row.Reason,
            dismissed = verdict?.Dismissed,
            finding = JsonSerializer.Serialize(verdict?.Finding),
        };
        if (
            await session.NamedCommand(SaveSql, values).ToListAsync<bool>(cancellationToken) is not [var isPersonal]
            || isPersonal && wasErased
        )
            return null;
        if (verdict?.Groups is { } groups)
        {
            await session.Command(DeleteGroupsSql, row.Tenant, row.Name).RunAsync(cancellationToken);
            await session
                .Command(
                    InsertGroupsSql,
                    row.Tenant,
                    row.Name,
                    groups.Column(g => g.Subject.ProjectId),
                    groups.Column(g => g.Subject.UserId),
                    groups.Column(g => g.Subject.Group),
                    groups.Column(g => (short)g.State),
                    groups.Column(g => g.Reason),
                    groups.Column(g => g.Alert),
                    groups.Column(g => g.AlertSince),
                    groups.Column(g => g.AlertUntil),
                    groups.Column(g => g.LastEventAt),
                    groups.Column(g => JsonSerializer.Serialize(g.Chart)),
                    groups.Column(g => JsonSerializer.Serialize(g.Finding)),
                    groups.Column(g => JsonSerializer.Serialize(g.Judged))
                )
                .RunAsync(cancellationToken);
        }
        await transaction.CommitAsync(cancellationToken);
        return row with { Version = row.Version + 1 };
    }

    /// <summary>Starts a run that is due now, unless one is in progress and the schedule isn't failing.</summary>
    public Task RunNowAsync(string tenant, string name, CancellationToken cancellationToken) =>
        database
            .Command(
                $"UPDATE control.schedules SET {StartAgain}, due_at = date_trunc('minute', now()) WHERE tenant = $1 AND name = $2 AND (phase = {RunPhase.Done:D} OR state = {ScheduleState.Failing:D})",
                tenant,
                name
            )
            .RunAsync(cancellationToken);

    /// <summary>Deletes old history, and the states of schedules that were removed this long ago.</summary>
    public Task DeleteOldAsync(TimeSpan age, CancellationToken cancellationToken) =>
        database.Command(DeleteOldSql, age).RunAsync(cancellationToken);
}
