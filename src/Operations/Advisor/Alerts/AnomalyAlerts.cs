namespace Pipeline.Operations.Advisor.Alerts;

/// <summary>Finds recent anomalies in the latest complete run of each schedule for each project or user.</summary>
sealed class AnomalyAlerts(NpgsqlDataSource database, AdvisorOptions options)
{
    public const int AlertsMax = 50;

    /// <summary>
    /// Four days and 65 hours keep an unusual Friday firing on Monday, when notifications resume. The last bucket
    /// always counts, because it may be a week long. Hourly buckets count back to the previous run too, because their
    /// schedule may run only once a day.
    /// </summary>
    const string Sql = """
        WITH recent AS (
            SELECT DISTINCT ON (tenant, schedule, project_id, user_id) * FROM pipeline.panel_anomalies a
            WHERE ($1 OR user_id IS NULL) AND CASE WHEN bucket = 'hour'
                THEN due_at > now() - interval '4 hours' AND starts + interval '1 hour' > least(
                    due_at - interval '4 hours',
                    (SELECT max(p.due_at) FROM control.scheduled_runs p
                     WHERE p.schedule = a.schedule AND p.tenant = a.tenant AND p.due_at < a.due_at AND p.is_complete))
                ELSE due_at > now() - interval '65 hours'
                    AND (starts >= least(due_at - interval '4 days', last_bucket)) IS NOT FALSE END
            ORDER BY tenant, schedule, project_id, user_id, starts DESC)
        SELECT tenant, schedule, project_id, user_id, due_at, metric, bucket, starts, local_date, value, low, high,
            first_bucket, count(*) OVER () AS total
        FROM recent ORDER BY coalesce(starts, due_at) DESC, tenant, schedule, project_id, user_id LIMIT $2
        """;

    public async Task<List<Alert>> ReadAsync(CancellationToken cancellationToken) =>
        (await database.Command(Sql, options.AlertOnUsers, AlertsMax).ToListAsync<Row>(cancellationToken)).ConvertAll(
            row => new Alert(
                "AnalysisAnomaly",
                Summarize(row),
                $"{Summarize(row)}. The schedule {row.Schedule} of the tenant \"{row.Tenant}\" found this."
                    + (row.Total > AlertsMax ? $" Only the newest {AlertsMax} of {row.Total} findings were sent." : ""),
                ("tenant", row.Tenant),
                ("schedule", row.Schedule),
                ("project_id", row.ProjectId),
                ("user_id", row.UserId),
                // Alertmanager doesn't hold these alerts until working hours, because they would have ended by then.
                ("bucket", row.Bucket == "hour" ? row.Bucket : null)
            )
            {
                DashboardUrl = GetDashboardUrl(row),
            }
        );

    /// <summary>For example: <c>errors in the project "streets" was 31 on 2026-03-02, above the limit of 20</c>.</summary>
    static string Summarize(Row row)
    {
        var subject =
            (row.Metric ?? "The metric")
            + (row.UserId is null ? "" : $" of the user \"{row.UserId}\"")
            + (row.ProjectId is null ? "" : $" in the project \"{row.ProjectId}\"");
        var time = row.Starts?.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
        var when = row switch
        {
            { Starts: null } => "compared with the other users",
            { Bucket: "hour" } => $"in the hour from {time}",
            { LocalDate: null } => $"at {time}",
            { Bucket: "week" } => $"in the week of {row.LocalDate}",
            _ => $"on {row.LocalDate}",
        };
        var reason =
            row.Value < row.Low ? $"below the limit of {Format(row.Low)}"
            : row.Value > row.High ? $"above the limit of {Format(row.High)}"
            : "which is unusual";
        return row.Value is null
            ? $"{subject} was unusual {when}"
            : $"{subject} was {Format(row.Value)} {when}, {reason}";
    }

    static string? Format(double? value) =>
        value?.ToString(value is > -1 and < 1 ? "G4" : "0.##", CultureInfo.InvariantCulture);

    string GetDashboardUrl(Row row)
    {
        var from = new DateTimeOffset(row.FirstBucket ?? row.DueAt.AddDays(-7));
        KeyValuePair<string, string?>[] query =
        [
            new("var-schedule", row.Schedule),
            new("var-project", row.ProjectId),
            new("var-person", row.UserId),
            new("from", $"{from.ToUnixTimeMilliseconds()}"),
            new("to", "now"),
        ];
        return $"{options.GrafanaUrl?.Trim().TrimEnd('/')}/d/pipeline-schedules?"
            + string.Join(
                '&',
                query.Where(p => p.Value is not null).Select(p => $"{p.Key}={Uri.EscapeDataString(p.Value!)}")
            );
    }

    sealed record Row(
        string Tenant,
        string Schedule,
        string? ProjectId,
        string? UserId,
        DateTime DueAt,
        string? Metric,
        string? Bucket,
        DateTime? Starts,
        string? LocalDate,
        double? Value,
        double? Low,
        double? High,
        DateTime? FirstBucket,
        long Total
    );
}
