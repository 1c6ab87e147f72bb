using NpgsqlTypes;
using Pipeline.Sinks.Postgres.AnnotationTasks.Times;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Sinks.Postgres.AnnotationTasks.Following;

/// <summary>A set of annotation tasks that must be rebuilt. Table <c>changed_tasks</c> is their queue.</summary>
sealed class ChangedTasks
{
    const string Insert = """
        INSERT INTO changed_tasks (tenant, project_id, task_id, roles_changed_at, log_id, first_offset, id)
        SELECT *, $5, $6, $7 FROM unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[])
        """;

    public static readonly WorkQueue<(AnnotationTaskKey Task, long? RolesChangedUs)> Queue = new(
        "changed_tasks",
        ["tenant", "project_id", "task_id"],
        TaskStateRows.ClaimName,
        PageRows: 1000,
        row => (TaskStepRows.ReadKey(row), row.IsDBNull(3) ? null : TaskStepRows.ToUnixUs(row.GetDateTime(3)))
    )
    {
        ValueColumns = ["roles_changed_at"],
    };

    readonly Dictionary<AnnotationTaskKey, long?> _tasks = [];

    public int Count => _tasks.Count;

    /// <param name="rolesChangedUs">The earliest time at which the task's reviewers may have changed, if any.</param>
    public void Add(AnnotationTaskKey task, long? rolesChangedUs)
    {
        if (_tasks.GetValueOrDefault(task) is not { } earliest || rolesChangedUs < earliest)
            _tasks[task] = rolesChangedUs;
    }

    /// <summary>
    /// Queues the tasks. The follower's published offset can't pass <paramref name="firstOffset"/> until they are
    /// rebuilt.
    /// </summary>
    public Task EnqueueAsync(
        NpgsqlConnection session,
        int logId,
        long firstOffset,
        CancellationToken cancellationToken
    ) =>
        session
            .Command(
                Insert,
                [
                    .. TaskStepRows.KeyArrays(_tasks.Keys),
                    TaskStepRows.TimestampArray(_tasks.Values),
                    (logId, NpgsqlDbType.Integer),
                    (firstOffset, NpgsqlDbType.Bigint),
                    (Guid.NewGuid(), NpgsqlDbType.Uuid),
                ]
            )
            .RunAsync(cancellationToken);

    /// <summary>
    /// Rebuilds the tasks, and queues the days whose task times are affected. The caller must hold the projects' locks.
    /// </summary>
    public async Task RebuildAsync(NpgsqlConnection session, CancellationToken cancellationToken)
    {
        foreach (var task in await TaskStateRows.ReplaceAsync(session, _tasks.Keys, cancellationToken))
            Add(task, rolesChangedUs: 0);
        var fromUs = _tasks.Where(t => t.Value is not null).ToDictionary(t => t.Key, t => t.Value!.Value);
        await ChangedTaskDays.AddTasksAsync(session, fromUs, cancellationToken);
    }
}
