using Pipeline.Features.Imports.Labels.LabelStudio;

namespace Pipeline.Features.Imports.LabelStudio;

/// <summary>Maps a task. In an export or a listing it includes its annotations; in a webhook it doesn't.</summary>
static class LabelStudioTask
{
    /// <summary>
    /// The <c>include</c> parameter of <c>/api/tasks</c>. It also applies to nested objects, so it lists every field
    /// that is read from tasks, annotations and reviews.
    /// </summary>
    public const string ListedFields =
        "id,project,created_at,updated_at,is_labeled,total_annotations,cancelled_annotations,annotations,"
        + "task,result,completed_by,updated_by,lead_time,draft_created_at,was_cancelled,ground_truth,import_id,"
        + "parent_prediction,last_action,last_created_by,reviews,accepted,created_by,fixed_annotation_history";

    public static string FieldsFor(ImportSession session) =>
        session.Labels is null ? ListedFields : $"{ListedFields},{LabelStudioLabels.ListedFields}";

    /// <summary>Maps a task of <c>/api/tasks</c>. An invalid task is rejected in the session.</summary>
    /// <param name="project">The project that was listed, without the source's prefix.</param>
    public static List<ImportedEvent> ReadListed(JsonElement task, string project, ImportSession session)
    {
        var location = $"project {project}";
        return LabelStudioObject.ReadOrReject(task, location, session, t => Read(t, project, location, session))!;
    }

    /// <summary>Maps a task of an export or of <c>/api/tasks</c>.</summary>
    /// <param name="project">The project for a task that doesn't name one.</param>
    public static IEnumerable<ImportedEvent> Read(
        LabelStudioObject task,
        string? project,
        string location,
        ImportSession session
    )
    {
        project = task.Id("project") ?? project;
        // Annotations were called completions before version 1.0.
        var annotations = task.Items("annotations").Concat(task.Items("completions")).ToList();
        List<ImportedEvent> work =
        [
            .. annotations.SelectMany(a => LabelStudioAnnotationReader.Read(a, task, project, location, session)),
        ];
        if (session.Labels is not null)
            LabelStudioLabels.Of(session, project, task.Copy().Id("id"), task)?.AddTask(annotations, location);
        // Only the API reports is_labeled, and it lists all tasks. Most exports contain only annotated tasks, and
        // reporting those as created would make it look as if no work were left.
        var isLabeled = task.Flag("is_labeled");
        // An export may omit annotations, such as skipped ones, but the task still counts them.
        var isAnnotated =
            annotations.Count > 0 || Counts(task, "total_annotations") || Counts(task, "cancelled_annotations");
        if (
            (isLabeled is null && isAnnotated)
            || Identify(task, project, location, session) is not var (factory, created)
        )
            return work;

        List<ImportedEvent> events = [factory.Create(created), .. work];
        var updated = task.Time("updated_at") ?? created;
        if (isLabeled == true)
            return annotations.Count == 0 ? [.. events, factory.Prefill(JustAfter(created))] : events;
        if (work.Count > 0)
        {
            // The reopen event must follow the work. The task's updated_at may be earlier, because importing
            // annotations doesn't change it.
            var afterWork = JustAfter(work.Max(e => e.At));
            events.Add(factory.Reopen(updated > afterWork ? updated : afterWork));
        }
        // The task's annotation may have been deleted, which shows only as a change of the task's updated_at.
        else if (updated - created >= LabelStudioAnnotation.SameSaveWindow)
            events.Add(factory.Reopen(updated));
        return events;
    }

    /// <summary>
    /// Maps a task of a <c>TASKS_CREATED</c> webhook, which has the number of imported annotations but not their
    /// content.
    /// </summary>
    public static IEnumerable<ImportedEvent> ReadNew(
        LabelStudioObject task,
        string? project,
        string location,
        ImportSession session
    )
    {
        if (Identify(task, project, location, session) is not var (factory, created))
            yield break;
        yield return factory.Create(created);
        if (task.Flag("is_labeled") ?? Counts(task, "total_annotations"))
            yield return factory.Prefill(JustAfter(created));
    }

    /// <returns>Null if the task was rejected.</returns>
    static (LabelStudioEventFactory Factory, DateTimeOffset Created)? Identify(
        LabelStudioObject task,
        string? project,
        string location,
        ImportSession session
    )
    {
        var id = task.Required("id", task.Id("id"));
        var factory = new LabelStudioEventFactory(session, task.Project(project), id);
        var created = task.Required("created_at", task.Time("created_at"));
        return task.RejectIfInvalid($"{location}, task {id}", session) ? null : (factory, created);
    }

    static bool Counts(LabelStudioObject task, string name) => task.Id(name) is not (null or "0");

    static DateTimeOffset JustAfter(DateTimeOffset at) =>
        DateTimeOffset.MaxValue - at < TimeSpan.FromMicroseconds(1) ? at : at.AddMicroseconds(1);
}
