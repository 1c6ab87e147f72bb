using Pipeline.Contracts.Labels;
using Pipeline.Features.Imports.LabelStudio;

namespace Pipeline.Features.Imports.Labels.LabelStudio;

/// <summary>
/// Adds the labels of one task. Their keys depend only on the current state, so webhooks, exports and connectors
/// produce the same ids. The keys include the task, because when Label Studio removes duplicate tasks, it moves their
/// annotations to another task without changing them.
/// </summary>
sealed class LabelStudioLabels(ImportSession session, string projectId, string taskId, LabelStudioObject? task)
{
    public const string PredictionPrefix = "prediction:";

    /// <summary>What a connector requests in addition to <see cref="LabelStudioTask.ListedFields"/>.</summary>
    public const string ListedFields = "data,predictions";

    /// <param name="task">
    /// The task, if the input has it. It is copied, so that an invalid field that only labels need doesn't cause the
    /// task's work to be rejected.
    /// </param>
    /// <returns>Null if labels are off.</returns>
    public static LabelStudioLabels? Of(
        ImportSession session,
        string? project,
        string? taskId,
        LabelStudioObject? task
    ) =>
        session.Labels is null || project is null || taskId is null
            ? null
            : new(session, session.QualifyId(project), taskId, task?.Copy());

    /// <summary>Warns if labels are off, although an item of a file has some.</summary>
    /// <param name="item">A task or an annotation.</param>
    public static void WarnIfOff(ImportSession session, LabelStudioObject item)
    {
        const string LabelsOff = "labels_off";
        try
        {
            if (
                session.Labels is null
                && !session.Warnings.Any(warning => warning.Reason == LabelsOff)
                && item.Items("annotations")
                    .Concat(item.Items("completions"))
                    .Append(item)
                    .Any(LabelStudioAnswers.HasAny)
            )
                session.Warn(
                    LabelsOff,
                    "This file has labels, but only its work is read, because labels are off for the source "
                        + $"{session.Source}. A lead can turn them on under Sources in the console, with pipeline "
                        + $"labels on {session.Source}, or with PUT /api/v1/label-sources/{session.Source}. Then "
                        + "import the file again."
                );
        }
        catch (InvalidOperationException)
        {
            // A field name with a lone surrogate in a result must not reject the work.
        }
    }

    /// <summary>
    /// Withdraws the label of an annotation. The annotation's id is the submission id, because a deletion webhook has
    /// no other identifier.
    /// </summary>
    public static void Withdraw(ImportSession session, string projectId, string taskId, string id, DateTimeOffset at) =>
        session.Labels?.Add(
            new ImportedLabel(
                $"{Key(projectId, taskId, id, at)}:withdrawal",
                at,
                session.SystemUser,
                projectId,
                new(taskId, []) { Role = LabelRole.Withdrawal, SubmissionId = id },
                $"deleted annotation {id}"
            )
        );

    /// <summary>
    /// Adds the label of an annotation. Only its last version is known, so after an edit the label belongs to the
    /// editor, and not to the original author.
    /// </summary>
    public void AddAnnotation(LabelStudioObject json, LabelStudioAnnotation annotation, string location)
    {
        var at = Latest(annotation.Created, json.Time("updated_at"));
        var role =
            json.Flag("ground_truth") != true ? LabelRole.Annotation
            : annotation.Source == "imported" ? LabelRole.ImportedGold
            : LabelRole.Gold;
        var author = annotation.Edit
            ?? (annotation.Created, annotation.IsAutomatic ? session.SystemUser : annotation.Annotator);
        if (!annotation.IsSkipped)
            Add(json, annotation.Id, role, at, author, location);
        else if (annotation.Edit is not null)
            Withdraw(session, projectId, taskId, annotation.Id, at);
        ReadOrReject(location, () => AddPredictions(json.Items("prediction"), location));
    }

    /// <summary>Adds the predictions of a task in an export or a pull, and withdraws its deleted annotations.</summary>
    public void AddTask(IEnumerable<LabelStudioObject> annotations, string location)
    {
        ReadOrReject(location, () => AddPredictions(task!.Items("predictions"), location));
        if (task!.Time("created_at") is not { } created)
            return;
        Dictionary<string, DateTimeOffset?> present = [];
        foreach (var annotation in annotations.Where(a => a.Flag("was_cancelled") != true))
            if (annotation.Id("id") is { } id)
                present[id] = annotation.Time("created_at");
        // A missing annotation counts as deleted only if the task's own count agrees, because an export can be
        // filtered, for example to ground truth.
        var completeAt = task.Id("total_annotations") == $"{present.Count}" ? task.Time("updated_at") : null;
        session.Labels!.Add(new TaskSnapshot(projectId, taskId, created, completeAt ?? created, present));
    }

    /// <summary>Adds the predictions that have a result. Most exports list only their ids.</summary>
    void AddPredictions(IEnumerable<LabelStudioObject> predictions, string location)
    {
        foreach (var prediction in predictions.Where(p => p.Has("result")))
            if (
                (prediction.Time("updated_at") ?? prediction.Time("created_at") ?? task?.Time("created_at")) is
                { } changed
            )
            {
                var (id, at) = (prediction.Id("id"), Latest(changed, task?.Time("created_at")));
                Add(
                    prediction,
                    PredictionPrefix + id,
                    LabelRole.Model,
                    at,
                    (at, session.SystemUser),
                    $"{location}, prediction {id}"
                );
            }
    }

    void Add(
        LabelStudioObject json,
        string id,
        LabelRole role,
        DateTimeOffset at,
        (DateTimeOffset At, string User) author,
        string location
    ) => ReadOrReject(location, () =>
        {
            var label = new Label(taskId, LabelStudioAnswers.Read(json))
            {
                Role = role,
                SubmissionId = id,
                TaskHash = TaskHash.Of(task),
            };
            foreach (var question in LabelStudioAnswers.RatedQuestions(json))
                session.RatedQuestions.Declare(projectId, question);
            // Gold has its own key, because the mark can change while the time doesn't: marking one annotation as
            // ground truth unmarks the others without updating their times.
            var key =
                Key(projectId, taskId, id, at) + (role is LabelRole.Gold or LabelRole.ImportedGold ? ":gold" : "");
            session.Labels!.Add(
                new ImportedLabel(key, at, author.User, projectId, label, location) { AnsweredAt = author.At }
            );
        });

    void ReadOrReject(string location, Action read)
    {
        try
        {
            read();
        }
        catch (FormatException e)
        {
            session.Labels!.Reject(location, e.Message);
        }
        catch (InvalidOperationException)
        {
            // JsonElement throws this for a lone surrogate.
            session.Labels!.Reject(location, "A field name contains an incomplete Unicode character.");
        }
    }

    static string Key(string projectId, string taskId, string id, DateTimeOffset at) =>
        LabelStudioEventFactory.SourceKey($"{projectId}:{taskId}", id, at);

    static DateTimeOffset Latest(DateTimeOffset a, DateTimeOffset? b) => b > a ? b.Value : a;
}
