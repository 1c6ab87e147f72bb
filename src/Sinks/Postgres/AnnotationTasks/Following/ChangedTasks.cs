using NpgsqlTypes;
using Pipeline.Sinks.Postgres.AnnotationTasks.Times;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Sinks.Postgres.AnnotationTasks.Following;

/// <summary>A set of annotation tasks that must be rebuilt. Table <c>changed_tasks</c> is their queue.</summary>
sealed class ChangedTasks
{
    const string Insert = """
        INSERT INTO changed_tasks (tenant, project_id, task_id, roles_changed_at, log_id, first_offset, id)
        SELECT *, gen_random_uuid()
        FROM unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[], $5::int[], $6::bigint[])
        """;

    public static readonly WorkQueue<(AnnotationTaskKey Task, long? RolesChangedUs)> Queue = new(
        "changed_tasks",
        ["tenant", "project_id", "task_id"],
        TaskStateRows.ClaimName,
        PageRows: 1000,
        row => (TaskStepRows.ReadKey(row), row.IsDBNull(3) ? null : row.GetDateTime(3).ToUnixUs())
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
    /// Queues the tasks of each range. A partition's published offset can't pass the start of its range until they are
    /// rebuilt.
    /// </summary>
    public static async Task EnqueueAsync(
        NpgsqlConnection session,
        IEnumerable<(OffsetRange Range, ChangedTasks Tasks)> changes,
        CancellationToken cancellationToken
    )
    {
        var rows = changes
            .SelectMany(change => change.Tasks._tasks, (change, task) => (change.Range, Task: task))
            .ToList();
        if (rows.Count > 0)
            await session
                .Command(
                    Insert,
                    [
                        .. TaskStepRows.KeyArrays(rows.Select(row => row.Task.Key)),
                        TaskStepRows.TimestampArray(rows.Select(row => row.Task.Value)),
                        TaskStepRows.IntArray(rows.Select(row => row.Range.LogId)),
                        (rows.Select(row => row.Range.From).ToArray(), NpgsqlDbType.Array | NpgsqlDbType.Bigint),
                    ]
                )
                .RunAsync(cancellationToken);
    }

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
