namespace Pipeline.Features.Progress.AnnotationTasks;

/// <summary>Removes other people from a task, for a caller who may read only one user's data.</summary>
static class TaskVisibility
{
    /// <param name="userIds">Every id that the user is stored under.</param>
    /// <returns>Null if the user has no part in the task.</returns>
    public static TaskDetailRows? Of(TaskDetailRows rows, string[] userIds)
    {
        var people = rows.People.Where(p => userIds.Contains(p.UserId)).ToList();
        var own = new TaskDetailRows(
            Of(rows.Current, userIds) with
            {
                AnnotatedS = people.Sum(p => p.AnnotatedS),
                ReviewedS = people.Sum(p => p.ReviewedS),
            },
            [.. rows.Moves.Select(m => m with { UserId = Own(m.UserId, userIds) })],
            [
                .. rows
                    .Submissions.Select(s =>
                        s with
                        {
                            UserId = Own(s.UserId, userIds),
                            JudgedBy = Own(s.JudgedBy, userIds),
                        }
                    )
                    .Where(s => (s.UserId ?? s.JudgedBy) is not null),
            ],
            people
        );
        return own.UserIds().Any(id => id is not null) ? own : null;
    }

    public static TaskStateRow Of(TaskStateRow task, string[] userIds) =>
        task with
        {
            UserId = Own(task.UserId, userIds),
            Assignee = Own(task.Assignee, userIds),
            SubmittedBy = Own(task.SubmittedBy, userIds),
        };

    static string? Own(string? id, string[] userIds) => id is not null && userIds.Contains(id) ? id : null;
}
