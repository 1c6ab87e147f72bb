namespace Pipeline.Sinks.Schedules;

/// <param name="Algorithm">Null for a schedule that watches for silence.</param>
/// <param name="IsUrgent">Whether an alert may end before working hours begin, so that it must notify at once.</param>
/// <param name="IsActive">Whether a processor has had the schedule within the last minute.</param>
/// <param name="IsErased">Whether an erasure has deleted the groups, and the run hasn't been repeated yet.</param>
sealed record ScheduleStatus(
    string Tenant,
    string Name,
    string? Title,
    string? Outline,
    bool IsStored,
    string? Algorithm,
    string Metric,
    string? Bucket,
    bool IsUrgent,
    ScheduleState State,
    string Reason,
    DateTime StateSince,
    DateTime? LastRunAt,
    DateTime? NextRunAt,
    bool IsRunning,
    bool IsActive,
    bool IsErased
);

/// <summary>A change of a schedule's state.</summary>
sealed record StateChange(DateTime At, ScheduleState State, string Reason, AlertFinding? Finding);

/// <summary>Reads the states of schedules, for the API, the alerts, the health checks and the metric.</summary>
sealed class ScheduleStates(NpgsqlDataSource database)
{
    /// <summary>SQL: a processor has had the schedule <c>s</c> within the last minute.</summary>
    public const string IsActive = "s.seen_at > now() - interval '1 minute'";

    /// <summary>SQL: the schedule <c>s</c> exists. One from a file exists only while a processor has it.</summary>
    public const string IsListed = $"""
        CASE WHEN s.is_stored THEN (s.tenant, s.name) IN (SELECT tenant, name FROM control.stored_schedules)
            ELSE {IsActive} END
        """;

    public const int HistoryMax = 50;

    static readonly string ListSql = $"""
        SELECT tenant, name, title, outline::text, is_stored, algorithm, metric, bucket, is_urgent, last_run_at, least(retry_at, next_run_at) AS next_run_at,
            is_active, is_erased, is_active AND phase <> {RunPhase.Done:D} AS is_running,
            CASE WHEN NOT is_active OR is_late THEN {ScheduleState.Failing:D} ELSE state END::smallint AS state,
            CASE WHEN NOT is_active THEN seen_at WHEN is_late THEN next_run_at ELSE state_since END AS state_since,
            CASE WHEN NOT is_active THEN 'No processor with the role schedules runs this schedule.'
                WHEN is_late THEN 'No processor has started the run that is due.' ELSE reason END AS reason
        FROM (SELECT *, {IsActive} AS is_active, phase = {RunPhase.Done:D} AND next_run_at < now() - interval '10 minutes' AS is_late
            FROM control.schedules s WHERE {IsListed}) AS listed
        WHERE $1::text IS NULL OR tenant = $1 ORDER BY tenant, name
        """;

    /// <param name="tenant">Null for all tenants.</param>
    public Task<List<ScheduleStatus>> ListAsync(string? tenant, CancellationToken cancellationToken) =>
        database.Command(ListSql, tenant).ToListAsync<ScheduleStatus>(cancellationToken);

    /// <summary>Returns all groups of a schedule, with their charts and judged values.</summary>
    public async Task<List<GroupState>> ReadGroupsAsync(
        string tenant,
        string name,
        CancellationToken cancellationToken
    ) =>
        [
            .. (await ReadAsync("chart", "judged", "tenant = $1 AND schedule = $2", [tenant, name], cancellationToken))[
                (tenant, name)
            ],
        ];

    /// <summary>Returns a tenant's groups that aren't ok, without their charts.</summary>
    public Task<ILookup<(string Tenant, string Name), GroupState>> ReadGroupsNotOkAsync(
        string tenant,
        CancellationToken cancellationToken
    ) => ReadAsync("NULL", "NULL", $"tenant = $1 AND state <> {ScheduleState.Ok:D}", [tenant], cancellationToken);

    /// <summary>Returns the groups of all tenants that have an alert.</summary>
    public Task<ILookup<(string Tenant, string Name), GroupState>> ReadAlertsAsync(
        CancellationToken cancellationToken
    ) => ReadAsync("chart", "NULL", "alert IS NOT NULL AND (alert_until > now()) IS NOT FALSE", [], cancellationToken);

    /// <returns>The newest changes first.</returns>
    public ValueTask<List<StateChange>> ReadHistoryAsync(
        string tenant,
        string name,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                "SELECT at, state, reason, finding::text FROM control.schedule_history WHERE tenant = $1 AND schedule = $2 ORDER BY at DESC LIMIT $3",
                tenant,
                name,
                HistoryMax
            )
            .StreamAsync<(DateTime At, ScheduleState State, string Reason, string? Finding)>(cancellationToken)
            .Select(row => new StateChange(row.At, row.State, row.Reason, Parse<AlertFinding>(row.Finding)))
            .ToListAsync(cancellationToken);

    /// <returns>
    /// Groups with an alert first, and among them the oldest alerts, so that a new one displaces none.
    /// </returns>
    async Task<ILookup<(string Tenant, string Name), GroupState>> ReadAsync(
        string chart,
        string judged,
        string condition,
        object?[] arguments,
        CancellationToken cancellationToken
    )
    {
        var sql = $"""
            SELECT tenant, schedule, project_id, user_id, group_label, state, reason, alert, alert_since, alert_until,
                last_event_at, finding::text, {chart}::text AS chart, {judged}::text AS judged
            FROM control.schedule_groups WHERE {condition} ORDER BY alert_since, state DESC, project_id, user_id, group_label
            """;
        var rows = await database.Command(sql, arguments).ToListAsync<Row>(cancellationToken);
        return rows.ToLookup(
            row => (row.Tenant, row.Schedule),
            row => new GroupState(new(row.ProjectId, row.UserId, row.GroupLabel), row.State, row.Reason)
            {
                Alert = row.Alert,
                AlertSince = row.AlertSince,
                AlertUntil = row.AlertUntil,
                LastEventAt = row.LastEventAt,
                Chart = Parse<ScheduleChart>(row.Chart),
                Finding = Parse<AlertFinding>(row.Finding),
                Judged = Parse<JudgedBuckets>(row.Judged),
            }
        );
    }

    static T? Parse<T>(string? json) => JsonSerializer.Deserialize<T>(json ?? "null");

    sealed record Row(
        string Tenant,
        string Schedule,
        string? ProjectId,
        string? UserId,
        string? GroupLabel,
        ScheduleState State,
        string Reason,
        string? Alert,
        DateTime? AlertSince,
        DateTime? AlertUntil,
        DateTime? LastEventAt,
        string? Finding,
        string? Chart,
        string? Judged
    );
}
