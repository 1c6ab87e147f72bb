using Pipeline.Contracts.Labels;
using Pipeline.Features.Labels.Agreement;
using Pipeline.Features.People.Team;

namespace Pipeline.Features.Labels.Scoring;

/// <summary>Streams stored labels into <see cref="ProjectLabels"/>, one task at a time.</summary>
static class ProjectLabelReader
{
    /// <summary>The latest hash of a task applies to all its labels, because its data can be edited.</summary>
    const string LinkedTaskKey = """
        coalesce(first_value(task_hash) OVER (
            PARTITION BY project_id, task_id ORDER BY task_hash IS NULL, occurred_at DESC, task_hash), task_id)
        """;

    const string TaskIsDeleted = $"""
        EXISTS (SELECT FROM {LabelGroup.DeletedTasks} d
            WHERE (d.tenant, d.project_id, d.task_id) = (l.tenant, l.project_id, l.task_id) AND d.since > l.occurred_at)
        """;

    const string RatedSql = "SELECT question FROM control.rated_questions WHERE tenant = $1 AND project_id = ANY ($2)";

    static readonly string IsWithdrawn = $"""
        EXISTS (SELECT FROM pipeline.labels w
            WHERE (w.tenant, w.project_id, w.submission_id) = (l.tenant, l.project_id, l.submission_id)
                AND w.task_id = '{Label.AnyTask}' AND w.role = {LabelRole.Withdrawal:D}
                AND w.occurred_at >= l.occurred_at)
        """;

    /// <summary>The labels that <see cref="Sql"/> leaves out.</summary>
    static readonly string DeletedSql = $"""
        SELECT role, answers, count(*) FROM (
            SELECT event_id, role, answers::text FROM pipeline.labels l
            WHERE tenant = $1 AND project_id = ANY ($2) AND {TaskIsDeleted}
            UNION SELECT event_id, role, answers::text FROM pipeline.labels l
            WHERE tenant = $1 AND project_id = ANY ($2) AND {IsWithdrawn}) AS deleted
        GROUP BY role, answers
        """;

    static string Sql(bool isLinked) =>
        $"""
            SELECT {(
                isLinked ? LinkedTaskKey : "task_id"
            )}, project_id, task_id, user_id, occurred_at, role, is_partial,
                coalesce(hashtextextended(submission_id, hashtext(project_id)), 0), answers
            FROM pipeline.labels l
            WHERE tenant = $1 AND project_id = {(isLinked ? "ANY ($2)" : "($2)[1]")}
                AND NOT {TaskIsDeleted} AND NOT {IsWithdrawn}
            ORDER BY 1, occurred_at, received_at, user_id, "offset" LIMIT {ProjectLabels.LabelsMax + 1}
            """;

    /// <param name="cancellationToken">Must have a deadline, because the queries have none.</param>
    /// <exception cref="TooManyLabelsException">The project is too large.</exception>
    public static async Task<ProjectLabels> ReadAsync(
        NpgsqlConnection session,
        LabelGroup group,
        CancellationToken cancellationToken
    )
    {
        var people = await MergeReader.ReadAsync(session, group.Tenant, cancellationToken);
        var rated = await session
            .Command(RatedSql, group.Tenant, group.ProjectIds)
            .ToListAsync<string>(cancellationToken);
        var project = new ProjectLabels(people, group.ImportedGoldConfirmed)
        {
            Scales = group.ReadScales(),
            RatedQuestions = [.. rated],
        };
        var deleted = session.Command(DeletedSql, group.Tenant, group.ProjectIds);
        deleted.CommandTimeout = 0;
        await foreach (var (role, answers, count) in deleted.StreamAsync<(short, string, long)>(cancellationToken))
            project.AddDeleted((LabelRole)role, answers, count);
        await using var command = session.Command(Sql(group.ProjectIds.Length > 1), group.Tenant, group.ProjectIds);
        command.CommandTimeout = 0;
        await using var rows = await command.ExecuteReaderAsync(cancellationToken);
        var (key, projectId, taskId, labels) = ("", "", "", new List<StoredLabel>());
        for (var count = 1; await rows.ReadAsync(cancellationToken); count++)
        {
            if (count > ProjectLabels.LabelsMax)
                throw new TooManyLabelsException(
                    $"There are more than {ProjectLabels.LabelsMax:N0} labels. Split the project."
                );
            if (rows.GetString(0) is var next && next != key)
            {
                project.AddTask(projectId, taskId, labels);
                labels.Clear();
                (key, projectId, taskId) = (next, rows.GetString(1), rows.GetString(2));
            }
            else if (group.ProjectIds.Length > 1 && string.CompareOrdinal(rows.GetString(1), projectId) < 0)
                // A task has the id that it has in the first of the linked projects.
                (projectId, taskId) = (rows.GetString(1), rows.GetString(2));
            labels.Add(
                new(
                    rows.GetString(3),
                    rows.GetDateTime(4),
                    (LabelRole)rows.GetInt16(5),
                    rows.GetBoolean(6),
                    rows.GetInt64(7),
                    rows.GetString(8)
                )
                {
                    Copy = (short)(
                        group.ProjectIds.Length > 1 ? Array.IndexOf(group.ProjectIds, rows.GetString(1)) : 0
                    ),
                }
            );
        }
        project.AddTask(projectId, taskId, labels);
        return project;
    }
}
