using Pipeline.Contracts.Events;
using Pipeline.Metrics;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>
/// Derives the states, submissions and verdicts of one task, as docs/metrics.md defines them. It is rebuilt from all
/// steps each time, so their order of arrival doesn't matter.
/// </summary>
sealed class TaskHistory
{
    /// <summary>The task has the first of these states that any of its submission chains has.</summary>
    static readonly TaskPhase[] Precedence = [TaskPhase.Returned, TaskPhase.Submitted, TaskPhase.Accepted];

    readonly IReadOnlyList<(long AtUs, string Key)> _changes;
    readonly SubmissionLine _withoutId = new();
    readonly Dictionary<string, SubmissionLine> _byId = [];

    /// <summary>The number of chains in each state, so that a step doesn't have to scan all chains.</summary>
    readonly int[] _linesByState = new int[(int)TaskPhase.Deleted];

    /// <summary>The people who have a submission id of their own. They annotate the task and don't review it.</summary>
    readonly HashSet<string> _annotators = [];

    /// <summary>
    /// The start of each review period, with the author of the submission under review and the reviewer who returned
    /// it. Either can be null.
    /// </summary>
    readonly List<(long AtUs, string? Submitter, string? ReturnedBy)> _turns = [];

    SubmissionLine? _lastSubmitted;
    bool _isReopened;
    bool _wasAccepted;

    /// <param name="steps">The steps of one generation. Only the last step can be a delete.</param>
    /// <param name="changes">The time and person of each change to the task's objects.</param>
    public TaskHistory(IEnumerable<TaskStep> steps, IReadOnlyList<(long AtUs, string Key)> changes)
    {
        _changes = changes;
        var inOrder = steps.ToList();
        inOrder.Sort(TaskStep.Compare);
        foreach (var step in inOrder)
            Take(step);
        // This must run last, because it needs the complete set of annotators.
        foreach (var end in Ends.Where(e => e.Outcome == TaskOutcome.Accepted && IsChangedByReviewer(e)))
            end.Outcome = TaskOutcome.Fixed;
    }

    public List<TaskMove> Moves { get; } = [];

    /// <summary>Submissions and skips, in order.</summary>
    public List<TaskEnd> Ends { get; } = [];

    /// <summary>The user to whom the task was last assigned.</summary>
    public string? Assignee { get; private set; }

    public TaskStep? FirstSubmission { get; private set; }

    TaskPhase? State => Moves.Count > 0 ? Moves[^1].State : null;

    /// <summary>
    /// The state derived from the submissions. Null if there are none, or none since the task was reopened.
    /// </summary>
    TaskPhase? Progress
    {
        get
        {
            if (_isReopened)
                return null;
            foreach (var state in Precedence)
                if (HasLine(state))
                    return state;
            return null;
        }
    }

