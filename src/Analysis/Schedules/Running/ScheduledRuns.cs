using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.EventQueries;
using Pipeline.Sinks.Queries;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Analysis.Schedules.Running;

/// <summary>Selects the projects or users that have enough data to analyze.</summary>
/// <param name="ProjectId">Null for all projects.</param>
/// <param name="MinDays">The minimum number of days with annotations.</param>
/// <param name="MinUsers">The minimum number of users with annotations.</param>
/// <param name="EachUser">True for each user of each project, false for each project.</param>
sealed record ScheduleSubjectFilter(string Tenant, string? ProjectId, int MinDays, int MinUsers, bool EachUser);

/// <summary>The jobs that schedules created. Each run has one row, however many processes submit it.</summary>
sealed class ScheduledRuns(NpgsqlDataSource database, IPersonMerges merges, EventQueryReader events)
{
    const int BatchSize = 500;

    /// <summary>Locks the member rows, so a concurrent erasure either waits or has already removed the user.</summary>
    static readonly string SubmitSql = $"""
        WITH given AS (
            SELECT * FROM unnest(@tenants, @requestIds, @digests, @algorithms, @priorities, @schedules, @dueAt,
                @projectIds, @userIds, @groupValues, @groupLabels, @runIds)
                AS g(tenant, request_id, digest, algorithm, priority, schedule, due_at, project_id, user_id,
                    group_value, group_label, run_id)
        ), member AS (
            SELECT m.tenant, m.project_id, g.user_id FROM given g
            JOIN pipeline.members m ON m.tenant = g.tenant AND (g.project_id IS NULL OR m.project_id = g.project_id)
                AND m.user_id = ANY (ARRAY(SELECT jsonb_array_elements_text((SELECT @idsOfPeople::jsonb) -> g.user_id)))
            FOR KEY SHARE OF m
        ), run AS (
            INSERT INTO control.scheduled_runs (tenant, request_id, digest, schedule, due_at, project_id, user_id,
                group_value, group_label, run_id, is_open, is_complete, metric, bucket, time_zone, row_points, ahead_points)
            SELECT tenant, request_id, digest, schedule, due_at, project_id, user_id,
                group_value, group_label, run_id, true, @isComplete, @metric, @bucket::text, @timeZone, @rowPoints, @aheadPoints
            FROM given g
            WHERE user_id IS NULL
                OR (@isEventQuery OR EXISTS (
                    SELECT FROM member m WHERE m.tenant = g.tenant AND m.user_id = g.user_id
                        AND (g.project_id IS NULL OR m.project_id = g.project_id)))
                AND NOT EXISTS (
                    SELECT FROM control.erasures e
                    WHERE e.finished_at IS NULL AND e.tenant = g.tenant AND e.user_id = g.user_id)
            ORDER BY tenant, request_id ON CONFLICT DO NOTHING RETURNING tenant, request_id
        ), job AS (
            INSERT INTO control.tasks
                (tenant, request_id, digest, algorithm, priority, state, states, entered, submitted_at)
            SELECT tenant, request_id, digest, algorithm, priority, {TaskState.Submitted:D}, ARRAY[{TaskState.Submitted:D}],
                ARRAY[clock_timestamp()], clock_timestamp()
            FROM run JOIN given USING (tenant, request_id) ORDER BY tenant, request_id ON CONFLICT DO NOTHING
        )
        SELECT tenant, request_id FROM run
        """;

    const string ErasedSinceSql = """
        SELECT EXISTS (SELECT FROM control.erasures e JOIN control.erasure_steps s USING (erasure_id)
            WHERE e.tenant = $1 AND s.store = 'postgres' AND coalesce(s.verified_at, 'infinity') >= $2)
        """;

    const string MarkProducedSql = """
        UPDATE control.scheduled_runs r SET produced_at = clock_timestamp()
        FROM unnest($1, $2) AS g(tenant, request_id) WHERE r.tenant = g.tenant AND r.request_id = g.request_id
        """;

    /// <summary>The time allowed to produce a claimed run. It takes seconds unless the process crashes.</summary>
    static readonly TimeSpan ProduceLease = TimeSpan.FromMinutes(1);

