using Pipeline.Features.Imports.Labels.LabelStudio;

namespace Pipeline.Features.Imports.LabelStudio;

/// <summary>Reads an annotation of a webhook, the API or a JSON export, and decides whose work it is.</summary>
static class LabelStudioAnnotationReader
{
    /// <summary>A person can't open and submit a task this soon after it was created.</summary>
    static readonly TimeSpan SameMoment = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long after its task an imported annotation may be created. A large import creates all of its tasks before
    /// their annotations.
    /// </summary>
    static readonly TimeSpan LongImport = TimeSpan.FromMinutes(2);

    /// <param name="task">The annotation's task, if the input contains it.</param>
    /// <param name="project">The project for an annotation that doesn't name one.</param>
    /// <param name="tasks">The tasks of a webhook with several annotations, by id. Only labels need them.</param>
    /// <returns>The events of the annotation and of its reviews.</returns>
    public static IEnumerable<ImportedEvent> Read(
        LabelStudioObject annotation,
        LabelStudioObject? task,
        string? project,
        string location,
        ImportSession session,
        ILookup<string?, LabelStudioObject>? tasks = null
    )
    {
        var id = annotation.Required("id", annotation.Id("id"));
        project = annotation.Project(project);
        var taskId = annotation.Required("task", annotation.Id("task") ?? task?.Id("id"));
        var factory = new LabelStudioEventFactory(session, project, taskId);
        var created = annotation.Required("created_at", annotation.Time("created_at"));
        var updated = annotation.Time("updated_at") ?? created;
        var total = annotation.Milliseconds("lead_time");
        var annotator = annotation.User("completed_by", session);
        var last = annotation.Text("last_action");
        // Marking an annotation as ground truth overwrites updated_by, but not the author of the last action.
        var editor = (last is "updated" or "fixed_and_accepted" ? annotation.User("last_created_by", session) : null)
            ?? annotation.User("updated_by", session);
        var isSkipped = annotation.Flag("was_cancelled") == true;
        var row = factory.Row($"{location}, annotation {id}", annotator, created, total, isSkipped);
        if (annotation.RejectIfInvalid(row, session))
            return [];

        var draft = annotation.Time("draft_created_at");
        var isChanged = updated - created >= LabelStudioAnnotation.SameSaveWindow;
        var isFromModel = annotation.Has("parent_prediction");
        var delay = created - task?.Time("created_at");
        var isImported =
            annotation.Has("import_id")
            || (
                annotation.IsNull("updated_by")
                    ? !(isFromModel && total is null) && IsUneditedImport(annotation, delay)
                    : isChanged
                        && !isFromModel
                        && last != "submitted"
                        && draft is null
                        && IsEditedImport(annotation, delay, total, updated - created)
            );
        // The editor always reports a lead time. Without one, the annotation was created from a prediction in bulk.
        var isAutomatic = isImported || (isFromModel && total is null);
        if (annotator is null && !isAutomatic)
            session.Warn(
                "unknown_annotator",
                "Some annotations have no completed_by, so their work counts for nobody. Label Studio records "
                    + "annotators since version 1.0."
            );
        annotator ??= session.SystemUser;
        var isEdited = isChanged && MayBeEdit(last, isAutomatic) && !(isAutomatic && annotation.IsNull("updated_by"));
        var read = new LabelStudioAnnotation(factory, id, created)
        {
            Annotator = annotator,
            Edit = isEdited ? (updated, editor ?? annotator) : null,
            TotalMs = total,
            DraftCreated = draft,
            IsAutomatic = isAutomatic,
            IsSkipped = isSkipped,
            IsFixedByReviewer = last == "fixed_and_accepted",
            Source =
                isImported ? "imported"
                : isFromModel ? "model"
                : "manual",
            Regions = RegionsOf(annotation),
        };
        LabelStudioLabels
            .Of(session, project, taskId, task ?? tasks?[taskId].FirstOrDefault())
            ?.AddAnnotation(annotation, read, row.Where);
        return read.Events()
            .Concat(annotation.Items("reviews").SelectMany(r => Review(r, read, location, session)))
            .Select(e => e with { Row = row });
    }