    /// <summary>
    /// Returns whether a person's work just before this time counts as reviewing. It does if the latest submission is
    /// another person's, and no other reviewer has returned it.
    /// </summary>
    public bool IsReview(string key, long untilUs)
    {
        var (low, high) = (0, _turns.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_turns[middle].AtUs < untilUs)
                low = middle + 1;
            else
                high = middle;
        }
        if (low == 0 || _annotators.Contains(key))
            return false;
        var (_, submitter, returnedBy) = _turns[low - 1];
        return submitter is not null && submitter != key && (returnedBy is null || returnedBy == key);
    }

    static bool IsHandedIn(TaskPhase? state) => state is TaskPhase.Submitted or TaskPhase.Accepted;

    bool HasLine(TaskPhase state) => _linesByState[(int)state] > 0;

    void Take(TaskStep step)
    {
        switch (step.Action)
        {
            case TaskAction.Create or TaskAction.Assign:
                if (step.Action == TaskAction.Assign)
                    Assignee = step.Assignee;
                if (State is null)
                    Move(step, TaskPhase.ToDo);
                break;
            case TaskAction.Pause when State is TaskPhase.Returned or TaskPhase.Skipped:
                // Tools send a pause when the user leaves the page, which must not change these states.
                break;
            case TaskAction.Start or TaskAction.Pause or TaskAction.Resume or TaskAction.Modify:
                if (!IsHandedIn(State) && State != TaskPhase.InWork && !IsHandedIn(_withoutId.State))
                    Move(step, _withoutId, TaskPhase.InWork);
                break;
            case TaskAction.Complete or TaskAction.Submit or TaskAction.Resubmit:
                Submit(step, LineOf(step));
                break;
            case TaskAction.Skip:
                Skip(step, LineOf(step));
                break;
            case TaskAction.MarkValid or TaskAction.MarkInvalid:
                Judge(step, LineOf(step));
                break;
            case TaskAction.ReviewFix:
                (step.SubmissionId is { } id ? _byId.GetValueOrDefault(id) ?? _withoutId : _withoutId).Fix(step);
                // A fix can arrive before the submission, and every task needs a state.
                if (State is null)
                    Move(step, TaskPhase.ToDo);
                break;
            case TaskAction.Prefill when !IsHandedIn(State):
                Move(step, TaskPhase.Submitted);
                break;
            case TaskAction.Reopen:
                _isReopened = true;
                SetState(_withoutId, null);
                _turns.Add((step.AtUs, null, null));
                if (State != TaskPhase.ToDo)
                    Move(step, TaskPhase.ToDo);
                break;
            case TaskAction.Delete:
                Move(step, TaskPhase.Deleted);
                break;
        }
    }

    /// <summary>Finds or creates the chain that a submission, skip or verdict belongs to.</summary>
    SubmissionLine LineOf(TaskStep step)
    {
        if (step.SubmissionId is not { } id)
            return step.Action.IsVerdict() && _withoutId.Latest is null ? _lastSubmitted ?? _withoutId : _withoutId;
        if (!_byId.TryGetValue(id, out var line))
            _byId.Add(id, line = new SubmissionLine());
        if (line.Latest is not null)
            return line;
        if (step.Action is TaskAction.Submit or TaskAction.Complete or TaskAction.Skip)
            _annotators.Add(step.Person.Key);
        else if (_withoutId.Latest is { } earlier)
        {
            line.Continue(earlier);
            _annotators.Add(earlier.Step.Person.Key);
            SetState(_withoutId, null);
        }
        return line;
    }

    void Submit(TaskStep step, SubmissionLine line)
    {
        if (step.Action == TaskAction.Complete ? IsRedundant(step, line) : !_isReopened && line.IsOfLastComplete(step))
            return;
        Ends.Add(line.Submit(step));
        _turns.Add((step.AtUs, step.Person.Key, null));
        FirstSubmission ??= step;
        (_lastSubmitted, _isReopened) = (line, false);
        Move(step, line, TaskPhase.Submitted);
    }

    /// <summary>
    /// Returns whether a complete isn't a new submission. Tools also send a complete along with a submit, and when a
    /// reviewer finishes after a verdict.
    /// </summary>
    bool IsRedundant(TaskStep complete, SubmissionLine line) =>
        (!_isReopened && IsHandedIn(line.State))
        || (line == _withoutId && IsHandedIn(Progress))
        || (
            line.LastVerdict is { } verdict
            && verdict.Person.Key == complete.Person.Key
            && !_changes.Any(c => c.Key == complete.Person.Key && c.AtUs > verdict.AtUs && c.AtUs <= complete.AtUs)
        );

    void Skip(TaskStep step, SubmissionLine line)
    {
        if (line.State != TaskPhase.Skipped)
            Ends.Add(new TaskEnd(step, null) { Outcome = TaskOutcome.Skipped });
        Move(step, line, TaskPhase.Skipped);
    }

    void Judge(TaskStep verdict, SubmissionLine line)
    {
        var isReturned = verdict.Action == TaskAction.MarkInvalid;
        line.Judge(verdict);
        _isReopened = false;
        Move(verdict, line, isReturned ? TaskPhase.Returned : TaskPhase.Accepted);
        // Other people still count as reviewers while another submission is waiting for a verdict.
        var returnedBy = isReturned && !HasLine(TaskPhase.Submitted) ? verdict.Person.Key : null;
        if (line.Latest is { } latest)
            _turns.Add((verdict.AtUs, latest.Step.Person.Key, returnedBy));
    }

    bool IsChangedByReviewer(TaskEnd judged) =>
        _changes.Any(c =>
            c.AtUs > judged.Step.AtUs
            && c.AtUs <= judged.Verdict!.AtUs
            && c.Key != judged.Step.Person.Key
            && !_annotators.Contains(c.Key)
        );

    /// <summary>
    /// Sets a chain's state and records a transition, unless another chain keeps the task in its current state.
    /// </summary>
    void Move(TaskStep step, SubmissionLine line, TaskPhase state)
    {
        SetState(line, state);
        var overall = Progress ?? state;
        if (overall == state || overall != State)
            Move(step, overall);
    }

    void Move(TaskStep step, TaskPhase state)
    {
        var isAccepted = state == TaskPhase.Accepted && State != state;
        var isAcceptedAgain = isAccepted && _wasAccepted && _byId.Count > 0;
        Moves.Add(new TaskMove(step.AtUs, State, state, step.Person.UserId, isAcceptedAgain));
        _wasAccepted |= isAccepted;
    }

    void SetState(SubmissionLine line, TaskPhase? state)
    {
        if (line.State is { } before)
            _linesByState[(int)before]--;
        if (state is { } after)
            _linesByState[(int)after]++;
        line.State = state;
    }
}
