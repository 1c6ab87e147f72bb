namespace Pipeline.Features.Imports.Cvat;

/// <summary>The ids that CVAT's projects, tasks and jobs have in Pipeline.</summary>
static class CvatIds
{
    public const string JobPrefix = "job-",
        TaskPrefix = "task-";

    /// <summary>
    /// A CVAT job is an annotation task here, because it is what one person is assigned, submits and gets back. A CVAT
    /// task is a set of jobs.
    /// </summary>
    public static string Job(long id) => $"{JobPrefix}{id}";

    /// <summary>A CVAT task without a project counts as its own project.</summary>
    /// <returns>Null if there is neither a project nor a task. Such events aren't about annotation.</returns>
    public static string? Project(ImportSession session, long? projectId, long? taskId) =>
        projectId is { } project ? session.QualifyId($"{project}")
        : taskId is { } task ? session.QualifyId($"{TaskPrefix}{task}")
        : null;
}
