using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Jobs;

/// <summary>The decision on how to handle a request that was read from Kafka.</summary>
enum Admission
{
    Execute = 1,

    /// <summary>The job has a result or was cancelled, or this process has already produced its result.</summary>
    Finished = 2,

    /// <summary>A different request already has this id.</summary>
    Conflict = 3,

    /// <summary>Another process started the job and didn't finish it. The job may have caused a crash.</summary>
    Interrupted = 4,

    /// <summary>The record arrived after the job had timed out with the error <c>not_read</c>.</summary>
    TooLate = 5,

    /// <summary>
    /// Like <see cref="Interrupted"/>, but the job was running in isolation. Its RabbitMQ message still exists, and
    /// publishing a duplicate would crash more processes.
    /// </summary>
    InterruptedInIsolation = 6,

    /// <summary>The job has failed permanently. Its dead letter is stored, but its result may not be yet.</summary>
    Failed = 7,
}

/// <summary>The result of an attempt to acquire a job's lease.</summary>
enum Claim
{
    Missing = 0,
    Acquired = 1,

    /// <summary>The job has finished, or it was deleted and a different request has reused its id.</summary>
    Finished = 2,

    /// <summary>Another process is running the job.</summary>
    Leased = 3,

    /// <summary>Another process was running the job and stopped renewing its lease.</summary>
    LeaseExpired = 4,

    /// <inheritdoc cref="Admission.Failed"/>
    Failed = 5,
}

/// <summary>Records which process runs which job. <see cref="JobResultStore"/> writes the results.</summary>
/// <param name="owner">The name of this process.</param>
/// <param name="leaseDuration">How long a lease lasts without being renewed.</param>
sealed class JobExecutionStore(NpgsqlDataSource database, string owner, TimeSpan leaseDuration)
{
    const int MaxAdmitAttempts = 5;

    /// <summary>An unfinished job that has an error: see <see cref="Admission.Failed"/>.</summary>
    static readonly string HasFailed = $"(t.state < {JobColumns.FirstFinal} AND t.error_code IS NOT NULL)";

    static readonly string IsOwnedJob =
        $"t.tenant = g.tenant AND t.request_id = g.request_id AND t.state = {TaskState.Running:D} AND t.owner = $3";

    static readonly string IsAdmitted = $"""
        t.tenant = f.tenant AND t.request_id = f.request_id AND f.same AND f.state < {JobColumns.FirstFinal}
            AND NOT f.interrupted AND NOT f.has_result AND NOT f.failed
        """;

    const string SetPosition = "log_topic = f.log_topic, log_partition = f.log_partition, log_offset = f.log_offset";

    static readonly string ErrorsSql = $"""
        SELECT tenant, request_id, error_code, error_message, error_path
        FROM control.tasks t JOIN unnest($1, $2) AS g(tenant, request_id) USING (tenant, request_id) WHERE {HasFailed}
        """;

    const string Given = """
        given AS (
            SELECT * FROM unnest(@tenants, @requestIds, @digests, @algorithms, @priorities, @runs,
                @loggedAt::timestamptz[], @hasResult, @topics, @partitions, @offsets, @replaceable) WITH ORDINALITY
                AS g(tenant, request_id, digest, algorithm, priority, runs, logged_at, has_result,
                    log_topic, log_partition, log_offset, is_replaceable, i)
        )
        """;

    static readonly string AdmitNewSql = $"""
        WITH {Given}, inserted AS (
            INSERT INTO control.tasks (tenant, request_id, digest, algorithm, priority, state, states, entered,
                attempts, submitted_at, owner, lease_until, log_topic, log_partition, log_offset, is_replaceable)
            SELECT tenant, request_id, digest, algorithm, priority,
                CASE WHEN runs THEN {TaskState.Running:D} ELSE {TaskState.Queued:D} END,
                CASE WHEN runs THEN ARRAY[{TaskState.Submitted:D}, {TaskState.Queued:D}, {TaskState.Running:D}]::smallint[]
                    ELSE ARRAY[{TaskState.Submitted:D}, {TaskState.Queued:D}]::smallint[] END,
                array_fill(clock_timestamp(), ARRAY[CASE WHEN runs THEN 3 ELSE 2 END]), runs::int,
                least(clock_timestamp(), logged_at), CASE WHEN runs THEN @owner END,
                CASE WHEN runs THEN {Lease.ExpiresAt("@leaseDuration")} END, log_topic, log_partition, log_offset,
                is_replaceable
            FROM given ORDER BY tenant, request_id ON CONFLICT DO NOTHING RETURNING tenant, request_id
        )
        SELECT i, {Admission.Execute:D} FROM given JOIN inserted USING (tenant, request_id)
        """;

