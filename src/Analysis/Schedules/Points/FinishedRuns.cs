using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Schedules.Points;

/// <param name="State">Completed, abandoned or cancelled.</param>
/// <param name="Result">A JSON object, if the job completed.</param>
/// <param name="Metadata">A JSON object, if an algorithm ran.</param>
sealed record FinishedRun(JobKey Key, ScheduledRun Run, TaskState State, string? Result, string? Metadata)
{
    /// <summary>
    /// False if a later run for the same schedule and subject has written its points, which must not be
    /// overwritten.
    /// </summary>
    public bool IsLatest { get; init; } = true;
}

/// <summary>
/// Finds finished runs whose InfluxDB points haven't been written. Only one process does this at a time. The row locks
/// block an erasure from deleting the jobs, but don't block a processor that rereads their requests.
/// </summary>
/// <param name="writeTimeout">The time allowed to write one run. A process that hangs loses its locks.</param>
sealed class FinishedRuns(WorkSessions sessions, TimeSpan writeTimeout)
{
    public const string AnyUnwritten = "EXISTS (SELECT FROM control.scheduled_runs WHERE points_at IS NULL)";

    /// <summary>Kept small, because erasures wait for the row locks while the points are written.</summary>
    const int BatchSize = 5;

    const string MarkWrittenSql = """
        UPDATE control.scheduled_runs SET points_at = clock_timestamp(), points_fault = $3
        WHERE tenant = $1 AND request_id = $2
        """;

    static readonly string FindSql = $"""
        SELECT r.tenant, r.request_id, r.schedule, r.due_at, r.project_id, r.user_id, r.group_label,
            t.state, t.result::text, t.metadata::text, r.is_complete,
            NOT EXISTS (
                SELECT FROM control.scheduled_runs l
                WHERE l.schedule = r.schedule AND l.due_at > r.due_at AND l.points_at IS NOT NULL AND l.is_complete
                    AND l.tenant = r.tenant AND l.project_id IS NOT DISTINCT FROM r.project_id
                    AND l.user_id IS NOT DISTINCT FROM r.user_id AND l.group_label IS NOT DISTINCT FROM r.group_label
            ) AS is_latest
        FROM control.scheduled_runs r JOIN control.tasks t USING (tenant, request_id, digest)
        WHERE r.points_at IS NULL AND t.state >= {JobColumns.FirstFinal} AND r.tenant || '/' || r.schedule = ANY($1)
            -- An erasure deletes the points of all groups until it has finished.
            AND (r.group_label IS NULL
                OR NOT EXISTS (SELECT FROM control.erasures e WHERE e.tenant = r.tenant AND e.finished_at IS NULL))
        ORDER BY r.due_at, r.run_id LIMIT {BatchSize}
        """;

    /// <summary>Checks for runs to write on the pool, because <see cref="WriteAsync"/> opens a session.</summary>
    public static Task<bool> AnyAsync(
        NpgsqlDataSource database,
        IEnumerable<string> schedules,
        CancellationToken cancellationToken
    ) =>
        database
            .Command($"SELECT EXISTS ({FindSql})", (object)schedules.ToArray())
            .SingleAsync<bool>(cancellationToken);

    /// <summary>
    /// Calls <paramref name="write"/> for a batch of finished runs, oldest first, and marks them as written. An erasure
    /// waits for this, and then deletes the points.
    /// </summary>
    /// <param name="schedules">Only runs of the schedules with these keys.</param>
    /// <param name="write">
    /// Writes a run's points and returns null, or returns a permanent error. If it throws, the batch is retried later.
    /// </param>
    /// <returns>The number of runs, or 0 while another process holds the lock.</returns>
    public async Task<int> WriteAsync(
        IReadOnlyCollection<string> schedules,
        Func<FinishedRun, CancellationToken, Task<string?>> write,
        CancellationToken cancellationToken
    )
    {
        var idleTimeoutMs = ((long)(writeTimeout + TimeSpan.FromSeconds(10)).TotalMilliseconds).ToString(
            CultureInfo.InvariantCulture
        );
        await using var connection = await sessions.TryLockExclusiveAsync(
            "scheduled_points",
            $"SET idle_in_transaction_session_timeout = {idleTimeoutMs}; ",
            cancellationToken
        );
        if (connection is null)
            return 0;
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        var rows = await connection
            .Command($"{FindSql} FOR UPDATE OF r FOR KEY SHARE OF t", (object)schedules.ToArray())
            .ToListAsync<Row>(cancellationToken);
        foreach (var row in rows)
        {
            var run = new ScheduledRun(row.Schedule, row.DueAt, row.ProjectId, row.UserId, GroupLabel: row.GroupLabel);
            // The points of an incomplete run would replace correct ones.
            var error = !row.IsComplete
                ? "The run started before its events were stored"
                : await write(
                    new FinishedRun(new(row.Tenant, row.RequestId), run, row.State, row.Result, row.Metadata)
                    {
                        IsLatest = row.IsLatest,
                    },
                    cancellationToken
                );
            await connection
                .Command(MarkWrittenSql, row.Tenant, row.RequestId, error ?? (object)DBNull.Value)
                .RunAsync(cancellationToken);
        }
        await transaction.CommitAsync(cancellationToken);
        return rows.Count;
    }

    sealed record Row(
        string Tenant,
        string RequestId,
        string Schedule,
        DateTime DueAt,
        string? ProjectId,
        string? UserId,
        string? GroupLabel,
        TaskState State,
        string? Result,
        string? Metadata,
        bool IsComplete,
        bool IsLatest
    );
}
