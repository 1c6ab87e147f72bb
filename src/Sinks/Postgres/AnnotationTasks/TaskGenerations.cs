namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>
/// Splits the steps of a task id into generations, one for each task that has used the id. A delete or a reset ends a
/// generation, and the next step starts another. Most ids have only one generation.
/// </summary>
sealed class TaskGenerations
{
    /// <param name="changes">The time and person of each change to the task's objects.</param>
    public TaskGenerations(IEnumerable<TaskStep> steps, IReadOnlyList<(long AtUs, string Key)> changes)
    {
        var sorted = steps.ToList();
        sorted.Sort(TaskStep.Compare);
        var firstUs = sorted.Find(s => s.Action != TaskAction.Delete)?.AtUs;
        var successors = sorted.FindAll(s => s.Resets && s.AtUs > firstUs);
        var current = new List<TaskStep>();
        foreach (var step in sorted)
        {
            var isDelete = step.Action == TaskAction.Delete;
            // Tools don't report when they deleted a task, so a delete can be dated after the task that replaced it.
            // Skip such a delete, because the new task's reset has already ended the old generation.
            if (isDelete && successors.Exists(s => s.AtUs <= step.AtUs && s.ReceivedAtUs > step.ReceivedAtUs))
                continue;
            if ((isDelete || step.Resets) && current.Count > 0)
            {
                Histories.Add(new TaskHistory([.. current, step with { Action = TaskAction.Delete }], changes));
                current.Clear();
            }
            if (!isDelete)
                current.Add(step);
        }
        if (current.Count > 0)
            Histories.Add(new TaskHistory(current, changes));
        CanChangeEarlierTimes =
            Histories.Count > 1 || sorted.Exists(s => s.SubmissionId is not null || s.Action == TaskAction.Delete);
    }

    /// <summary>One history per generation, oldest first. Empty if all steps are deletes.</summary>
    public List<TaskHistory> Histories { get; } = [];

    /// <summary>
    /// Whether a new step can reclassify much earlier work, by moving it to another generation or between annotating
    /// and reviewing.
    /// </summary>
    public bool CanChangeEarlierTimes { get; }

    /// <summary>Returns the first generation that isn't deleted at this time, or else the last one.</summary>
    public (int Generation, TaskHistory? History) GetGenerationAt(long us)
    {
        var generation = 0;
        while (generation < Histories.Count - 1 && Histories[generation].Transitions[^1].AtUs <= us)
            generation++;
        return (generation, Histories.ElementAtOrDefault(generation));
    }
}
