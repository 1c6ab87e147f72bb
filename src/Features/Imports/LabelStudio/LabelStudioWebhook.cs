using Pipeline.Contracts.Labels;
using Pipeline.Features.Imports.Labels.LabelStudio;
using Pipeline.Features.People.Names;

namespace Pipeline.Features.Imports.LabelStudio;

/// <summary>
/// Maps a webhook, which contains an action, the affected objects and the project. The project includes its
/// <c>task_data_password</c>, so a body must never be stored or logged.
/// </summary>
static class LabelStudioWebhook
{
    /// <summary>
    /// Whether the text has the form of a Label Studio action, such as <c>TASKS_CREATED</c>. The webhooks of other
    /// tools also have an action, such as GitHub's <c>opened</c>.
    /// </summary>
    public static bool IsAction(string text) => text.Length > 0 && text.All(c => c is '_' or (>= 'A' and <= 'Z'));

    public static IEnumerable<ImportedEvent> Read(
        LabelStudioObject webhook,
        string action,
        string? defaultProject,
        ImportSession session
    )
    {
        session.IsWebhook = true;
        var project = webhook.Id("project") ?? defaultProject;
        if (project is not null)
            session.SetName(
                NamedKind.Project,
                session.QualifyId(project),
                webhook.Items("project").FirstOrDefault()?.Text("title")
            );
        switch (action)
        {
            // Annotations that are created from predictions in bulk arrive in one webhook.
            case "ANNOTATION_CREATED" or "ANNOTATIONS_CREATED" or "ANNOTATION_UPDATED":
                return Annotations(webhook, project, action, session);
            case "TASKS_CREATED":
                return Payload(webhook, "tasks", action, session)
                    .SelectMany(t => LabelStudioTask.ReadNew(t, project, action, session));
            case "TASKS_DELETED":
                return DeletedTasks(webhook, project, action, session);
            case "ANNOTATIONS_DELETED":
                return webhook.Items("annotations").SelectMany(a => DeletedAnnotation(a, project, action, session));
            case "PROJECT_CREATED" or "PROJECT_UPDATED":
                return [];
            // PROJECT_DELETED is ignored too, because it doesn't list the project's tasks.
            default:
                session.Ignore(action);
                return [];
        }
    }

    static IEnumerable<ImportedEvent> Annotations(
        LabelStudioObject webhook,
        string? project,
        string action,
        ImportSession session
    )
    {
        // A webhook with several annotations has several tasks, but those annotations are new and need no task.
        var task = webhook.Items("task").Take(2).ToList() is [var single] ? single : null;
        var tasks = session.Labels is null ? null : webhook.Items("task").ToLookup(t => t.Id("id"));
        return Payload(webhook, "annotation", action, session)
            .SelectMany(a => LabelStudioAnnotationReader.Read(a, task, project, action, session, tasks));
    }

    /// <summary>
    /// The webhook has only the ids of the tasks, and the number of tasks that remain. See also
    /// <see cref="LabelStudioDeletions"/>.
    /// </summary>
    static IEnumerable<ImportedEvent> DeletedTasks(
        LabelStudioObject webhook,
        string? project,
        string action,
        ImportSession session
    )
    {
        var remaining = webhook.Items("project").FirstOrDefault()?.Id("task_number");
        foreach (var task in Payload(webhook, "tasks", action, session))
        {
            var id = task.Required("id", task.Id("id"));
            var factory = new LabelStudioEventFactory(session, task.Project(project), id);
            if (!task.RejectIfInvalid(action, session))
                yield return factory.Delete(session.ReceivedAt, occasion: remaining ?? "");
        }
    }

    static IEnumerable<LabelStudioObject> Payload(
        LabelStudioObject webhook,
        string name,
        string action,
        ImportSession session
    )
    {
        if (!webhook.Has(name))
            session.Reject(
                action,
                LabelStudioObject.Missing,
                $"{name} is missing. In Label Studio, turn on \"Send payload\" in the webhook's settings."
            );
        return webhook.Items(name);
    }

    /// <summary>The webhook doesn't say who deleted the annotation, when, or what it contained.</summary>
    static IEnumerable<ImportedEvent> DeletedAnnotation(
        LabelStudioObject annotation,
        string? project,
        string action,
        ImportSession session
    )
    {
        var id = annotation.Required("id", annotation.Id("id"));
        var factory = new LabelStudioEventFactory(session, annotation.Project(project), null);
        if (annotation.RejectIfInvalid(action, session))
            return [];
        LabelStudioLabels.Withdraw(
            session,
            session.QualifyId(annotation.Project(project)),
            Label.AnyTask,
            id,
            session.ReceivedAt
        );
        return [factory.Annotation($"deletion:{id}", session.ReceivedAt, session.SystemUser, "delete", id, "unknown")];
    }
}
