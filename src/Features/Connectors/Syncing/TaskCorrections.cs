using Pipeline.Features.Connectors.Tools;

namespace Pipeline.Features.Connectors.Syncing;

/// <summary>
/// Compares one project's tasks with the tool's, and publishes an event for each difference. Pipeline's tasks are read
/// before the listing starts, and one that has changed since is left alone. That needs no agreement between clocks.
/// </summary>
sealed class TaskCorrections(Sync sync, IToolClient client, StoredTasks stored, TimeProvider clock)
{
    const int DeletesPerQuery = 1000;

    /// <returns>False if the listing was incomplete, in which case nothing was deleted.</returns>
    public async Task<bool> CompareAsync(ToolProject project, CancellationToken cancellationToken)
    {
        var (ours, startedAt, listed) = (await ReadAsync(project, cancellationToken), clock.GetUtcNow(), 0L);
        await foreach (var page in client.ListTasksAsync(project, cancellationToken))
        {
            List<(ToolTask Task, StoredTask? Ours)> different = [];
            foreach (var task in page)
                if (!ours.Remove(task.Number, out var known))
                    different.Add((task, null));
                else if (known.IsToDo != (task.State == ToolTaskState.ToDo))
                    different.Add((task, known));
            if (different.Count > 0)
                await CorrectAsync(project, different, cancellationToken);
            listed += page.Count;
            await sync.SaveAsync(
                new("comparing", listed, Math.Max(listed, project.Tasks ?? 0), "tasks"),
                cancellationToken
            );
        }
        if (listed < project.Tasks)
            return false;
        if (!sync.State.OwnWorkOnly)
            await DeleteAsync(project, ours, startedAt, cancellationToken);
        return true;
    }

    public async Task DeleteAllAsync(ToolProject project, CancellationToken cancellationToken) =>
        await DeleteAsync(project, await ReadAsync(project, cancellationToken), clock.GetUtcNow(), cancellationToken);

    /// <summary>A correction is dated just after what is known, so that any later change in the tool follows it.</summary>
    async Task CorrectAsync(
        ToolProject project,
        List<(ToolTask Task, StoredTask? Ours)> different,
        CancellationToken cancellationToken
    )
    {
        var latest = await ReadLatestAsync(project, different.Select(d => d.Task.Number), cancellationToken);
        await client.RefetchAsync(project, [.. different.Select(d => d.Task)], sync.Session, cancellationToken);
        foreach (var ((task, ours), (current, lastAt)) in different.Zip(latest))
        {
            if (current != ours)
                continue;
            var at = Later(task.CreatedAt, lastAt).AddMicroseconds(1);
            if (ours is null)
                await AddAsync(project, task.Number, "create", at, lastAt, cancellationToken);
            var type = task.State switch
            {
                ToolTaskState.Started => "start",
                ToolTaskState.Done => "prefill",
                _ => ours is null ? null : "reopen",
            };
            if (type is not null)
                await AddAsync(
                    project,
                    task.Number,
                    type,
                    Later(task.UpdatedAt, at.UtcDateTime).AddMicroseconds(1),
                    lastAt,
                    cancellationToken
                );
        }
    }

    async Task DeleteAsync(
        ToolProject project,
        Dictionary<long, StoredTask> tasks,
        DateTimeOffset noticedAt,
        CancellationToken cancellationToken
    )
    {
        foreach (var chunk in tasks.Chunk(DeletesPerQuery))
        {
            var latest = await ReadLatestAsync(project, chunk.Select(t => t.Key), cancellationToken);
            foreach (var ((number, ours), (current, lastAt)) in chunk.Zip(latest))
                if (current == ours)
                    await AddAsync(
                        project,
                        number,
                        "delete",
                        Later(noticedAt, lastAt).AddMicroseconds(1),
                        lastAt,
                        cancellationToken
                    );
        }
    }

    /// <param name="lastAt">With it in the key, a correction is stored once even if a crash repeats it.</param>
    ValueTask AddAsync(
        ToolProject project,
        long number,
        string type,
        DateTimeOffset at,
        DateTime? lastAt,
        CancellationToken cancellationToken
    )
    {
        var (session, taskId) = (sync.Session, TaskId(number));
        var data = new JsonObject { ["type"] = type, ["taskId"] = taskId };
        var key = $"correction:{type}:{project.Id}:{taskId}:{lastAt?.Ticks}";
        return session.AddAsync(
            new(key, EventType.TaskStatus, at, session.SystemUser, ProjectId(project), data) { TaskId = taskId },
            cancellationToken
        );
    }

    static DateTimeOffset Later(DateTimeOffset a, DateTime? utc) =>
        utc > a.UtcDateTime ? new DateTimeOffset(utc.Value.Ticks, TimeSpan.Zero) : a;

    string ProjectId(ToolProject project) => $"{sync.Source}:{project.Id}";

    string TaskId(long number) => $"{client.TaskIdPrefix}{number}";

    Task<Dictionary<long, StoredTask>> ReadAsync(ToolProject project, CancellationToken cancellationToken) =>
        stored.ReadAsync(sync.Tenant, ProjectId(project), client.TaskIdPrefix, cancellationToken);

    Task<List<(StoredTask?, DateTime?)>> ReadLatestAsync(
        ToolProject project,
        IEnumerable<long> numbers,
        CancellationToken cancellationToken
    ) => stored.ReadLatestAsync(sync.Tenant, ProjectId(project), [.. numbers.Select(TaskId)], cancellationToken);
}
