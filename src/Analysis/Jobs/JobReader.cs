using Pipeline.Hosting.Http.Queries;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Jobs;

/// <summary>A job without its result, for lists.</summary>
/// <param name="AgeS">Seconds from submission until now, or until the job finished.</param>
sealed record JobSummary(
    string Tenant,
    string TaskId,
    string Algorithm,
    string Priority,
    string Status,
    int Attempts,
    DateTime SubmittedAt,
    DateTime? FinishedAt,
    double AgeS,
    string? ErrorCode
);

/// <param name="Sequence">Counts the transitions, starting at 1.</param>
sealed record JobTransition(int Sequence, string Status, DateTime At);

sealed record JobDetails(
    string TaskId,
    string RequestId,
    string Status,
    string Algorithm,
    string Priority,
    int Attempts,
    DateTime SubmittedAt,
    DateTime? FinishedAt,
    IReadOnlyList<JobTransition> Transitions,
    JsonElement? Result,
    JobError? Error,
    JsonElement? Metadata
);

/// <param name="FailureShare">
/// Abandoned jobs as a share of completed and abandoned ones. Null if there are none.
/// </param>
/// <param name="P50Ms">The median execution time.</param>
/// <param name="AnsweredP95Ms">The 95th percentile of the time from submission to result.</param>
sealed record AlgorithmStatistics(
    string Algorithm,
    long Tasks,
    long Unfinished,
    long Completed,
    long Abandoned,
    long Cancelled,
    double? FailureShare,
    double? P50Ms,
    double? P95Ms,
    double? AnsweredP50Ms,
    double? AnsweredP95Ms
);

/// <param name="Tenant">Null for all tenants.</param>
sealed record JobFilter(
    TaskState State = TaskState.None,
    string? Algorithm = null,
    AnalysisPriority? Priority = null,
    TimeSpan? OlderThan = null,
    string? Tenant = null
);

/// <param name="NextCursor">Pass it as <c>cursor</c> to get the next page. Null on the last page.</param>
sealed record JobPage(IReadOnlyList<JobSummary> Tasks, string? NextCursor);

sealed record JobPageKey(DateTime SubmittedAt, string Tenant, string RequestId) : IPageKey<JobPageKey>
{
    public static int MaxParts => 4;

    public object[] ToParts() => ["task", SubmittedAt, Tenant, RequestId];

    public static JobPageKey? FromParts(string[] parts) =>
        parts is ["task", var time, var tenant, var id]
        && Pager.ParseTime(time) is { } submittedAt
        && submittedAt >= DateTime.UnixEpoch
        && !tenant.Any(char.IsControl)
            ? new(submittedAt, tenant, id)
            : null;
}

sealed class JobReader(NpgsqlDataSource database)
{
    const string SummaryColumns = """
        tenant, request_id, algorithm, priority, state, attempts, submitted_at, finished_at, error_code,
        extract(epoch FROM coalesce(finished_at, clock_timestamp()) - submitted_at)::float8 AS age_s
        """;

    const string FindSql = $"""
        SELECT {SummaryColumns}, states, entered, result::text, error_message, error_path, metadata::text
        FROM control.tasks WHERE tenant = $1 AND request_id = $2
        """;

    static readonly string FinishedSql = $"""
        SELECT g.tenant, g.request_id
        FROM unnest($1, $2) AS g(tenant, request_id) LEFT JOIN control.tasks t USING (tenant, request_id)
        WHERE t.state >= {JobColumns.FirstFinal} OR t.state IS NULL
        """;

    static readonly string StatisticsSql = $"""
        SELECT algorithm, tasks, unfinished, completed, abandoned, cancelled,
            abandoned::float8 / nullif(completed + abandoned, 0) AS failure_share,
            execution[1] AS p50_ms, execution[2] AS p95_ms, total[1] AS answered_p50_ms, total[2] AS answered_p95_ms
        FROM (
            SELECT algorithm, count(*) AS tasks, count(*) FILTER (WHERE state < {JobColumns.FirstFinal}) AS unfinished,
                count(*) FILTER (WHERE state = {TaskState.Completed:D}) AS completed,
                count(*) FILTER (WHERE state = {TaskState.Abandoned:D}) AS abandoned,
                count(*) FILTER (WHERE state = {TaskState.Cancelled:D}) AS cancelled,
                percentile_cont(ARRAY[0.5, 0.95]) WITHIN GROUP (ORDER BY (metadata ->> 'duration_ms')::float8)
                    FILTER (WHERE state = {TaskState.Completed:D}) AS execution,
                percentile_cont(ARRAY[0.5, 0.95])
                    WITHIN GROUP (ORDER BY extract(epoch FROM finished_at - submitted_at)::float8 * 1000)
                    FILTER (WHERE state IN ({TaskState.Completed:D}, {TaskState.Abandoned:D})) AS total
            FROM control.tasks WHERE submitted_at > clock_timestamp() - $1 AND ($2::text IS NULL OR tenant = $2)
            GROUP BY algorithm
        ) a
        ORDER BY tasks DESC, algorithm
        """;

