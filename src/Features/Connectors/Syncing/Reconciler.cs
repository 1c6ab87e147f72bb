using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports.Publishing;

namespace Pipeline.Features.Connectors.Syncing;

/// <summary>
/// Makes Pipeline's tasks match the tool's after a pull, which can't see deleted tasks. It compares the counts of each
/// project, and lists the tasks only where they differ.
/// </summary>
sealed class Reconciler(Sync sync, IToolClient client, StoredTasks stored, StorageWait storage, TimeProvider clock)
{
    /// <summary>For projects without counts, and for differences that the last comparison couldn't correct.</summary>
    static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(15);

    readonly TaskCorrections _corrections = new(sync, client, stored, clock);
    Dictionary<string, TaskCounts> _ours = [];

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await sync.FlushAsync(cancellationToken);
        await CountAsync(cancellationToken);
        if (sync.Published == 0 && !sync.IsRequested && !sync.Projects.Any(IsDue) && !Unlisted.Any(IsDue))
            return;
        if (!await WaitAndCountAsync(cancellationToken))
            return;
        var published = sync.Published;
        await CompareAsync(cancellationToken);
        await sync.FlushAsync(cancellationToken);
        if (sync.Published > published)
            await WaitAndCountAsync(cancellationToken);
    }

    async Task CompareAsync(CancellationToken cancellationToken)
    {
        var before = sync.Projects.ToDictionary(p => p.Id);
        if (sync.Projects.Any(IsDue))
            foreach (var project in await client.ListProjectsAsync(cancellationToken))
                if (before.TryGetValue(project.Id, out var earlier) && IsDue(project) && !IsJustBusy(earlier, project))
                {
                    if (await _corrections.CompareAsync(project, cancellationToken))
                        Record(project);
                    else
                        sync.Session.Warn(
                            "incomplete_listing",
                            $"The tool listed fewer tasks of project {project.Id} than it counts, so no task was deleted."
                        );
                }
        foreach (var project in Unlisted.Where(IsDue).ToList())
        {
            if (!sync.State.OwnWorkOnly && await client.IsDeletedAsync(project.Id, cancellationToken))
                await _corrections.DeleteAllAsync(project, cancellationToken);
            Record(project);
        }
    }

    /// <summary>The projects that only Pipeline has.</summary>
    IEnumerable<ToolProject> Unlisted =>
        _ours.Keys.Except(sync.Projects.Select(p => p.Id)).Select(id => new ToolProject(id, null, null, null));

    bool IsDue(ToolProject project)
    {
        var ours = _ours.GetValueOrDefault(project.Id);
        if (project.Tasks == ours.Tasks && project.ToDo == ours.ToDo)
            return false;
        return sync.IsRequested
            || !sync.State.Comparisons.TryGetValue(project.Id, out var last)
            || (last.ToolTasks, last.ToolToDo) != (project.Tasks, project.ToDo)
            || clock.GetUtcNow() - last.At > RepeatInterval;
    }

    /// <summary>While people work, the counts differ by what happened during the pull. The next poll brings that.</summary>
    bool IsJustBusy(ToolProject before, ToolProject after)
    {
        var ours = _ours.GetValueOrDefault(after.Id);
        return !sync.IsRequested
            && IsBetween(ours.Tasks, before.Tasks, after.Tasks)
            && IsBetween(ours.ToDo, before.ToDo, after.ToDo);

        static bool IsBetween(long value, long? a, long? b) => (a <= value && value <= b) || (b <= value && value <= a);
    }

    void Record(ToolProject project) =>
        sync.State.Comparisons[project.Id] = new(
            project.Tasks,
            project.ToDo,
            _ours.GetValueOrDefault(project.Id),
            clock.GetUtcNow()
        );

    async Task<bool> WaitAndCountAsync(CancellationToken cancellationToken)
    {
        Task ReportAsync(long done, long total) =>
            sync.SaveAsync(new SyncProgress("storing", done, total, "events"), cancellationToken);
        if (await storage.WaitAsync(ReportAsync, cancellationToken))
        {
            await CountAsync(cancellationToken);
            return true;
        }
        sync.Session.Warn(
            "not_stored_yet",
            "The events are safe in Kafka, but the processors haven't stored them, so the tasks weren't compared with "
                + "the tool's. Run pipeline doctor."
        );
        return false;
    }

    async Task CountAsync(CancellationToken cancellationToken)
    {
        _ours = await stored.CountAsync(sync.Tenant, sync.Source, client.TaskIdPrefix, cancellationToken);
        // The same difference can come back after it was corrected.
        sync.State.Comparisons = sync
            .State.Comparisons.Where(c => c.Value.Ours == _ours.GetValueOrDefault(c.Key))
            .ToDictionary();
        var listed = sync.Projects.Select(p => _ours.GetValueOrDefault(p.Id)).ToList();
        sync.State.Counts = sync.State.Counts with { Tasks = listed.Sum(c => c.Tasks), ToDo = listed.Sum(c => c.ToDo) };
    }
}
