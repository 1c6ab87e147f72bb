using Pipeline.Features.Imports.Accounting;

namespace Pipeline.Features.Imports.LabelStudio;

/// <summary>
/// Creates the events of one task. Label Studio's task ids are unique across projects, but with SQLite an import reuses
/// the ids of deleted tasks and annotations.
/// </summary>
/// <param name="project">Label Studio's id of the project, without the source's prefix.</param>
/// <param name="taskId">Null if only the project is known.</param>
sealed class LabelStudioEventFactory(ImportSession session, string project, string? taskId)
{
    public string SystemUser => session.SystemUser;

    /// <summary>The time distinguishes changes of one object, and objects that have the same id.</summary>
    public static string SourceKey(string kind, string id, DateTimeOffset at) => $"{kind}:{id}:{Format(at)}";

    public static string Format(DateTimeOffset at) => TimeForms.Write(at.ToUnixUs());

    /// <summary>Describes an annotation for the reconciliation, even if it is invalid.</summary>
    public FileRow Row(string location, string? user, DateTimeOffset created, double? totalMs, bool isSkipped) =>
        new(location)
        {
            UserId = user,
            ProjectId = project is null ? null : session.QualifyId(project),
            At = created == default ? null : created,
            Milliseconds = totalMs,
            Objects = isSkipped ? 0 : 1,
        };

    /// <summary>The task was created. It replaces any earlier task with the same id.</summary>
    public ImportedEvent Create(DateTimeOffset createdAt)
    {
        var created = SystemStatus("task", createdAt, "create");
        created.Data["reset"] = true;
        return created;
    }

    /// <summary>The task is still to do.</summary>
    public ImportedEvent Reopen(DateTimeOffset at) => SystemStatus("reopen", at, "reopen");

    /// <summary>The task is labeled, but not by a known submission.</summary>
    public ImportedEvent Prefill(DateTimeOffset at) => SystemStatus("prefill", at, "prefill");

    /// <summary>The task no longer exists.</summary>
    /// <param name="at">Pipeline's time, because Label Studio doesn't report one.</param>
    /// <param name="occasion">Distinguishes the deletions of a reused id. By default, the time does.</param>
    public ImportedEvent Delete(DateTimeOffset at, string? occasion = null) =>
        Status($"task-deletion:{project}:{taskId}:{occasion ?? Format(at)}", at, SystemUser, "delete");

    /// <param name="id">The annotation's id.</param>
    /// <param name="kind">The type of its regions.</param>
    public ImportedEvent Annotation(
        string sourceKey,
        DateTimeOffset at,
        string user,
        string type,
        string id,
        string kind
    ) =>
        new(
            sourceKey,
            EventType.Annotation,
            at,
            user,
            session.QualifyId(project),
            new JsonObject
            {
                ["type"] = type,
                ["annotationType"] = kind,
                ["duration"] = 0,
                ["success"] = true,
                ["objectId"] = $"annotation:{id}",
            }
        )
        {
            TaskId = taskId,
        };

    public ImportedEvent Status(string sourceKey, DateTimeOffset at, string user, string type) =>
        new(
            sourceKey,
            EventType.TaskStatus,
            at,
            user,
            session.QualifyId(project),
            new JsonObject { ["type"] = type, ["taskId"] = taskId }
        )
        {
            TaskId = taskId,
        };

    ImportedEvent SystemStatus(string kind, DateTimeOffset at, string type) =>
        Status(SourceKey(kind, taskId!, at), at, SystemUser, type);
}
