using Pipeline.Features.Imports.Publishing;

namespace Pipeline.Features.Imports.LabelStudio;

/// <summary>
/// Derives the events of an annotation from its current state alone: one set for its creation and one for its last
/// change. Webhooks and exports contain the same state, so they produce the same events, even if webhooks are missed or
/// arrive out of order. An update webhook also produces the creation events again. They are usually duplicates. If the
/// creation was missed, they assign the earlier lead time to the day of the creation instead of today.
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

    /// <summary><c>manual</c>, <c>model</c> or <c>imported</c>. Null if the format doesn't include it.</summary>
    public string? Source { get; init; }

    /// <summary>The type and number of the regions. Null if the format doesn't include them.</summary>
    public (string Kind, int Count)? Regions { get; init; }

    /// <summary>
    /// The id includes the creation time, because Label Studio can reuse the ids of both tasks and annotations.
    /// </summary>
    public string SubmissionId => $"{Id}@{LabelStudioEventFactory.Format(Created)}";

    /// <summary>The longest time that all edits together can have taken.</summary>
    double EditMsMax => Edit is var (at, _) ? (at - Created).TotalMilliseconds : 0;

    /// <summary>
    /// Whether the annotation is or may be automatic. After an edit, an annotation that was created from a prediction
    /// in bulk can't be distinguished from a prediction that a person accepted.
    /// </summary>
    bool MayBeAutomatic => IsAutomatic || (Source == "model" && DraftCreated is null && TotalMs <= EditMsMax);

    /// <summary>
    /// When the work ended, which is normally the time of the submission. If the draft is older than the lead time, the
    /// work was done earlier. The draft may have been saved at any moment of that work, so it is assumed to be in the
    /// middle, which gives the smallest error.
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
            // The system user's total isn't credited to any person. It is the baseline from which later edits count.
            yield return Work(creation, Created, Factory.SystemUser, Math.Max(0, (TotalMs ?? 0) - EditMsMax));
            // Use the key of a submission. After an edit, the annotation may look as if a person had submitted it, and
            // that submission is then dropped as a duplicate.
            yield return Factory.Status(
                Key("submission", Created),
                Created,
                Factory.SystemUser,
                IsSkipped ? "create" : "prefill"
            );
            // Earlier releases stored the creation event without its total. Send the total under another key too, or
            // the next edit would be credited with that time.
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