    /// <summary>
    /// Whether a change of <c>updated_at</c> may be an edit. A review or a ground truth mark changes it too. Only the
    /// Enterprise edition records the last action, which distinguishes those from an edit.
    /// </summary>
    static bool MayBeEdit(string? lastAction, bool isAutomatic) =>
        lastAction switch
        {
            "accepted" or "rejected" or "deleted_review" => false,
            "imported" or "prediction" or "propagated_annotation" => false,
            // The last action created the annotation, so it isn't an edit. If the annotation was automatic, it is a
            // person's first edit.
            "submitted" or "skipped" => isAutomatic,
            _ => true,
        };

    /// <summary>
    /// Whether an annotation without <c>updated_by</c> was imported. If the imported file had no ids, there is no
    /// <c>import_id</c> to show that. The editor and the API set <c>updated_by</c>, but versions before that field
    /// didn't. A person's work from those versions has a lead time, and was created well after its task.
    /// </summary>
    /// <param name="delay">How long after its task it was created. Null if unknown.</param>
    static bool IsUneditedImport(LabelStudioObject annotation, TimeSpan? delay) =>
        !annotation.Has("lead_time") || annotation.Has("draft_created_at") || delay is null || delay < LongImport;

    /// <summary>
    /// Whether an edited annotation was imported. The only evidence is how soon after its task it was created. An
    /// import marks annotations as ground truth by default, so a longer delay is allowed for those. That doesn't apply
    /// if the lead time is longer than the edits can have taken: then a person annotated, and a reviewer set the mark.
    /// </summary>
    static bool IsEditedImport(LabelStudioObject annotation, TimeSpan? delay, double? totalMs, TimeSpan age) =>
        delay?.Duration()
        < (annotation.Flag("ground_truth") == true && !(totalMs > age.TotalMilliseconds) ? LongImport : SameMoment);

    /// <summary>Only the Enterprise edition has reviews.</summary>
    static IEnumerable<ImportedEvent> Review(
        LabelStudioObject review,
        LabelStudioAnnotation annotation,
        string location,
        ImportSession session
    )
    {
        var id = review.Required("id", review.Id("id"));
        var at = review.Required("created_at", review.Time("created_at"));
        var isAccepted = review.Required("accepted", review.Flag("accepted"));
        var reviewer = review.User("created_by", session) ?? session.SystemUser;
        if (review.RejectIfInvalid($"{location}, review {id}", session))
            return [];
        var verdict = Status("review", isAccepted ? "mark_valid" : "mark_invalid");
        var isFixed = review.Has("fixed_annotation_history") || review.Items("fixed_annotation_history_result").Any();
        // The fix is an event with its own key, so that it is stored even if the verdict was imported earlier.
        return isAccepted && isFixed ? [Status("review-fix", "review_fix"), verdict] : [verdict];

        ImportedEvent Status(string kind, string type)
        {
            var status = annotation.Factory.Status(LabelStudioEventFactory.SourceKey(kind, id, at), at, reviewer, type);
            status.Data["submissionId"] = annotation.SubmissionId;
            return status;
        }
    }

    /// <summary>
    /// A region has several results with the same id if its label, text or choice is a separate control. The first
    /// result is its shape. Relations aren't regions.
    /// </summary>
    static (string Kind, int Count) RegionsOf(LabelStudioObject annotation)
    {
        var kinds = annotation
            .Items("result")
            .Where(r => r.Text("type") is not (null or "relation"))
            .DistinctBy(r => r.Text("id") ?? r.Text("from_name"))
            .Select(r => r.Text("type")!)
            .ToList();
        var kind = kinds.Distinct().Count() switch
        {
            0 => "empty",
            1 => kinds[0],
            _ => "mixed",
        };
        return (kind, kinds.Count);
    }
}
