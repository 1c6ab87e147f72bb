namespace Pipeline.Features.Progress.Attention;

static class ArchivedWork
{
    /// <summary>Tasks that an archived person left behind stay, and so does a project that the query names.</summary>
    public static TeamHistory WithoutArchived(this TeamHistory history, MetricsQuery query)
    {
        bool IsCurrent(string projectId, string userId = "") =>
            (query.ProjectId is not null || !query.Archive.ProjectIds.Contains(projectId))
            && !query.Archive.UserIds.Contains(userId);
        return history with
        {
            Work = history.Work.FindAll(row => IsCurrent(row.ProjectId, row.UserId)),
            Verdicts = history.Verdicts.FindAll(row => IsCurrent(row.ProjectId, row.UserId)),
            IdleTasks = history.IdleTasks.FindAll(row => IsCurrent(row.ProjectId)),
        };
    }
}
