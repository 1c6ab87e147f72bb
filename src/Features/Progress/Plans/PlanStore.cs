namespace Pipeline.Features.Progress.Plans;

/// <summary>A project's goal. All values are null if the project has no plan.</summary>
/// <param name="TotalTasks">All tasks of the project, including those that are done.</param>
/// <param name="DueDate">The last day on which finishing is on time.</param>
/// <param name="DoneWhen">accepted or submitted. If null, it is submitted until the project's first verdict.</param>
/// <param name="TotalObjects">Instead of total_tasks: all objects of the project. Progress then counts objects.</param>
sealed record Plan(int? TotalTasks = null, DateOnly? DueDate = null, string? DoneWhen = null, int? TotalObjects = null)
{
    public const string Accepted = "accepted",
        Submitted = "submitted";

    /// <summary>Whether a submitted task is done only after its review.</summary>
    public static bool NeedsReview(string? doneWhen, bool hasVerdicts) =>
        doneWhen is null ? hasVerdicts : doneWhen == Accepted;
}

/// <summary>Table <c>control.plans</c>.</summary>
sealed class PlanStore(NpgsqlDataSource database)
{
    public const string Columns = "total_tasks, due_date, done_when, total_objects";

    const string OfProject = "FROM control.plans WHERE tenant = $1 AND project_id = $2";

    const string SetSql = """
        INSERT INTO control.plans (tenant, project_id, total_tasks, due_date, done_when, total_objects)
        VALUES ($1, $2, $3, $4, $5, $6)
        ON CONFLICT (tenant, project_id)
        DO UPDATE SET total_tasks = $3, due_date = $4, done_when = $5, total_objects = $6
        """;

    public async Task<Plan> ReadAsync(string tenant, string projectId, CancellationToken cancellationToken) =>
        await database
            .Command($"SELECT {Columns} {OfProject}", tenant, projectId)
            .FirstOrDefaultAsync<Plan>(cancellationToken)
        ?? new Plan();

    public Task SetAsync(string tenant, string projectId, Plan plan, CancellationToken cancellationToken) =>
        database
            .Command(SetSql, tenant, projectId, plan.TotalTasks, plan.DueDate, plan.DoneWhen, plan.TotalObjects)
            .RunAsync(cancellationToken);

    public Task RemoveAsync(string tenant, string projectId, CancellationToken cancellationToken) =>
        database.Command($"DELETE {OfProject}", tenant, projectId).RunAsync(cancellationToken);
}
