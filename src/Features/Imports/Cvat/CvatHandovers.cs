using Pipeline.Features.Imports.Notes;

namespace Pipeline.Features.Imports.Cvat;

/// <summary>A job moved on to review or completion, although its annotator didn't set it to completed.</summary>
/// <param name="Change">The change of stage or state that handed the job over.</param>
/// <param name="LastSave">Null if no person had saved the job.</param>
sealed record CvatHandover(ImportNote Change, ImportNote? LastSave);

/// <summary>Finds the submissions of one job that CVAT doesn't report as such.</summary>
sealed class CvatHandovers
{
    /// <summary>The kinds of notes about a job. These values are stored in PostgreSQL.</summary>
    public const string Created = "created",
        Saved = "saved",
        Validation = "validation",
        Acceptance = "acceptance",
        Completed = "completed",
        Merged = "merged",
        Rejected = "rejected",
        Returned = "returned";

    /// <summary>
    /// The order of notes that have the same time. One request can change both the stage and the state within a
    /// millisecond.
    /// </summary>
    static readonly string[] OrderAtSameTime =
    [
        Created,
        Saved,
        Validation,
        Acceptance,
        Completed,
        Merged,
        Rejected,
        Returned,
    ];

    /// <summary>The saves since the job was created or last returned.</summary>
    readonly List<ImportNote> _saves = [];

    /// <summary>The users who returned the job, except for users who took back their own submission.</summary>
    readonly HashSet<string?> _reviewers = [];

    ImportNote? _lastSubmission;
    bool _isSubmitted;
    bool _isReviewedWithoutWork;
    ImportNote? _return;

    /// <param name="notes">All notes about the job, in any order.</param>
    public CvatHandovers(IEnumerable<ImportNote> notes)
    {
        foreach (var note in notes.OrderBy(n => n.At).ThenBy(n => Array.IndexOf(OrderAtSameTime, n.Kind)))
        {
            if (note.Kind == Saved)
                _saves.Add(note);
            else if (!_isSubmitted)
                Apply(note);
            if (note.Kind == Completed && note != _lastSubmission)
                CompletedWithoutSubmitting.Add(note.At);
            if (note.Kind is Created or Rejected or Returned)
                StartRound(note);
        }
    }

    public List<CvatHandover> Handovers { get; } = [];

    /// <summary>
    /// The times of completions that aren't submissions: by a reviewer, by a manager on behalf of the annotator, or for
    /// a second time.
    /// </summary>
    public List<DateTimeOffset> CompletedWithoutSubmitting { get; } = [];

    /// <summary>
    /// The times at which a reviewer completed the job although no person had annotated it. Such a job doesn't count as
    /// a completed item.
    /// </summary>
    public List<DateTimeOffset> CompletedWithoutWork { get; } = [];

    void StartRound(ImportNote note)
    {
        _saves.Clear();
        (_isSubmitted, _isReviewedWithoutWork) = (false, false);
        _return = note.Kind == Created ? null : note;
        if (note.Kind == Created)
        {
            _reviewers.Clear();
            _lastSubmission = null;
        }
        else if (note.UserId is not null && note.UserId != _lastSubmission?.UserId)
            _reviewers.Add(note.UserId);
    }

    void Apply(ImportNote change)
    {
        // Ignore the reviewers' saves if anyone else has saved, so that the rework is credited to the annotator even if
        // a reviewer also made fixes.
        var work = _saves.FindAll(s => !_reviewers.Contains(s.UserId)) is [_, ..] rework ? rework : _saves;
        var isOwnWork = work.Exists(s => s.UserId == change.UserId);
        switch (change.Kind)
        {
            case Completed when isOwnWork:
                Submit(change);
                break;
            case Rejected when isOwnWork:
                break;
            case Completed or Rejected or Validation or Acceptance or Merged when work.Count > 0:
                Handovers.Add(new(change, work[^1]));
                Submit(work[^1]);
                break;
            case Completed when _isReviewedWithoutWork:
                CompletedWithoutWork.Add(change.At);
                break;
            // If the reviewer who rejected the job completes it, that ends the review and isn't a submission.
            case Completed when _return is null || _return.UserId != change.UserId:
                Submit(change);
                break;
            case Validation or Acceptance or Merged:
                if (change.Kind == Validation)
                    Handovers.Add(new(change, null));
                _isReviewedWithoutWork = true;
                break;
        }
    }

    void Submit(ImportNote note) => (_isSubmitted, _lastSubmission) = (true, note);
}
