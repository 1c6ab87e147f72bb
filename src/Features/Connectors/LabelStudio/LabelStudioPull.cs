using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports.LabelStudio;
using Pipeline.Features.People.Names;

namespace Pipeline.Features.Connectors.LabelStudio;

/// <summary>Pulls the tasks that have changed since the cursor, and the names of people.</summary>
sealed class LabelStudioPull(IPull pull, LabelStudioApi api, ToolHttp http, TimeProvider clock)
{
    /// <summary>
    /// Tasks can only be listed by project. A poll reads the projects whose counts have changed, and this many others
    /// in turn, because an edit changes no count.
    /// </summary>
    const int QuietProjectsPerPoll = 3;

    /// <summary>Limits the delay of an edit if there are many projects, or polls are rare.</summary>
    static readonly TimeSpan QuietTimeMax = TimeSpan.FromMinutes(15);

    /// <summary>A transaction can commit after one with a later <c>updated_at</c>, so recent changes are read again.</summary>
    static readonly TimeSpan Overlap = TimeSpan.FromMinutes(5);

    static readonly TimeSpan UsersInterval = TimeSpan.FromMinutes(5);

    readonly LabelStudioCursor _cursor = pull.ReadCursor<LabelStudioCursor>() ?? new();
    bool _hasUsers;

    string Fields => LabelStudioTask.FieldsFor(pull.Session);

    /// <param name="counts">By project, a text that changes with any of its counts.</param>
    public async Task RunAsync(IReadOnlyDictionary<string, string> counts, CancellationToken cancellationToken)
    {
        foreach (var gone in _cursor.Projects.Keys.Except(pull.Projects.Select(p => p.Id)).ToList())
            _cursor.Projects.Remove(gone);
        foreach (var project in pull.Projects)
            _cursor.Projects.TryAdd(project.Id, new());
        if (pull.IsRequested || clock.GetUtcNow() - _cursor.UsersReadAt > UsersInterval)
            await ReadUsersAsync(cancellationToken);

        var isDue = _cursor
            .Projects.OrderBy(p => p.Value.PolledAt)
            .ToLookup(p =>
                pull.IsRequested
                || p.Value.Pass is not null
                || !counts.TryGetValue(p.Key, out var now)
                || now != p.Value.Counts
                || clock.GetUtcNow() - p.Value.PolledAt >= QuietTimeMax
            );
        ToolException? failure = null;
        foreach (var (project, position) in isDue[true].Concat(isDue[false].Take(QuietProjectsPerPoll)))
            try
            {
                await PullProjectAsync(project, position, cancellationToken);
                (position.PolledAt, position.Counts) = (clock.GetUtcNow(), counts.GetValueOrDefault(project));
                await CommitAsync(cancellationToken);
            }
            catch (ToolException e) when (e.Code == ToolException.NoSuchProject)
            {
                // The next sync doesn't list it, and deletes its tasks.
            }
            catch (Exception thrown)
                when (ToolException.From(thrown, LabelStudioClient.Kind) is { } e && IsOfOneProject(e))
            {
                // One broken project must not stop the others.
                failure ??= new ToolException(e.Code, $"Project {project}: {e.Message}", e.RetryAfter);
                if (e.RetryAfter is not null)
                    break;
            }
        if (failure is not null)
            throw failure;
    }

    static bool IsOfOneProject(ToolException e) =>
        e.Code
            is ToolException.Failed
                or ToolException.Forbidden
                or ToolException.TooLarge
                or ToolException.TimedOut
                or ToolException.UnexpectedResponse;

    /// <summary>A pass of several pages is followed by another, for the edits that were made meanwhile.</summary>
    async Task PullProjectAsync(string project, ProjectCursor position, CancellationToken cancellationToken)
    {
        await FinishPassAsync(project, position, cancellationToken);
        for (var passes = 0; passes < 2; passes++)
        {
            var startedAt = clock.GetUtcNow();
            var first = await api.ReadTasksAsync(
                project,
                Fields,
                position.PageSize,
                position.Since,
                0,
                cancellationToken
            );
            var newest = first.Tasks.Select(TaskPage.UpdatedAtOf).Append(position.Newest).Max();
            if (newest > position.Newest)
                await ReadUsersAsync(cancellationToken);
            if (first.IsLast)
            {
                await AddAsync(project, first, cancellationToken);
                var isSettled = newest == position.Newest && startedAt - position.NewestSeenAt > Overlap;
                SetNewest(position, newest);
                position.Since = Later(position.Since, isSettled ? position.Newest : position.Newest - Overlap);
                return;
            }
            await BeginPassAsync(project, position, first, newest, cancellationToken);
            await FinishPassAsync(project, position, cancellationToken);
        }
    }

