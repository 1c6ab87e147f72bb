namespace Pipeline.Sinks.Queries;

/// <summary>
/// Builds the queries for annotation task metrics, by group key (<c>part</c>) and time bucket. Each metric column is
/// named after a property of <see cref="WorkSums"/>.
/// </summary>
static class TaskMetricsSql
{
    public static IEnumerable<NpgsqlBatchCommand> Statements(MetricsQuery query)
    {
        // Tasks have no annotation type.
        if (query.AnnotationType is not null)
            yield break;
        foreach (var statement in CountStatements(query))
            yield return statement;
        // A task's durations belong to the bucket of its first submission. Zero means not measured.
        if (query.IncludesTime && query.IncludesAllSums)
            yield return Select(
                query,
                """
                array_agg(annotated_s) FILTER (WHERE annotated_s > 0) AS task_times,
                array_agg(reviewed_s) FILTER (WHERE reviewed_s > 0) AS review_times
                """,
                ("all_task_states", "submitted_at", "submitted_by", "submitted_tool")
            );
    }

    /// <summary>Returns the statements that count submissions, skips and reviews.</summary>
    public static IEnumerable<NpgsqlBatchCommand> CountStatements(MetricsQuery query)
    {
        // Submissions and skips belong to the bucket in which they happened.
        yield return Select(
            query,
            $"""
            count(*) FILTER (WHERE outcome IS DISTINCT FROM {(int)TaskOutcome.Skipped}) AS submissions,
            {Count(TaskOutcome.Skipped)} AS tasks_skipped, {Count(TaskOutcome.Accepted)} AS tasks_accepted,
            {Count(TaskOutcome.Fixed)} AS tasks_fixed, {Count(TaskOutcome.Returned)} AS tasks_returned
            """,
            ("task_outcomes", "at", "user_id", "tool")
        );
        // Reviews belong to the bucket in which the reviewer decided.
        yield return Select(
            query,
            $"""
            {Count(TaskOutcome.Accepted)} AS reviews_accepted, {Count(TaskOutcome.Fixed)} AS reviews_fixed,
            {Count(TaskOutcome.Returned)} AS reviews_returned
            """,
            ("task_outcomes", "judged_at", "judged_by", "judged_tool")
        );
    }

    static NpgsqlBatchCommand Select(
        MetricsQuery query,
        string columns,
        (string Table, string Time, string User, string Tool) source
    )
    {
        var sql = new QuerySql(query);
        var (table, time, user, tool) = source;
        var groupKey = query.Split switch
        {
            MetricsSplit.User => sql.Person(user),
            MetricsSplit.Project => "project_id",
            MetricsSplit.Tool => tool,
            _ => "''",
        };
        var filters = sql.AndUser(user) + sql.AndProject() + sql.And(tool, query.Tool) + sql.AndUsers(user);
        return sql.BatchCommand(
            $"""
            SELECT {groupKey} AS part, {sql.BucketOf(time)} AS bucket, {columns} FROM pipeline.{table}
            WHERE {sql.InWindow(time)} AND {user} IS NOT NULL{filters} GROUP BY 1, 2
            """
        );
    }

    static string Count(TaskOutcome outcome) => $"count(*) FILTER (WHERE outcome = {(int)outcome})";
}