    static readonly string AdmitExistingSql = $"""
        {JobColumns.ForceCustomPlan}
        WITH {Given}, found AS (
            SELECT g.i, g.runs, t.tenant, t.request_id, t.state, t.digest = g.digest AS same,
                g.log_topic, g.log_partition, g.log_offset, t.is_replaceable,
                t.state = {TaskState.Running:D} AND t.owner IS DISTINCT FROM @owner AS interrupted,
                t.state = {TaskState.Running:D} AND t.owner = @owner AND g.has_result AS has_result,
                coalesce(t.error_code = '{JobResultStore.NotReadCode}', false) AS unread,
                coalesce(t.tried_alone_at > clock_timestamp() - @isolationWindow, false) AS isolated,
                    {HasFailed} AS failed
            FROM given g JOIN control.tasks t USING (tenant, request_id)
            ORDER BY t.tenant, t.request_id FOR NO KEY UPDATE OF t
        ), queued AS (
            UPDATE control.tasks t SET {JobColumns.TransitionTo(TaskState.Queued)}, {Lease.Release}, {SetPosition}
            FROM found f WHERE NOT f.runs AND {IsAdmitted} AND (t.state <> {TaskState.Running:D} OR {Lease.IsExpired})
        ), running AS (
            UPDATE control.tasks t SET {JobColumns.TransitionTo(TaskState.Queued, TaskState.Running)},
                attempts = t.attempts + 1, {Lease.Acquire("@owner", "@leaseDuration")}, {SetPosition}
            FROM found f WHERE f.runs AND {IsAdmitted}
        )
        SELECT i, CASE WHEN NOT same THEN {Admission.Conflict:D} WHEN unread THEN {Admission.TooLate:D}
            WHEN state >= {JobColumns.FirstFinal} THEN {Admission.Finished:D} WHEN failed THEN {Admission.Failed:D}
            WHEN has_result THEN {Admission.Finished:D}
            WHEN interrupted AND isolated THEN {Admission.InterruptedInIsolation:D}
            WHEN interrupted THEN {Admission.Interrupted:D} ELSE {Admission.Execute:D} END
        FROM found WHERE same OR NOT is_replaceable
        """;

    static readonly string ClaimSql = $"""
        WITH seen AS (
            SELECT state, state = {TaskState.Running:D} AND owner IS DISTINCT FROM $3 AS taken,
                {Lease.IsExpired} AS expired, digest = $6 AS same, {HasFailed} AS failed
            FROM control.tasks t WHERE tenant = $1 AND request_id = $2 FOR NO KEY UPDATE
        ), claimed AS (
            UPDATE control.tasks t SET {JobColumns.TransitionTo(TaskState.Scheduled, TaskState.Running)},
                attempts = t.attempts + 1, {Lease.Acquire("$3", "$4")},
                tried_alone_at = CASE WHEN $5 THEN clock_timestamp() ELSE t.tried_alone_at END
            FROM seen WHERE t.tenant = $1 AND t.request_id = $2 AND seen.state < {JobColumns.FirstFinal} AND seen.same
                AND NOT seen.failed AND (NOT seen.taken OR (seen.expired AND $5))
        )
        SELECT CASE WHEN state >= {JobColumns.FirstFinal} OR NOT same THEN {Claim.Finished:D}
            WHEN failed THEN {Claim.Failed:D} WHEN NOT taken THEN {Claim.Acquired:D}
            WHEN NOT expired THEN {Claim.Leased:D} WHEN $5 THEN {Claim.Acquired:D} ELSE {Claim.LeaseExpired:D} END
        FROM seen
        """;

    /// <summary>Renews only leases that have used 30% of their duration, so short jobs cause no writes.</summary>
    static readonly string RenewSql = $"""
        WITH given AS (
            SELECT * FROM unnest($1, $2) AS g(tenant, request_id)
        ), renewed AS (
            UPDATE control.tasks t SET {Lease.Renew("$4")} FROM given g
            WHERE {IsOwnedJob} AND t.lease_until < {Lease.ExpiresAt("$4 * 0.7")}
        )
        SELECT tenant, request_id FROM control.tasks JOIN given USING (tenant, request_id)
        WHERE state >= {JobColumns.FirstFinal} OR (state = {TaskState.Running:D} AND owner IS DISTINCT FROM $3)
        """;

    static readonly string RequeueSql = ReleaseSql(TaskState.Queued),
        RetrySql = ReleaseSql(TaskState.Failed, TaskState.Retrying);

    public string Owner => owner;