    /// <summary>
    /// Fixes the end of the pass before any of its pages is read. The latest time on the pages won't do: a task on an
    /// earlier page may have been edited just before it.
    /// </summary>
    async Task BeginPassAsync(
        string project,
        ProjectCursor position,
        TaskPage first,
        DateTimeOffset newest,
        CancellationToken cancellationToken
    )
    {
        await ReadUsersAsync(cancellationToken);
        SetNewest(
            position,
            Later(newest, await api.ReadChangeTimeAsync(project, position.Since, first.Total, cancellationToken))
        );
        // The overlap is at most half a page, or every poll after a large import would read all of it again.
        var overlapStart = await api.ReadChangeTimeAsync(
            project,
            position.Since,
            first.Total - first.Tasks.Count / 2,
            cancellationToken
        );
        var nextSince = Later(position.Newest - Overlap, overlapStart <= position.Newest ? overlapStart : null);
        position.Pass = new PagedPass(Later(position.Since, nextSince), 0, 0);
    }

    async Task FinishPassAsync(string project, ProjectCursor position, CancellationToken cancellationToken)
    {
        while (position.Pass is { } pass)
        {
            await ReadUsersAsync(cancellationToken);
            var page = await api.ReadTasksAsync(
                project,
                Fields,
                position.PageSize,
                position.Since,
                pass.AfterId,
                cancellationToken
            );
            await AddAsync(project, page, cancellationToken);
            if (page.IsLast)
                (position.Since, position.Pass) = (pass.NextSince, null);
            else
            {
                position.Pass = pass with
                {
                    AfterId = TaskPage.IdOf(page.Tasks[^1]),
                    Done = pass.Done + page.Tasks.Count,
                };
                await CommitAsync(cancellationToken);
            }
        }
    }

    /// <summary>A task that is dated in the future must not move the cursor past changes that are yet to come.</summary>
    void SetNewest(ProjectCursor position, DateTimeOffset newest)
    {
        if (newest > http.ToolTime + Overlap)
            newest = http.ToolTime!.Value;
        if (newest != position.Newest)
            (position.Newest, position.NewestSeenAt) = (newest, clock.GetUtcNow());
    }

    static DateTimeOffset Later(DateTimeOffset a, DateTimeOffset? b) => b > a ? b.Value : a;

    async Task AddAsync(string project, TaskPage page, CancellationToken cancellationToken)
    {
        foreach (var task in page.Tasks)
        foreach (var e in LabelStudioTask.ReadListed(task, project, pull.Session))
            await pull.Session.AddAsync(e, cancellationToken);
    }

    Task CommitAsync(CancellationToken cancellationToken)
    {
        var done = pull.Projects.Sum(p =>
            _cursor.Projects[p.Id] is { PolledAt: null } position ? position.Pass?.Done ?? 0 : p.Tasks ?? 0
        );
        var total = Math.Max(done, pull.Projects.Sum(p => p.Tasks ?? 0));
        return pull.CommitAsync(_cursor, new PullProgress(done, total, "tasks"), cancellationToken);
    }

    /// <summary>At most once in a sync. Work is still counted without names.</summary>
    async Task ReadUsersAsync(CancellationToken cancellationToken)
    {
        if (_hasUsers)
            return;
        _hasUsers = true;
        try
        {
            var users = (await http.GetAsync("api/users/", cancellationToken)).RequireJson();
            foreach (var user in users.EnumerateArray())
                // A removed member is listed as "Deleted User". They keep the name that they had.
                if (LabelStudioClient.Text(user, "email") != "Deleted")
                    pull.Session.SetName(
                        NamedKind.User,
                        pull.Session.QualifyId($"{user.GetProperty("id").GetInt64()}"),
                        LabelStudioClient.NameOf(user)
                    );
            _cursor.UsersReadAt = clock.GetUtcNow();
        }
        catch (Exception e)
            when (ToolException.From(e, LabelStudioClient.Kind) is { } error && LabelStudioClient.IsOfOneRoute(error))
        {
            pull.Session.Warn("names_unavailable", $"People have no names. {error.Message}");
        }
    }
}
