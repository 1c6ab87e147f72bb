namespace Pipeline.Reporting.Attention;

/// <summary>Finds tasks that wait too long for a review or for their annotator.</summary>
static class TaskChecks
{
    public const int PaceDays = 14,
        WaitDays = 3,
        StuckDays = 7;

    /// <summary>A project without a task change for this long is abandoned, and its leftovers are no news.</summary>
    const int AbandonedDays = 60;

    const string BacklogDefinition =
        "At least 15 tasks have waited more than 3 days for a review, and the queue would take over 10 days at the "
        + "pace of the last 14 days. Or at least 6 tasks, and half a day's reviews, have waited more than a week.";

    const string StuckDefinition =
        "Tasks that are in work or returned, and that no event has named for 7 days. It takes 3 tasks in work, or 5 "
        + "tasks in all and half a day's reviews.";

    public static IEnumerable<AttentionItem> ReviewBacklogs(TeamHistory history) =>
        from pair in Idle(history, isSubmitted: true)
        let project = pair.Project
        let idle = pair.Idle
        // In a project without reviews, a submitted task is done.
        where project.FirstReviewAt is not null
        let pace = ReviewsPerDay(history, project)
        where (idle.Count >= 15 && project.Waiting > 10 * pace) || idle.OverAWeek >= Math.Max(6, pace / 2)
        orderby idle.Count descending, project.ProjectId
        select new AttentionItem(
            "review_backlog",
            $"{project.Waiting:N0} tasks are waiting for review{history.InProject(project.ProjectId)}, "
                + $"{idle.Count:N0} of them for more than {WaitDays} days.",
            BacklogDefinition,
            new()
            {
                ["waiting"] = project.Waiting,
                ["waiting_over_3_days"] = idle.Count,
                ["longest_wait_s"] = Math.Floor((history.Now - idle.OldestAt).TotalSeconds),
                ["reviewed_in_14_days"] = project.Reviewed,
            }
        )
        {
            ProjectId = project.ProjectId,
            Since = idle.OldestAt,
            TaskIds = idle.OldestIds,
        };

    public static IEnumerable<AttentionItem> StuckTasks(TeamHistory history) =>
        from pair in Idle(history, isSubmitted: false)
        let idle = pair.Idle
        let inWork = idle.Count - idle.Returned
        // One person's vacation leaves an open task and a few returned ones behind.
        where inWork >= 3 || idle.Count >= Math.Max(5, ReviewsPerDay(history, pair.Project) / 2)
        orderby idle.Count descending, idle.ProjectId
        select new AttentionItem(
            "stuck_tasks",
            $"Nobody has touched {idle.Count:N0} started tasks{history.InProject(idle.ProjectId)} "
                + $"for more than {StuckDays} days.",
            StuckDefinition,
            new()
            {
                ["in_work"] = inWork,
                ["returned"] = idle.Returned,
                ["longest_wait_s"] = Math.Floor((history.Now - idle.OldestAt).TotalSeconds),
            }
        )
        {
            ProjectId = idle.ProjectId,
            Since = idle.OldestAt,
            TaskIds = idle.OldestIds,
        };

    static IEnumerable<(ProjectTaskCounts Project, IdleTasks Idle)> Idle(TeamHistory history, bool isSubmitted) =>
        from project in history.Projects
        join idle in history.IdleTasks on project.ProjectId equals idle.ProjectId
        where idle.IsSubmitted == isSubmitted && project.LastChangeAt > history.Now.AddDays(-AbandonedDays)
        select (project, idle);

    static double ReviewsPerDay(TeamHistory history, ProjectTaskCounts project) =>
        project.Reviewed / Math.Clamp((history.Now - (project.FirstReviewAt ?? history.Now)).TotalDays, 1, PaceDays);
}
