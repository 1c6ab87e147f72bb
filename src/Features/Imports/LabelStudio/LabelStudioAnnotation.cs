using Pipeline.Features.Imports.Publishing;

namespace Pipeline.Features.Imports.LabelStudio;

/// <summary>
/// Derives the events of an annotation from its current state alone: its creation and its last change. Webhooks and
/// exports contain the same state, so they produce the same events in any order and despite gaps. An update webhook
/// also repeats the creation. That is usually a duplicate; if not, it assigns the earlier lead time to the day of the
/// creation instead of today.
/// </summary>
sealed record LabelStudioAnnotation(LabelStudioEventFactory Factory, string Id, DateTimeOffset Created)
{
    /// <summary>Times that belong to one save differ slightly, because Label Studio reads the clock for each.</summary>
    public static readonly TimeSpan SameSaveWindow = TimeSpan.FromSeconds(1);

    public required string Annotator { get; init; }

    /// <summary>The last change by a person, if any.</summary>
    public (DateTimeOffset At, string User)? Edit { get; init; }

    /// <summary>The lead time: a running total over all drafts and edits.</summary>
    public double? TotalMs { get; init; }

    public DateTimeOffset? DraftCreated { get; init; }

    /// <summary>Whether it was imported, or created from a prediction in bulk.</summary>
    public bool IsAutomatic { get; init; }

    public bool IsSkipped { get; init; }

    /// <summary>Whether the edit is a reviewer's fix, which isn't a submission.</summary>
    public bool IsFixedByReviewer { get; init; }

    /// <summary><c>manual</c>, <c>model</c> or <c>imported</c>. Null if the format doesn't tell.</summary>
    public string? Source { get; init; }

    /// <summary>Null if the format doesn't tell.</summary>
    public (string Kind, int Count)? Regions { get; init; }

    /// <summary>It includes the time, because both the task's id and the annotation's id can be reused.</summary>
    public string SubmissionId => $"{Id}@{LabelStudioEventFactory.Format(Created)}";

    /// <summary>The longest time that all edits together can have taken.</summary>
    double EditMsMax => Edit is var (at, _) ? (at - Created).TotalMilliseconds : 0;

    /// <summary>Once it is edited, an annotation that was created in bulk looks like an accepted prediction.</summary>
    bool MayBeAutomatic => IsAutomatic || (Source == "model" && DraftCreated is null && TotalMs <= EditMsMax);

    /// <summary>
    /// The lead time normally ends with the submission. If the draft is older than that, the work was done earlier.
    /// The draft may have been saved at any moment of the work, so assuming the middle gives the smallest error.
    /// </summary>
    DateTimeOffset WorkEnd =>
        DraftCreated is { } draft
        && TotalMs is { } total
        && (Created - draft - SameSaveWindow).TotalMilliseconds > total
            ? draft.AddMilliseconds(Math.Round(total / 2))
            : Created;

    public IEnumerable<ImportedEvent> Events()
    {
        var user = Annotator[(Annotator.IndexOf(':') + 1)..];
        var copy = new TableCopy(Id, user, Created, Edit?.At ?? Created, TotalMs ?? 0);
        return OwnEvents().Select(e => e with { TableCopy = copy });
    }

    IEnumerable<ImportedEvent> OwnEvents()
    {
        // The time before a skip counts as work, but nothing was completed.
        var creation = IsSkipped ? "start" : "create";
        if (IsAutomatic)
        {
            // The system user's total counts for nobody. Later edits count from there.
            yield return Work(creation, Created, Factory.SystemUser, Math.Max(0, (TotalMs ?? 0) - EditMsMax));
            // This has the submission's key, because after an edit it may look as if a person had submitted it.
            yield return Factory.Status(
                Key("submission", Created),
                Created,
                Factory.SystemUser,
                IsSkipped ? "create" : "prefill"
            );
            // Earlier releases stored the creation without its total, so an edit would count that time too.
            if (Edit is null && TotalMs > 0)
                yield return Work("start", Created, Factory.SystemUser, TotalMs) with
                {
                    SourceKey = Key("baseline", Created),
                };
        }
        else
        {
            yield return Work(creation, Created, Annotator, TotalMs) with
            {
                At = WorkEnd,
            };
            yield return Submission("submit", Created, Annotator);
        }
        if (Edit is not var (at, editor))
            yield break;
        yield return Work("update", at, editor, TotalMs);
        // The first correction of an automatic annotation is its first submission.
        if (!IsFixedByReviewer)
            yield return Submission(MayBeAutomatic ? "submit" : "resubmit", at, editor);
    }

    ImportedEvent Work(string type, DateTimeOffset at, string user, double? totalMs)
    {
        var work = Factory.Annotation(Key("annotation", at), at, user, type, Id, Regions?.Kind ?? "unknown");
        if (Source is not null)
            work.Data["source"] = Source;
        return work with { TotalMs = totalMs };
    }

    ImportedEvent Submission(string type, DateTimeOffset at, string user)
    {
        var status = Factory.Status(Key("submission", at), at, user, IsSkipped ? "skip" : type);
        if (Regions is var (_, count))
            status.Data["annotationCount"] = count;
        status.Data["submissionId"] = SubmissionId;
        return status;
    }

    string Key(string kind, DateTimeOffset at) => LabelStudioEventFactory.SourceKey(kind, Id, at);
}
