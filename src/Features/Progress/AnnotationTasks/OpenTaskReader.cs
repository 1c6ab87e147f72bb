namespace Pipeline.Features.Progress.AnnotationTasks;

/// <param name="ReturnedAt">When the user's submission was returned, if it hasn't been submitted again since.</param>
sealed record OpenTaskRow(
    string ProjectId,
    string TaskId,
    TaskPhase State,
    DateTime Since,
    DateTime? ReturnedAt,
    string? ReturnedBy,
    string? SubmissionId,
    bool SinceTimeUnknown
)
{
    public VerdictKey? Verdict() => ReturnedAt is { } at ? new(ProjectId, TaskId, at, SubmissionId) : null;
}

/// <summary>Reads the tasks that wait for one user, in all projects.</summary>
sealed class OpenTaskReader(NpgsqlDataSource database)
{
    const string SameTask =
        "(o.tenant, o.project_id, o.task_id, o.generation) = (s.tenant, s.project_id, s.task_id, s.generation)";

    /// <summary>
    /// A task's own row can't tell whose submission was returned: it names the reviewer and the first submitter. A
    /// returned task is also the assignee's, unless the assignee reviewed it or has a submission of their own.
    /// </summary>
    static readonly string Sql = $"""
        WITH projects AS (
            SELECT project_id FROM pipeline.members WHERE tenant = $1 AND user_id = ANY ($2)
            UNION SELECT project_id FROM pipeline.task_steps WHERE tenant = $1 AND assignee = ANY ($2)
        ), returned AS (
            SELECT DISTINCT ON (project_id, task_id, generation)
                project_id, task_id, generation, judged_at, judged_by, submission_id
            FROM pipeline.task_outcomes s
            WHERE tenant = $1 AND user_id = ANY ($2) AND outcome = {(int)TaskOutcome.Returned} AND NOT EXISTS (
                SELECT FROM pipeline.task_outcomes o WHERE {SameTask} AND o.at > s.judged_at
                    AND (o.submission_id IS NOT DISTINCT FROM s.submission_id OR o.user_id = ANY ($2)))
            ORDER BY project_id, task_id, generation, judged_at DESC
        )
        SELECT project_id, task_id, state, since, r.judged_at AS returned_at, r.judged_by AS returned_by,
            r.submission_id, {TaskTimeSql.IsUnknown("since")} AS since_time_unknown
        FROM pipeline.task_states s LEFT JOIN returned r USING (project_id, task_id, generation)
        WHERE s.tenant = $1
            AND project_id = ANY (ARRAY(SELECT project_id FROM projects WHERE $3::text IS NULL OR project_id = $3))
            AND CASE state
                WHEN {(int)TaskPhase.ToDo} THEN assignee = ANY ($2)
                WHEN {(int)TaskPhase.InWork} THEN r.judged_at IS NOT NULL OR assignee = ANY ($2) OR s.user_id = ANY ($2)
                WHEN {(int)TaskPhase.Returned} THEN r.judged_at IS NOT NULL OR (assignee = ANY ($2) AND NOT EXISTS (
                    SELECT FROM pipeline.task_outcomes o
                    WHERE {SameTask} AND (o.user_id = ANY ($2) OR o.judged_by = ANY ($2))))
            END
        ORDER BY state DESC, r.judged_at IS NULL, since, project_id, task_id
        """;

    /// <returns>Returned tasks, then those in work, then those to do. The longest wait comes first.</returns>
    public Task<List<OpenTaskRow>> ReadAsync(MetricsQuery query, CancellationToken cancellationToken) =>
        database.Command(Sql, query.Tenant, query.UserIds, query.ProjectId).ToListAsync<OpenTaskRow>(cancellationToken);
}