    /// <summary>
    /// For this long after a job ran in isolation, rereading its record doesn't isolate it again. With RabbitMQ, the
    /// window must exceed the time to commit an offset, including a few restarts. It expires so that jobs from a lost
    /// queue can run again.
    /// </summary>
    public TimeSpan IsolationWindow { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Inserts missing rows and decides what to do with each request. The ids must be distinct.</summary>
    /// <param name="jobs"><c>RunsNow</c> is false for a job that will wait in a queue.</param>
    public async Task<Admission[]> AdmitAsync(
        IReadOnlyList<(NewJob Job, bool RunsNow)> jobs,
        CancellationToken cancellationToken
    )
    {
        var admissions = new Admission[jobs.Count];
        int[] pending = [.. Enumerable.Range(0, jobs.Count)];
        // Neither statement returns a job that another process deletes concurrently, or that must first replace an
        // unparsed request, so retry those jobs.
        for (var attempt = 0; pending.Length > 0; attempt++)
        {
            if (attempt == MaxAdmitAttempts)
                throw new NpgsqlException("Other processes kept changing the same analysis job concurrently.");
            await using var session = await database.OpenConnectionAsync(cancellationToken);
            await AdmitPendingAsync(session, AdmitNewSql);
            if (pending.Length > 0)
                await AdmitPendingAsync(session, AdmitExistingSql);
            foreach (var i in pending)
                await UnparsedJobs.TryReplaceAsync(session, jobs[i].Job, cancellationToken);
        }
        return admissions;

        async Task AdmitPendingAsync(NpgsqlConnection session, string sql)
        {
            var batch = pending.Column(i => jobs[i]);
            var rows = await session
                .NamedCommand(
                    sql,
                    new
                    {
                        tenants = batch.Column(j => j.Job.Key.Tenant),
                        requestIds = batch.Column(j => j.Job.Key.RequestId),
                        digests = batch.Column(j => j.Job.Digest),
                        algorithms = batch.Column(j => j.Job.Algorithm),
                        priorities = batch.Column(j => (short)j.Job.Priority),
                        runs = batch.Column(j => j.RunsNow),
                        owner,
                        leaseDuration,
                        loggedAt = batch.Column(j => j.Job.LoggedAt?.ToUniversalTime()),
                        hasResult = batch.Column(j => j.Job.HasResult),
                        IsolationWindow,
                        topics = batch.Column(j => j.Job.Position?.Topic),
                        partitions = batch.Column(j => j.Job.Position?.Partition),
                        offsets = batch.Column(j => j.Job.Position?.Offset),
                        replaceable = batch.Column(j => j.Job.IsReplaceable),
                    }
                )
                .PrepareAndListAsync<(long Ordinal, int Admission)>(cancellationToken);
            foreach (var (ordinal, admission) in rows)
                admissions[pending[ordinal - 1]] = (Admission)admission;
            pending = [.. pending.Where(i => admissions[i] == default)];
        }
    }

    /// <summary>Tries to acquire the job's lease.</summary>
    /// <param name="takeOver">The job will run in isolation, so an expired lease may be taken over.</param>
    public async Task<Claim> ClaimAsync(NewJob job, bool takeOver, CancellationToken cancellationToken) =>
        (Claim)
            await database
                .Command(ClaimSql, job.Key.Tenant, job.Key.RequestId, owner, leaseDuration, takeOver, job.Digest)
                .FirstOrDefaultAsync<int>(cancellationToken);

    /// <returns>The jobs that have finished or were cancelled, or that another process has taken over.</returns>
    public async Task<IReadOnlyList<JobKey>> RenewAsync(
        IReadOnlyCollection<JobKey> jobs,
        CancellationToken cancellationToken
    ) => await database.CommandFor(jobs, RenewSql, owner, leaseDuration).ToListAsync<JobKey>(cancellationToken);

    /// <summary>Releases this process's unfinished jobs, so that they aren't suspected of causing a crash.</summary>
    public Task ReleaseAsync(IReadOnlyCollection<JobKey> jobs, CancellationToken cancellationToken) =>
        UpdateOwnedAsync(RequeueSql, jobs, cancellationToken);

    /// <summary>Records that this process's attempts failed and that the jobs will be retried.</summary>
    public Task MarkRetryingAsync(IReadOnlyCollection<JobKey> jobs, CancellationToken cancellationToken) =>
        UpdateOwnedAsync(RetrySql, jobs, cancellationToken);

    /// <returns>The errors of the jobs that have a dead letter but haven't finished.</returns>
    public async Task<IReadOnlyList<(JobKey Key, JobError Error)>> GetErrorsAsync(
        IReadOnlyCollection<JobKey> jobs,
        CancellationToken cancellationToken
    )
    {
        var rows = await database
            .CommandFor(jobs, ErrorsSql)
            .ToListAsync<(string Tenant, string Id, string Code, string Message, string Path)>(cancellationToken);
        return rows.ConvertAll(r => (new JobKey(r.Tenant, r.Id), new JobError(r.Code, r.Message, r.Path)));
    }

    static string ReleaseSql(params TaskState[] states) =>
        $"""
            UPDATE control.tasks t SET {JobColumns.TransitionTo(states)}, {Lease.Release}, tried_alone_at = NULL
            FROM unnest($1, $2) AS g(tenant, request_id) WHERE {IsOwnedJob}
            """;

    Task UpdateOwnedAsync(string sql, IReadOnlyCollection<JobKey> jobs, CancellationToken cancellationToken) =>
        jobs.Count == 0 ? Task.CompletedTask : database.CommandFor(jobs, sql, owner).RunAsync(cancellationToken);
}
