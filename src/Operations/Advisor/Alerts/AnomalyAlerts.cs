namespace Pipeline.Operations.Advisor.Alerts;

/// <summary>Finds recent anomalies in the latest complete run of each schedule for each subject.</summary>
sealed class AnomalyAlerts(NpgsqlDataSource database, AdvisorOptions options)
{
    public const int AlertsMax = 50;

    /// <summary>
    /// Four days and 65 hours keep an unusual Friday firing on Monday, when notifications resume. The last bucket
    /// always counts, because it may be a week long. So does every bucket that ended after the previous run, because
    /// a schedule may run rarely or fail for a while.
    /// </summary>
    const string Sql = """
        WITH recent AS (
            SELECT DISTINCT ON (tenant, schedule, project_id, user_id, group_label) * FROM pipeline.panel_anomalies
            WHERE ($1 OR user_id IS NULL)
                AND due_at > now() - CASE bucket WHEN 'hour' THEN interval '4 hours' ELSE '65 hours' END
                AND (starts IS NULL OR starts = last_bucket
                    OR starts >= CASE bucket WHEN 'hour' THEN last_bucket - interval '3 hours' ELSE due_at - interval '4 days' END
                    OR starts + ('1 ' || coalesce(bucket, 'day'))::interval > previous_due_at)
            ORDER BY tenant, schedule, project_id, user_id, group_label, starts DESC)
        SELECT tenant, schedule, project_id, user_id, due_at, metric, bucket, starts, local_date, value, low, high,
            first_bucket, group_label, count(*) OVER () AS total
        FROM recent ORDER BY coalesce(starts, due_at) DESC, tenant, schedule, project_id, user_id, group_label LIMIT $2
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
                ("group", row.GroupLabel),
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
            + (row.GroupLabel is null ? "" : $" with {row.GroupLabel}")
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
        var (side, limit) =
            row.Value < row.Low ? ("below", row.Low) : ("above", row.Value > row.High ? row.High : null);
        // Rounding must not make the value look equal to its limit.
        var isExact = Format(row.Value, isExact: false) == Format(limit, isExact: false);
        var reason = limit is null ? "which is unusual" : $"{side} the limit of {Format(limit, isExact)}";
        return row.Value is null
            ? $"{subject} was unusual {when}"
            : $"{subject} was {Format(row.Value, isExact)} {when}, {reason}";
    }

    static string? Format(double? value, bool isExact)
    {
        var rounded = value is (> -1 and < 1) or <= -1e15 or >= 1e15 ? "G4" : "0.##";
        return value?.ToString(isExact ? "R" : rounded, CultureInfo.InvariantCulture);
    }

    string GetDashboardUrl(Row row)
    {
        var from = new DateTimeOffset(row.FirstBucket ?? row.DueAt.AddDays(-7));
        KeyValuePair<string, string?>[] query =
        [
            new("var-schedule", row.Schedule),
            new("var-project", row.ProjectId),
            new("var-person", row.UserId),
            new("var-event_group", row.GroupLabel),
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
        string? GroupLabel,
        long Total
    );
}
