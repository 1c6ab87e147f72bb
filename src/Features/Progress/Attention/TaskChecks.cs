namespace Pipeline.Features.Progress.Attention;

/// <summary>Finds tasks that wait too long for a review or for their annotator.</summary>
static class TaskChecks
{
    public const int PaceDays = 14,
        WaitDays = 3,
        StuckDays = 7,
        VeryOldDays = 28;

    /// <summary>A project is abandoned if it has no recent work, and no task has changed for this long.</summary>
    const int AbandonedDays = 60;

    const string WaitDefinition =
        " One task is enough once it has waited four weeks. Days off in the calendar don't count. "
        + "For imported rows with only a date, a wait can be off by up to a day.";

    const string BacklogDefinition =
        "At least 10 tasks have waited more than 3 days for a review, and that is unusual for the project or the queue "
        + "would take over 10 days. Or tasks have waited more than a week, and they are more than a few overlooked "
        + "ones or all that is left to do."
        + WaitDefinition;

    const string StuckDefinition =
        "Tasks that are in work or returned, and that no event has named for 7 days. One is enough if its annotator "
        + "has worked on other things since. Otherwise it takes 3 tasks in work, or 5 in all and half a day's reviews."
        + WaitDefinition;

    public static IEnumerable<AttentionItem> ReviewBacklogs(TeamHistory history) =>
        from pair in Idle(history, isSubmitted: true)
        let project = pair.Project
        let idle = pair.Idle
        where project.NeedsReview && IsBacklog(history, project, idle)
        orderby idle.Count descending, project.ProjectId
        select new AttentionItem(
            "review_backlog",
            $"{idle.Count:N0} {(idle.Count == 1 ? "task has" : "tasks have")} waited more than {WaitDays} days "
                + $"for review{history.InProject(project.ProjectId)}.",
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

    public static IEnumerable<AttentionItem> StuckTasks(TeamHistory history)
    {
        var present = history
            .Work.Where(row => row.Day > history.Today - StuckDays && !SourceIds.IsNobody(row.UserId))
            .GroupBy(row => row.UserId, row => row.Day)
            .Where(days => days.Distinct().Count() >= 3)
            .Select(days => days.Key)
            .ToHashSet();
        return from pair in Idle(history, isSubmitted: false)
            let idle = pair.Idle
            let inWork = idle.Count - idle.Returned
            // One person's vacation leaves an open task and a few returned ones behind.
            where
                idle.HasVeryOld
                || inWork >= 3
                || idle.Count >= Math.Max(5, ReviewsPerDay(history, pair.Project) / 2)
                || idle.Annotators.Any(present.Contains)
            orderby idle.Count descending, idle.ProjectId
            select new AttentionItem(
                "stuck_tasks",
                $"Nobody has touched {idle.Count:N0} started {(idle.Count == 1 ? "task" : "tasks")}"
                    + $"{history.InProject(idle.ProjectId)} for more than {StuckDays} days.",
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
    }

    static bool IsBacklog(TeamHistory history, ProjectTaskCounts project, IdleTasks idle)
    {
        var pace = ReviewsPerDay(history, project);
        var isLong = idle.Count >= 15 && project.Waiting > 10 * pace;
        // It takes a week to see how long tasks wait over a weekend.
        var isUnusual =
            project.FirstReviewAt < history.Now.AddDays(-8)
            && idle.Count >= Math.Max(10, pace / 2)
            && idle.Count > 2 * project.ReviewedLate;
        // Every large project has a few overlooked tasks. They matter once they are very old or nothing else is left.
        var isOld = idle.OverAWeek >= Math.Min(Math.Max(6, pace / 2), Math.Max(3, project.HandedIn / 50.0));
        return isLong
            || isUnusual
            || isOld
            || idle.HasVeryOld
            || (history.IsFinished(project.ProjectId) && idle.OverAWeek > 0);
    }

    static IEnumerable<(ProjectTaskCounts Project, IdleTasks Idle)> Idle(TeamHistory history, bool isSubmitted) =>
        from project in history.Projects
        join idle in history.IdleTasks on project.ProjectId equals idle.ProjectId
        where idle.IsSubmitted == isSubmitted
        where
            project.LastChangeAt > history.Now.AddDays(-AbandonedDays)
            || history.Work.Exists(row => row.ProjectId == project.ProjectId)
        select (project, idle);

    static double ReviewsPerDay(TeamHistory history, ProjectTaskCounts project) =>
        project.Reviewed / Math.Clamp((history.Now - (project.FirstReviewAt ?? history.Now)).TotalDays, 1, PaceDays);
}
