namespace Pipeline.Oracle;

/// <summary>
/// The events of each object and task, across all users and times. Metrics that count once are decided from the whole
/// history, and then credited to the first matching event.
/// </summary>
sealed record EntityHistories(IReadOnlyList<ObjectHistory> Objects, IReadOnlyList<TaskEventHistory> Tasks)
{
    /// <param name="erased">The anonymized submissions, verdicts and changes that remain of erased events.</param>
    public static EntityHistories Of(IReadOnlyList<OracleEvent> events, IReadOnlyList<OracleEvent> erased)
    {
        var ofTasks = events.Where(e => e.Task is not null).ToLookup(e => (e.Project, e.Task));
        var reviews = events
            .Concat(erased)
            .Where(e => e.TaskId is not null)
            .GroupBy(e => (e.Project, e.Task))
            .ToDictionary(
                g => g.Key,
                g =>
                    ReviewHistory.OfEachGeneration(
                        [.. g],
                        [.. ofTasks[g.Key], .. erased.Where(e => (e.Project, e.Task) == g.Key)]
                    )
            );
        var times = new Lazy<TaskTimes>(() => new TaskTimes(events, reviews));
        return new(
            [
                .. events
                    .Where(e => e.ObjectId is not null)
                    .GroupBy(e => (e.Project, e.ObjectId))
                    .Select(g => new ObjectHistory([.. g])),
            ],
            [
                .. events
                    .Where(e => e.TaskId is not null)
                    .GroupBy(e => (e.Project, e.TaskId))
                    .Select(g => new TaskEventHistory([.. g], reviews[g.Key], times)),
            ]
        );
    }

    /// <summary>
    /// Indexes the histories by a key of their events, such as the user or project. The result for a key includes
    /// everything that can be credited to it.
    /// </summary>
    public Func<string, EntityHistories> By(Func<OracleEvent, string> keyOf)
    {
        var objects = Objects
            .SelectMany(o => o.Events.Select(keyOf).Distinct().Select(p => (Owner: p, Story: o)))
            .ToLookup(o => o.Owner, o => o.Story);
        var tasks = Tasks
            .SelectMany(t => t.Events.Select(keyOf).Distinct().Select(p => (Owner: p, Story: t)))
            .ToLookup(t => t.Owner, t => t.Story);
        return name => new EntityHistories([.. objects[name]], [.. tasks[name]]);
    }
}

sealed class ObjectHistory(IReadOnlyList<OracleEvent> events)
{
    public IReadOnlyList<OracleEvent> Events => events;
    public OracleEvent? FirstCompletion { get; } = First(events, e => e.IsCompletion);
    public OracleEvent? FirstDelete { get; } = First(events, e => e.Is("annotation", "delete") && e.Succeeded);
    public OracleEvent? FirstSave { get; } = First(events, e => e.Is("annotation", "save") && e.Succeeded);

    public bool HasChangeAfter(OracleEvent first) => events.Any(e => e.IsChange && e.At > first.At);

    internal static OracleEvent? First(IEnumerable<OracleEvent> events, Func<OracleEvent, bool> matches) =>
        events.Where(matches).Order(EventOrder.Instance).FirstOrDefault();
}

sealed class TaskEventHistory(IReadOnlyList<OracleEvent> events, List<ReviewHistory> generations, Lazy<TaskTimes> times)
{
    /// <summary>The tasks that have had this id.</summary>
    public IReadOnlyList<ReviewHistory> Generations => generations;

    public IReadOnlyList<OracleEvent> Events => events;

    public IReadOnlyList<Attempt> Attempts { get; } =
    [.. events.GroupBy(e => e.SubmissionId).Select(g => new Attempt([.. g]))];

    /// <summary>The active seconds of all users in the task, split into annotating and reviewing.</summary>
    public (long Annotating, long Reviewing) TimesOf(ReviewHistory generation) => times.Value.Of(generation);
}

/// <summary>A task's events with the same submission id, or without one.</summary>
sealed class Attempt(IReadOnlyList<OracleEvent> events)
{
    public OracleEvent? FirstSubmit { get; } = ObjectHistory.First(events, e => e.Is("task_status", "submit"));
    public OracleEvent? FirstItem { get; } =
        ObjectHistory.First(events, e => e.Is("task_status", "submit", "complete"));

    public bool IsFirstPass =>
        events.Count(e => e.Is("task_status", "submit")) == 1
        && !events.Any(e => e.Is("task_status", "modify", "resubmit") && e.At > FirstSubmit!.At);
}
