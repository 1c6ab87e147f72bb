using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Running;

enum SaveOutcome
{
    Created,
    Replaced,
    TooMany,
}

/// <summary>
/// Records which schedules exist: the definitions of the API, and a row with a state for every schedule.
/// </summary>
sealed class ScheduleRegistry(NpgsqlDataSource database)
{
    /// <summary>A schedule that is new in the file still gets its latest run if that isn't older than this.</summary>
    public static readonly TimeSpan CatchUpPeriod = TimeSpan.FromHours(6);

    /// <summary>It skips locked rows, so that nothing can delay the others until they look removed.</summary>
    const string TouchSql = """
        WITH current AS (
            SELECT tenant, name, g.title, g.outline FROM control.schedules
            JOIN unnest($1, $2, $3, $4, $5) AS g(tenant, name, digest, title, outline) USING (tenant, name, digest)
        ), touched AS (
            UPDATE control.schedules s SET seen_at = now(), title = c.title, outline = c.outline::json FROM current c
            WHERE (s.tenant, s.name) = (c.tenant, c.name) AND (s.tenant, s.name) IN (
                SELECT tenant, name FROM control.schedules JOIN current USING (tenant, name) FOR NO KEY UPDATE OF schedules SKIP LOCKED)
        )
        SELECT tenant || '/' || name FROM current
        """;

    static readonly string RegisterSql = $"""
        INSERT INTO control.schedules
            (tenant, name, title, outline, senders, digest, is_stored, is_personal, algorithm, metric, bucket, is_urgent, next_run_at, phase, due_at, run_id)
        SELECT @tenant, @name, @title::text, @outline::text::json, @senders::bytea, @digest, @isStored, @isPersonal, nullif(@algorithm, ''), @metric, @bucket, @isUrgent, @nextRunAt,
            (due IS NOT NULL)::int, due, CASE WHEN @runsAtOnce THEN {ScheduleStore.NewRunId} ELSE 0 END
        FROM (SELECT CASE WHEN @runsAtOnce THEN date_trunc('minute', now())
            WHEN @latestDue::timestamptz > now() - @catchUpPeriod THEN @latestDue END) AS first (due)
        WHERE NOT @isStored OR EXISTS (SELECT FROM control.stored_schedules WHERE tenant = @tenant AND name = @name)
        ON CONFLICT (tenant, name) DO UPDATE SET {ScheduleStore.StartAgain}, due_at = date_trunc('minute', now()),
            digest = excluded.digest, is_stored = excluded.is_stored, is_personal = schedules.is_personal OR excluded.is_personal,
            algorithm = excluded.algorithm, metric = excluded.metric, bucket = excluded.bucket, is_urgent = excluded.is_urgent,
            seen_at = now(), next_run_at = excluded.next_run_at, failures = 0, previous_due_at = NULL,
            title = excluded.title, outline = excluded.outline, senders = excluded.senders,
            judged_due_at = CASE WHEN schedules.senders = excluded.senders THEN schedules.judged_due_at END,
            watched_since = CASE WHEN schedules.metric = excluded.metric THEN schedules.watched_since ELSE now() END,
            dismissed_before = CASE WHEN schedules.metric = excluded.metric THEN schedules.dismissed_before END
        WHERE schedules.digest <> excluded.digest AND (schedules.seen_at < now() - interval '30 seconds'
            OR CASE WHEN schedules.is_stored = excluded.is_stored THEN @isJustLoaded ELSE schedules.is_stored END)
        """;

    const string SaveSql = """
        INSERT INTO control.stored_schedules (tenant, name, definition, user_ids, other_values)
        VALUES ($1, $2, $3::json, $4, $5)
        ON CONFLICT (tenant, name) DO UPDATE SET definition = excluded.definition, user_ids = $4, other_values = $5
        """;

    const string DeleteSql = """
        WITH state AS (DELETE FROM control.schedules WHERE tenant = $1 AND name = $2 AND is_stored)
        DELETE FROM control.stored_schedules WHERE tenant = $1 AND name = $2
        """;

