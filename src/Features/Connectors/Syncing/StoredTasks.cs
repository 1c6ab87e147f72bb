namespace Pipeline.Features.Connectors.Syncing;

readonly record struct TaskCounts(long Tasks, long ToDo);

/// <param name="Since">When the task entered its state.</param>
readonly record struct StoredTask(bool IsToDo, DateTime Since);

/// <summary>
/// Reads what Pipeline knows about the tasks of a source. Tasks whose ids aren't the prefix and a number came from
/// elsewhere, and are left out.
/// </summary>
sealed class StoredTasks(NpgsqlDataSource database)
{
    const short ToDo = (short)TaskPhase.ToDo;

    /// <returns>The counts by the tool's project id.</returns>
    public async Task<Dictionary<string, TaskCounts>> CountAsync(
        string tenant,
        string source,
        string prefix,
        CancellationToken cancellationToken
    )
    {
        // A semicolon is the character after a colon, so the range is the source's projects.
        const string Sql = """
            SELECT substr(project_id, length($2) + 2), count(*), count(*) FILTER (WHERE state = $4)
            FROM pipeline.task_states
            WHERE tenant = $1 AND project_id > $2 || ':' AND project_id < $2 || ';' AND task_id ~ $3 GROUP BY 1
            """;
        var rows = await database
            .Command(Sql, tenant, source, Pattern(prefix), ToDo)
            .ToListAsync<(string Project, long Tasks, long ToDo)>(cancellationToken);
        return rows.ToDictionary(r => r.Project, r => new TaskCounts(r.Tasks, r.ToDo));
    }

    /// <returns>The tasks by number, in about 40 bytes each.</returns>
    public async Task<Dictionary<long, StoredTask>> ReadAsync(
        string tenant,
        string projectId,
        string prefix,
        CancellationToken cancellationToken
    )
    {
        const string Sql = """
            SELECT task_id, state = $4, since FROM pipeline.task_states
            WHERE tenant = $1 AND project_id = $2 AND task_id ~ $3
            """;
        var tasks = new Dictionary<long, StoredTask>();
        var rows = database.Command(Sql, tenant, projectId, Pattern(prefix), ToDo);
        await foreach (var (id, isToDo, since) in rows.StreamAsync<(string, bool, DateTime)>(cancellationToken))
            tasks[long.Parse(id.AsSpan(prefix.Length), CultureInfo.InvariantCulture)] = new(isToDo, since);
        return tasks;
    }

    /// <returns>For each id, in order, its current state and the time of its last event. Either can be null.</returns>
    public async Task<List<(StoredTask? Task, DateTime? LastAt)>> ReadLatestAsync(
        string tenant,
        string projectId,
        string[] taskIds,
        CancellationToken cancellationToken
    )
    {
        const string Sql = """
            SELECT s.state = $4, s.since, (SELECT max(occurred_at) FROM pipeline.task_steps p
                WHERE p.task_id = k.id AND p.project_id = $2 AND p.tenant = $1)
            FROM unnest($3::text[]) WITH ORDINALITY AS k (id, n)
                LEFT JOIN pipeline.task_states s ON s.tenant = $1 AND s.project_id = $2 AND s.task_id = k.id
            ORDER BY k.n
            """;
        var rows = await database
            .Command(Sql, tenant, projectId, taskIds, ToDo)
            .ToListAsync<(bool? IsToDo, DateTime? Since, DateTime? LastAt)>(cancellationToken);
        return
        [
            .. rows.Select(r =>
                (r.Since is { } since ? new StoredTask(r.IsToDo == true, since) : (StoredTask?)null, r.LastAt)
            ),
        ];
    }

    static string Pattern(string prefix) => $"^{prefix}(0|[1-9][0-9]{{0,17}})$";
}
