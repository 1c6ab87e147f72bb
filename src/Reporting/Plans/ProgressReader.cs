using Pipeline.Contracts.Events;
using Pipeline.Reporting.Queries;

namespace Pipeline.Reporting.Plans;

/// <summary>The net change of a project's tasks on one day.</summary>
/// <param name="Day">The index of the day, or -1 for everything before the first.</param>
/// <param name="Tasks">New tasks minus deleted ones.</param>
/// <param name="Closed">The change in tasks that are accepted or skipped.</param>
/// <param name="Submitted">The change in tasks that are submitted and have no verdict.</param>
/// <param name="ClosedDeleted">Accepted or skipped tasks that were deleted.</param>
/// <param name="SubmittedDeleted">Submitted tasks that were deleted.</param>
sealed record DayChange(
    string ProjectId,
    int Day,
    long Tasks,
    long Closed,
    long Submitted,
    long ClosedDeleted,
    long SubmittedDeleted,
    bool HasVerdicts
);

/// <summary>A project's plan, and its tasks day by day. The last day is today.</summary>
/// <param name="ReportsCreation">Whether the tool reports tasks before someone starts them.</param>
/// <param name="Done">The tasks that were done at the end of each day.</param>
/// <param name="Finished">The tasks that the team finished on each day.</param>
/// <param name="FirstDay">The first day with a task: -1 if it is before the history, and null without tasks.</param>
sealed record ProjectHistory(
    string Id,
    string? Name,
    Plan Plan,
    bool ReportsCreation,
    bool NeedsReview,
    long KnownTasks,
    long Submitted,
    long[] Done,
    long[] Finished,
    int? FirstDay
);

/// <summary>Reads the progress of any number of projects with three statements.</summary>
sealed class ProgressReader(NpgsqlDataSource database)
{
    static readonly string Submitted = $"{(int)TaskPhase.Submitted}",
        Closed = $"{(int)TaskPhase.Accepted}, {(int)TaskPhase.Skipped}",
        Judged = $"{(int)TaskPhase.Accepted}, {(int)TaskPhase.Returned}",
        Deleted = $"{(int)TaskPhase.Deleted}";

    /// <summary>A project that is requested by id is returned even if it is unknown.</summary>
    static readonly string ProjectsSql = $"""
        SELECT p.id, n.name, l.total_tasks, l.due_date, l.done_when, EXISTS (
            SELECT FROM pipeline.task_steps
            WHERE tenant = $1 AND project_id = p.id AND action = {(int)TaskAction.Create} OFFSET 0) AS reports_creation
        FROM (
            SELECT project_id AS id FROM pipeline.members WHERE tenant = $1 AND $2::text IS NULL
            UNION SELECT project_id FROM control.plans WHERE tenant = $1 AND $2 IS NULL
            UNION SELECT $2 WHERE $2 IS NOT NULL) AS p
        LEFT JOIN control.plans l ON l.tenant = $1 AND l.project_id = p.id
        LEFT JOIN control.names n ON n.tenant = $1 AND n.kind = 'project' AND n.id = p.id
        """;

    /// <summary>The tasks in a state are the sum of all moves, as in throughput. This reads only an index.</summary>
    static readonly string ChangesSql = $"""
        SELECT p.id AS project_id, d.* FROM unnest($2::text[]) AS p (id), LATERAL (
            SELECT day, {Sum($"(before = 0)::int - (state = {Deleted})::int")} AS tasks,
                {Sum($"(state IN ({Closed}))::int - (before IN ({Closed}))::int")} AS closed,
                {Sum($"(state = {Submitted})::int - (before = {Submitted})::int")} AS submitted,
                {Sum($"(state = {Deleted} AND before IN ({Closed}))::int")} AS closed_deleted,
                {Sum($"(state = {Deleted} AND before = {Submitted})::int")} AS submitted_deleted,
                bool_or(state IN ({Judged})) AS has_verdicts
            FROM (
                SELECT width_bucket(at, $3) - 1 AS day, coalesce(before, 0) AS before, state, count(*) AS moves
                FROM pipeline.task_moves WHERE tenant = $1 AND project_id = p.id AND at < $4 GROUP BY 1, 2, 3) AS m
            GROUP BY day) AS d
        """;

    /// <summary>Tasks that got imported labels. They may count as done, but they aren't the team's pace.</summary>
    static readonly string PrefilledSql = $"""
        SELECT project_id, width_bucket(at, $3) - 1 AS day, count(*) FROM pipeline.task_moves
        WHERE tenant = $1 AND project_id = ANY ($2) AND at >= $3[1] AND at < $4 AND state = {Submitted}
            AND coalesce(before, 0) NOT IN ({Submitted}, {Closed}) AND NOT {PeopleSql.Only("user_id")}
        GROUP BY 1, 2
        """;

    /// <param name="projectId">Null for all projects that have events or a plan.</param>
    /// <param name="days">The start of each day. The last is today.</param>
    /// <param name="until">Later changes are ignored.</param>
    public async Task<List<ProjectHistory>> ReadAsync(
        string tenant,
        string? projectId,
        DateTime[] days,
        DateTime until,
        CancellationToken cancellationToken
    )
    {
        Task<List<T>> QueryAsync<T>(string sql, IEnumerable<string> ids) =>
            database.Command(sql, tenant, ids.ToArray(), days, until).ToListAsync<T>(cancellationToken);

        var projects = await database.Command(ProjectsSql, tenant, projectId).ToListAsync<Project>(cancellationToken);
        var changes = (await QueryAsync<DayChange>(ChangesSql, projects.Select(p => p.Id))).ToLookup(c => c.ProjectId);
        var withoutReviews = projects.Where(p => !p.NeedsReview(changes[p.Id])).Select(p => p.Id);
        var prefilled = (await QueryAsync<Prefilled>(PrefilledSql, withoutReviews)).ToLookup(p => p.ProjectId);
        return projects.ConvertAll(p => Combine(p, [.. changes[p.Id]], prefilled[p.Id], days.Length));
    }

    static ProjectHistory Combine(Project project, DayChange[] changes, IEnumerable<Prefilled> prefilled, int days)
    {
        var needsReview = project.NeedsReview(changes);
        var (done, finished) = (new long[days], new long[days]);
        foreach (var change in changes)
        {
            var net = change.Closed + (needsReview ? 0 : change.Submitted);
            for (var day = Math.Max(0, change.Day); day < days; day++)
                done[day] += net;
            // Deleting a finished task doesn't slow the team down.
            if (change.Day >= 0)
                finished[change.Day] = net + change.ClosedDeleted + (needsReview ? 0 : change.SubmittedDeleted);
        }
        foreach (var (_, day, count) in prefilled)
            finished[day] -= count;
        return new ProjectHistory(
            project.Id,
            project.Name,
            new Plan(project.TotalTasks, project.DueDate, project.DoneWhen),
            project.ReportsCreation,
            needsReview,
            changes.Sum(c => c.Tasks),
            changes.Sum(c => c.Submitted),
            done,
            finished,
            changes.Min(c => (int?)c.Day)
        );
    }

    static string Sum(string perMove) => $"sum(moves * ({perMove}))::bigint";

    sealed record Project(
        string Id,
        string? Name,
        int? TotalTasks,
        DateOnly? DueDate,
        string? DoneWhen,
        bool ReportsCreation
    )
    {
        public bool NeedsReview(IEnumerable<DayChange> changes) =>
            Plan.NeedsReview(DoneWhen, changes.Any(c => c.HasVerdicts));
    }

    sealed record Prefilled(string ProjectId, int Day, long Count);
}