    /// <param name="tenant">Null for all tenants.</param>
    public Task<List<(string Tenant, string Name, string Definition)>> ReadStoredAsync(
        string? tenant,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                "SELECT tenant, name, definition::text FROM control.stored_schedules WHERE $1::text IS NULL OR tenant = $1",
                tenant
            )
            .ToListAsync<(string, string, string)>(cancellationToken);

    /// <summary>Records that this process has these schedules.</summary>
    /// <returns>The keys of those whose rows have the same definition.</returns>
    public Task<List<string>> TouchAsync(
        IReadOnlyCollection<Schedule> schedules,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                TouchSql,
                schedules.Column(s => s.Tenant),
                schedules.Column(s => s.Name),
                schedules.Column(s => s.Digest),
                schedules.Column(s => s.Title),
                schedules.Column(s => s.Outline)
            )
            .ToListAsync<string>(cancellationToken);

    /// <summary>Adds a schedule's row, or gives it the new definition and starts a run.</summary>
    /// <param name="isJustLoaded">
    /// Whether this process has just got the definition, which then replaces that of others.
    /// </param>
    public async Task RegisterAsync(Schedule schedule, bool isJustLoaded, CancellationToken cancellationToken)
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await RegisterAsync(session, schedule, isJustLoaded, cancellationToken);
    }

    /// <summary>Stores a schedule of the API. If it is new or has changed, it runs at once.</summary>
    public async Task<SaveOutcome> SaveAsync(Schedule schedule, string definition, CancellationToken cancellationToken)
    {
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        await session
            .Command("SELECT pg_advisory_xact_lock(hashtextextended('pipeline.schedules.' || $1, 0))", schedule.Tenant)
            .RunAsync(cancellationToken);
        var names = await session
            .Command("SELECT name FROM control.stored_schedules WHERE tenant = $1", schedule.Tenant)
            .ToListAsync<string>(cancellationToken);
        var exists = names.Contains(schedule.Name);
        if (!exists && names.Count >= StoredSchedule.PerTenantMax)
            return SaveOutcome.TooMany;
        await session
            .Command(
                SaveSql,
                schedule.Tenant,
                schedule.Name,
                definition,
                StoredSchedule.GetUserIds(schedule),
                StoredSchedule.GetOtherValues(schedule)
            )
            .RunAsync(cancellationToken);
        // A removed schedule with this name must not pass on its state.
        await session
            .Command(
                $"DELETE FROM control.schedules s WHERE tenant = $1 AND name = $2 AND NOT $3 AND (is_stored OR NOT {ScheduleStates.IsActive})",
                schedule.Tenant,
                schedule.Name,
                exists
            )
            .RunAsync(cancellationToken);
        await RegisterAsync(session, schedule, isJustLoaded: true, cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return exists ? SaveOutcome.Replaced : SaveOutcome.Created;
    }

    /// <returns>Whether the schedule existed.</returns>
    public async Task<bool> DeleteAsync(string tenant, string name, CancellationToken cancellationToken) =>
        await database.Command(DeleteSql, tenant, name).RunAsync(cancellationToken) > 0;

    static async Task RegisterAsync(
        NpgsqlConnection session,
        Schedule schedule,
        bool isJustLoaded,
        CancellationToken cancellationToken
    )
    {
        var now = await session.Command("SELECT now()").SingleAsync<DateTime>(cancellationToken);
        var values = new
        {
            schedule.Tenant,
            schedule.Name,
            schedule.Title,
            schedule.Outline,
            senders = schedule.Input.DigestSenders(),
            schedule.Digest,
            schedule.IsStored,
            schedule.Input.IsPersonal,
            schedule.Algorithm,
            metric = schedule.Input.MetricLabel,
            bucket = schedule.BucketName,
            isUrgent = schedule.BucketName == "minute"
                || schedule.Input.IncludesCurrent
                || schedule.RecentBuckets is not null,
            nextRunAt = schedule.Due.GetNextOccurrence(now),
            latestDue = schedule.Due.GetPreviousOccurrence(now),
            runsAtOnce = schedule.IsStored || ScheduleFaults.Find(schedule, now) is not null,
            CatchUpPeriod,
            isJustLoaded,
        };
        await session.NamedCommand(RegisterSql, values).RunAsync(cancellationToken);
    }
}