    public async Task<JobDetails?> FindAsync(JobKey key, CancellationToken cancellationToken) =>
        await database.Command(FindSql, key.Tenant, key.RequestId).FirstOrDefaultAsync<Row>(cancellationToken)
            is { } row
            ? new JobDetails(
                row.RequestId,
                row.RequestId,
                row.State.Name(),
                row.Algorithm,
                row.Priority.Name(),
                row.Attempts,
                row.SubmittedAt,
                row.FinishedAt,
                [
                    .. row.States!.Select(
                        (state, i) => new JobTransition(i + 1, ((TaskState)state).Name(), row.Entered![i])
                    ),
                ],
                ParseJson(row.Result),
                row.ErrorCode is null ? null : new JobError(row.ErrorCode, row.ErrorMessage!, row.ErrorPath!),
                ParseJson(row.Metadata)
            )
            : null;

    /// <returns>The jobs that have finished or don't exist.</returns>
    public Task<List<JobKey>> FindFinishedAsync(
        IReadOnlyCollection<JobKey> jobs,
        CancellationToken cancellationToken
    ) => database.CommandFor(jobs, FinishedSql).ToListAsync<JobKey>(cancellationToken);

    /// <summary>Lists jobs, newest first.</summary>
    public async Task<JobPage> ListAsync(
        JobFilter filter,
        int limit,
        JobPageKey? after,
        CancellationToken cancellationToken
    )
    {
        var command = database.CreateCommand();
        var where = new WhereClause(command.Parameters);
        where.Compare("state =", filter.State == TaskState.None ? null : (short)filter.State);
        where.Compare("algorithm =", filter.Algorithm);
        where.Compare("priority =", (short?)filter.Priority);
        where.Compare("submitted_at <= clock_timestamp() -", filter.OlderThan);
        where.Compare("tenant =", filter.Tenant);
        if (after is var (at, tenant, id))
            where.And(
                $"(submitted_at, tenant, request_id) < ({where.Bind(at)}, {where.Bind(tenant)}, {where.Bind(id)})"
            );
        command.CommandText = $"""
            SELECT {SummaryColumns} FROM control.tasks{where}
            ORDER BY submitted_at DESC, tenant DESC, request_id DESC LIMIT {where.Bind(limit + 1)}
            """;
        var rows = await command.ToListAsync<Row>(cancellationToken);
        var (page, next) = Pager.Page(rows, limit, r => new JobPageKey(r.SubmittedAt, r.Tenant, r.RequestId));
        return new JobPage([.. page.Select(ToSummary)], next);
    }

    /// <param name="period">Only jobs submitted within this time.</param>
    /// <param name="tenant">Null for all tenants.</param>
    public Task<List<AlgorithmStatistics>> GetStatisticsAsync(
        TimeSpan period,
        CancellationToken cancellationToken,
        string? tenant = null
    ) => database.Command(StatisticsSql, period, tenant).ToListAsync<AlgorithmStatistics>(cancellationToken);

    static JobSummary ToSummary(Row row) =>
        new(
            row.Tenant,
            row.RequestId,
            row.Algorithm,
            row.Priority.Name(),
            row.State.Name(),
            row.Attempts,
            row.SubmittedAt,
            row.FinishedAt,
            Math.Round(row.AgeS, 3),
            row.ErrorCode
        );

    static JsonElement? ParseJson(string? text) => text is null ? null : JsonElement.Parse(text);

    sealed record Row(
        string Tenant,
        string RequestId,
        string Algorithm,
        AnalysisPriority Priority,
        TaskState State,
        int Attempts,
        DateTime SubmittedAt,
        DateTime? FinishedAt,
        string? ErrorCode,
        double AgeS,
        short[]? States = null,
        DateTime[]? Entered = null,
        string? Result = null,
        string? ErrorMessage = null,
        string? ErrorPath = null,
        string? Metadata = null
    );
}