    /// <summary>Reads the daily rollup, and the activity that isn't rolled up yet.</summary>
    static readonly string SubjectsSql = $"""
        WITH worked AS (
            SELECT project_id, user_id, day FROM pipeline.activity_days
            WHERE tenant = $1 AND ($2::text IS NULL OR project_id = $2)
                AND day >= date_trunc('day', $3::timestamptz, 'UTC') AND day < $4 AND annotations > 0
            UNION
            SELECT project_id, user_id, date_trunc('day', bucket, 'UTC') FROM pipeline.activity
            WHERE tenant = $1 AND ($2::text IS NULL OR project_id = $2) AND event_type = 1 AND bucket < $4
                AND bucket >= greatest($3::timestamptz, (SELECT added_up_before FROM pipeline.days_state))
            UNION
            SELECT project_id, user_id, day FROM pipeline.changed_days c
            WHERE tenant = $1 AND ($2::text IS NULL OR project_id = $2) AND EXISTS (SELECT FROM pipeline.activity a
                WHERE (a.tenant, a.user_id, a.project_id) = (c.tenant, c.user_id, c.project_id) AND event_type = 1
                    AND bucket >= greatest(day, $3::timestamptz) AND bucket < least(day + interval '24 hours', $4))
        )
        SELECT project_id, CASE WHEN $7 THEN person_id END
        FROM worked, LATERAL (SELECT coalesce((SELECT $8::jsonb) ->> user_id, user_id)) AS p (person_id)
        WHERE {PeopleSql.IsPerson("user_id")}
        GROUP BY 1, 2 HAVING count(DISTINCT day) >= $5 AND count(DISTINCT person_id) >= $6 ORDER BY 1, 2
        """;

    static readonly string ClaimSql = $"""
        UPDATE control.scheduled_runs SET {Lease.Start("claimed_at")} WHERE (tenant, request_id) IN (
            SELECT r.tenant, r.request_id
            FROM control.scheduled_runs r JOIN control.tasks t USING (tenant, request_id, digest)
            WHERE r.produced_at IS NULL AND {Lease.IsExpiredSince("r.claimed_at", "$2")}
                AND r.tenant || '/' || r.schedule = ANY($1) AND t.state = {TaskState.Submitted:D}
            LIMIT {BatchSize} FOR UPDATE OF r SKIP LOCKED)
        RETURNING tenant, request_id, schedule, due_at, project_id, user_id, group_value, group_label, run_id, digest
        """;

    static readonly string DeleteSql = $"""
        DELETE FROM control.scheduled_runs WHERE (tenant, request_id) IN (
            SELECT tenant, request_id FROM control.scheduled_runs r WHERE due_at < clock_timestamp() - $1
                AND NOT EXISTS (SELECT FROM control.tasks t WHERE t.tenant = r.tenant AND t.request_id = r.request_id)
            LIMIT {BatchSize} FOR UPDATE SKIP LOCKED)
        """;

    /// <summary>Resolves the ids in a schedule to the form in which they are stored, and a merged id to its person.</summary>
    public async Task<(string? ProjectId, string? UserId)> ResolveIdsAsync(
        string tenant,
        string? projectId,
        string? userId,
        CancellationToken cancellationToken
    )
    {
        var people = await merges.ReadAsync(tenant, cancellationToken);
        var merged = MetricsQuery.For(tenant, userId, projectId).WithMerges(people);
        var stored = await new MemberReader(database).ResolveSpellingAsync(merged, cancellationToken);
        return (stored.ProjectId, stored.UserId);
    }

    /// <summary>Returns the projects, users or groups that get a job in this run.</summary>
    public async Task<List<ScheduledRun>> FindSubjectsAsync(
        Schedule schedule,
        DateTime due,
        CancellationToken cancellationToken
    )
    {
        var input = schedule.Input;
        if (input.Event is not null)
            return await new EventQuerySubjects(events).FindAsync(schedule, due, cancellationToken);
        if (input.Each == ScheduleFanOut.None)
            return
            [
                CreateRun(await ResolveIdsAsync(schedule.Tenant, input.ProjectId, input.UserId, cancellationToken)),
            ];
        var (from, to) = schedule.GetWindow(due);
        var eachUser = input.Each == ScheduleFanOut.User;
        var filter = new ScheduleSubjectFilter(
            schedule.Tenant,
            input.ProjectId,
            input.MinDays,
            input.MinUsers,
            eachUser
        );
        return (await FindSubjectsAsync(filter, from, to, cancellationToken)).ConvertAll(CreateRun);

        ScheduledRun CreateRun((string? ProjectId, string? UserId) ids) =>
            new(schedule.Name, due, ids.ProjectId, ids.UserId);
    }

    public async Task<List<(string? ProjectId, string? UserId)>> FindSubjectsAsync(
        ScheduleSubjectFilter filter,
        DateTime from,
        DateTime to,
        CancellationToken cancellationToken
    ) =>
        await database
            .Command(
                SubjectsSql,
                filter.Tenant,
                filter.ProjectId,
                from,
                to,
                filter.MinDays,
                filter.MinUsers,
                filter.EachUser,
                (await merges.ReadAsync(filter.Tenant, cancellationToken)).Json
            )
            .ToListAsync<(string?, string?)>(cancellationToken);

