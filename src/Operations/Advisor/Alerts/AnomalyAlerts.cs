namespace Pipeline.Operations.Advisor.Alerts;

/// <summary>Finds recent anomalies in the newest result of each schedule for each project or user.</summary>
sealed class AnomalyAlerts(NpgsqlDataSource database, AdvisorOptions options)
{
    public const int AlertsMax = 50;

    /// <summary>
    /// An index refers to a time bucket in <c>rows</c> or to a user in <c>users</c>. Four days keep an unusual Friday
    /// firing on Monday, when notifications resume. The last bucket always counts, because it may be a week long.
    /// </summary>
    const string Sql = """
        WITH newest AS (
            SELECT DISTINCT ON (tenant, schedule, project_id, user_id) * FROM pipeline.scheduled_results
            WHERE state = 'completed' AND algorithm IN ('anomaly_detection', 'anomalies')
                AND due_at > now() - interval '65 hours' AND ($1 OR user_id IS NULL)
            ORDER BY tenant, schedule, project_id, user_id, due_at DESC),
        found AS (
            SELECT tenant, schedule, project_id, coalesce(user_id, metadata -> 'users' ->> i::int) AS user_id, due_at,
                (metadata -> 'rows' ->> i::int)::timestamptz AS bucket,
                (metadata -> 'rows' ->> -1)::timestamptz AS last_bucket
            FROM newest, json_array_elements_text(coalesce(result -> 'anomalies', result -> 'indexes')) AS i
            WHERE metadata -> 'rows' IS NOT NULL OR $1 AND metadata -> 'users' IS NOT NULL)
        SELECT tenant, schedule, project_id, user_id, max(bucket) AS bucket, count(*) OVER () AS total FROM found
        WHERE bucket IS NULL OR bucket >= least(due_at - interval '4 days', last_bucket)
        GROUP BY tenant, schedule, project_id, user_id
        ORDER BY max(coalesce(bucket, due_at)) DESC, tenant, schedule, project_id, user_id LIMIT $2
        """;

    public async Task<List<Alert>> ReadAsync(CancellationToken cancellationToken) =>
        (await database.Command(Sql, options.AlertOnUsers, AlertsMax).ToListAsync<Row>(cancellationToken)).ConvertAll(
            row => new Alert(
                "AnalysisAnomaly",
                $"{row.Schedule} found an anomaly",
                Describe(row),
                ("tenant", row.Tenant),
                ("schedule", row.Schedule),
                ("project_id", row.ProjectId),
                ("user_id", row.UserId)
            )
        );

    static string Describe(Row row) =>
        $"The schedule {row.Schedule} of the tenant \"{row.Tenant}\" found an anomaly"
        + (row.UserId is null ? "" : $" for the user \"{row.UserId}\"")
        + (row.ProjectId is null ? "." : $" in the project \"{row.ProjectId}\".")
        + (row.Bucket is null ? "" : $" The latest unusual bucket starts at {row.Bucket:u}.")
        + (row.Total > AlertsMax ? $" Only the newest {AlertsMax} of {row.Total} findings were sent." : "");

    sealed record Row(string Tenant, string Schedule, string? ProjectId, string? UserId, DateTime? Bucket, long Total);
}
