namespace Pipeline.Oracle;

/// <summary>
/// The events of each object and task, across all users and times. Metrics that count once are decided from the whole
/// history, and then credited to the first matching event.
/// </summary>
sealed record Stories(IReadOnlyList<ObjectStory> Objects, IReadOnlyList<TaskStory> Tasks)
{
    /// <param name="erased">The anonymized submissions, verdicts and changes that remain of erased events.</param>
    public static Stories Of(IReadOnlyList<Occurrence> events, IReadOnlyList<Occurrence> erased)
    {
        var ofTasks = events.Where(e => e.Task is not null).ToLookup(e => (e.Project, e.Task));
        var reviews = events
            .Concat(erased)
            .Where(e => e.TaskId is not null)
            .GroupBy(e => (e.Project, e.Task))
            .ToDictionary(
                g => g.Key,
                g =>
                    Reviews.OfEachGeneration(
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
                    .Select(g => new ObjectStory([.. g])),
            ],
            [
                .. events
                    .Where(e => e.TaskId is not null)
                    .GroupBy(e => (e.Project, e.TaskId))
                    .Select(g => new TaskStory([.. g], reviews[g.Key], times)),
            ]
        );
    }

    /// <summary>
    /// Indexes the histories by a key of their events, such as the user or project. The result for a key includes
    /// everything that can be credited to it.
    /// </summary>
    public Func<string, Stories> By(Func<Occurrence, string> keyOf)
    {
        var objects = Objects
            .SelectMany(o => o.Events.Select(keyOf).Distinct().Select(p => (Owner: p, Story: o)))
            .ToLookup(o => o.Owner, o => o.Story);
        var tasks = Tasks
            .SelectMany(t => t.Events.Select(keyOf).Distinct().Select(p => (Owner: p, Story: t)))
            .ToLookup(t => t.Owner, t => t.Story);
        return name => new Stories([.. objects[name]], [.. tasks[name]]);
    }
}

sealed class ObjectStory(IReadOnlyList<Occurrence> events)
{
    public IReadOnlyList<Occurrence> Events => events;
    public Occurrence? FirstCompletion { get; } = First(events, e => e.IsCompletion);
    public Occurrence? FirstDelete { get; } = First(events, e => e.Is("annotation", "delete") && e.Succeeded);
    public Occurrence? FirstSave { get; } = First(events, e => e.Is("annotation", "save") && e.Succeeded);

    public bool HasChangeAfter(Occurrence first) => events.Any(e => e.IsChange && e.At > first.At);

    internal static Occurrence? First(IEnumerable<Occurrence> events, Func<Occurrence, bool> matches) =>
        events.Where(matches).Order(FirstOrder.Instance).FirstOrDefault();
}

sealed class TaskStory(IReadOnlyList<Occurrence> events, List<Reviews> generations, Lazy<TaskTimes> times)
{
    /// <summary>The tasks that have had this id.</summary>
    public IReadOnlyList<Reviews> Generations => generations;

    public IReadOnlyList<Occurrence> Events => events;

    public IReadOnlyList<Attempt> Attempts { get; } =
    [.. events.GroupBy(e => e.SubmissionId).Select(g => new Attempt([.. g]))];

    /// <summary>The active seconds of all users in the task, split into annotating and reviewing.</summary>
    public (long Annotating, long Reviewing) TimesOf(Reviews generation) => times.Value.Of(generation);
}

/// <summary>A task's events with the same submission id, or without one.</summary>
sealed class Attempt(IReadOnlyList<Occurrence> events)
{
    public Occurrence? FirstSubmit { get; } = ObjectStory.First(events, e => e.Is("task_status", "submit"));
    public Occurrence? FirstItem { get; } = ObjectStory.First(events, e => e.Is("task_status", "submit", "complete"));

    public bool PassedAtFirst =>
        events.Count(e => e.Is("task_status", "submit")) == 1
        && !events.Any(e => e.Is("task_status", "modify", "resubmit") && e.At > FirstSubmit!.At);
}