    /// <summary>Inserts the runs and their jobs. Call it before producing the requests. It is idempotent.</summary>
    /// <param name="readAt">The database's time before the subjects were read.</param>
    /// <returns>
    /// The jobs that the caller must produce: those that are new and whose users still exist. Null if the subjects are
    /// from a query of events and may have been erased, so that they must be read again.
    /// </returns>
    public async Task<IReadOnlySet<JobKey>?> SubmitAsync(
        Schedule schedule,
        bool isComplete,
        DateTime readAt,
        IReadOnlyCollection<(NewJob Job, ScheduledRun Run)> runs,
        CancellationToken cancellationToken
    )
    {
        var people = await merges.ReadAsync(schedule.Tenant, cancellationToken);
        var users = runs.Select(r => r.Run.UserId).OfType<string>().Distinct();
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        var isEventQuery = schedule.Input.Event is not null;
        // Queried events have no member rows to lock.
        if (
            isEventQuery
            && schedule.Input.IsPersonal
            && await WasErasedSinceAsync(session, schedule.Tenant, readAt, cancellationToken)
        )
            return null;
        var command = session.NamedCommand(
            SubmitSql,
            new
            {
                tenants = runs.Column(r => r.Job.Key.Tenant),
                requestIds = runs.Column(r => r.Job.Key.RequestId),
                digests = runs.Column(r => r.Job.Digest),
                algorithms = runs.Column(r => r.Job.Algorithm),
                priorities = runs.Column(r => (short)r.Job.Priority),
                schedules = runs.Column(r => r.Run.Schedule),
                dueAt = runs.Column(r => r.Run.DueAt),
                projectIds = runs.Column(r => r.Run.ProjectId),
                userIds = runs.Column(r => r.Run.UserId),
                groupValues = runs.Column(r => r.Run.GroupValue),
                groupLabels = runs.Column(r => r.Run.GroupLabel),
                runIds = runs.Column(r => r.Run.RunId),
                idsOfPeople = JsonSerializer.Serialize(users.ToDictionary(id => id, people.IdsOf)),
                isEventQuery,
                isComplete,
                metric = schedule.Input.MetricLabel,
                bucket = schedule.BucketName,
                timeZone = schedule.Due.Zone.Id,
                rowPoints = schedule.Points.Rows.ToArray(),
                aheadPoints = schedule.Points.Ahead.ToArray(),
            }
        );
        var inserted = await command.ToListAsync<JobKey>(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return inserted.ToHashSet();
    }

    /// <summary>
    /// Takes a lock, so that an erasure is either reported here or starts after the session's transaction.
    /// </summary>
    public static async Task<bool> WasErasedSinceAsync(
        NpgsqlConnection session,
        string tenant,
        DateTime readAt,
        CancellationToken cancellationToken
    )
    {
        await session.Command(Tombstones.ReadVersion + " FOR SHARE").RunAsync(cancellationToken);
        return await session.Command(ErasedSinceSql, tenant, readAt).SingleAsync<bool>(cancellationToken);
    }

    /// <summary>
    /// Takes over a batch of runs that may not be in the topic, because their process crashed or the broker was
    /// unavailable.
    /// </summary>
    /// <param name="schedules">Only runs of the schedules with these keys.</param>
    public async Task<IReadOnlyList<(JobKey Key, ScheduledRun Run, byte[] Digest)>> ClaimUnproducedAsync(
        IReadOnlyCollection<string> schedules,
        CancellationToken cancellationToken
    )
    {
        var rows = await database
            .Command(ClaimSql, schedules.ToArray(), ProduceLease)
            .ToListAsync<Row>(cancellationToken);
        return rows.ConvertAll(r =>
            (
                new JobKey(r.Tenant, r.RequestId),
                new ScheduledRun(r.Schedule, r.DueAt, r.ProjectId, r.UserId, r.GroupValue, r.GroupLabel)
                {
                    RunId = r.RunId,
                },
                r.Digest
            )
        );
    }

    public Task MarkProducedAsync(IEnumerable<JobKey> jobs, CancellationToken cancellationToken) =>
        database.CommandFor(jobs, MarkProducedSql).RunAsync(cancellationToken);

    /// <summary>Deletes a batch of runs that were due at least this long ago and whose jobs are gone.</summary>
    public Task<int> DeleteOldAsync(TimeSpan age, CancellationToken cancellationToken) =>
        database.Command(DeleteSql, age).RunAsync(cancellationToken);

    sealed record Row(
        string Tenant,
        string RequestId,
        string Schedule,
        DateTime DueAt,
        string? ProjectId,
        string? UserId,
        string? GroupValue,
        string? GroupLabel,
        long RunId,
        byte[] Digest
    );
}
