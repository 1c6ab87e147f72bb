namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>
/// Derives the states, submissions and verdicts of one task, as docs/rules/annotation-tasks.md defines them. It is
/// rebuilt from all steps each time, so their order of arrival doesn't matter.
/// </summary>
sealed class TaskHistory
{
    /// <summary>The task has the first of these states that any of its submission chains has.</summary>
    static readonly TaskPhase[] Precedence = [TaskPhase.Returned, TaskPhase.Submitted, TaskPhase.Accepted];

    readonly IReadOnlyList<(long AtUs, string Key)> _changes;
    readonly SubmissionChain _defaultChain = new();
    readonly Dictionary<string, SubmissionChain> _chainsById = [];

    /// <summary>The number of chains in each state, so that a step doesn't have to scan all chains.</summary>
    readonly int[] _chainCountByState = new int[(int)TaskPhase.Deleted];

    /// <summary>The people with their own submission id. They count as annotators, never as reviewers.</summary>
    readonly HashSet<string> _annotators = [];

    /// <summary>
    /// The start of each review period, with the author of the submission under review and the reviewer who returned
    /// it. Either can be null.
    /// </summary>
    readonly List<(long AtUs, string? Submitter, string? ReturnedBy)> _reviewPeriods = [];

    SubmissionChain? _lastSubmitted;
    bool _isReopened;
    bool _wasAccepted;

    /// <param name="steps">The steps of one generation. Only the last step can be a delete.</param>
    /// <param name="changes">The time and person of each change to the task's objects.</param>
    public TaskHistory(IEnumerable<TaskStep> steps, IReadOnlyList<(long AtUs, string Key)> changes)
    {
        _changes = changes;
        var sorted = steps.ToList();
        sorted.Sort(TaskStep.Compare);
        foreach (var step in sorted)
            Apply(step);
        // This must run last, because it needs the complete set of annotators.
        foreach (var attempt in Attempts.Where(e => e.Outcome == TaskOutcome.Accepted && IsChangedByReviewer(e)))
            attempt.Outcome = TaskOutcome.Fixed;
    }

    public List<TaskTransition> Transitions { get; } = [];

    /// <summary>Submissions and skips, in order.</summary>
    public List<TaskAttempt> Attempts { get; } = [];

    /// <summary>The user to whom the task was last assigned.</summary>
    public string? Assignee { get; private set; }

    public TaskStep? FirstSubmission { get; private set; }

    TaskPhase? State => Transitions.Count > 0 ? Transitions[^1].State : null;

    /// <summary>The state derived from submissions. Null if there are none, or none since a reopen.</summary>
    TaskPhase? SubmissionState
    {
        get
        {
            if (_isReopened)
                return null;
            foreach (var state in Precedence)
                if (HasChainInState(state))
                    return state;
            return null;
        }
    }

    /// <summary>
    /// Returns whether a person's work just before this time counts as reviewing. It does if the latest submission is
    /// another person's, and no other reviewer has returned it.
    /// </summary>
    public bool IsReview(string personKey, long untilUs)
    {
        var (low, high) = (0, _reviewPeriods.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_reviewPeriods[middle].AtUs < untilUs)
                low = middle + 1;
            else
                high = middle;
        }
        if (low == 0 || _annotators.Contains(personKey))
            return false;
        var (_, submitter, returnedBy) = _reviewPeriods[low - 1];
        return submitter is not null && submitter != personKey && (returnedBy is null || returnedBy == personKey);
    }

    static bool IsSubmittedOrAccepted(TaskPhase? state) => state is TaskPhase.Submitted or TaskPhase.Accepted;

    bool HasChainInState(TaskPhase state) => _chainCountByState[(int)state] > 0;

    void Apply(TaskStep step)
    {
        switch (step.Action)
        {
            case TaskAction.Create or TaskAction.Assign:
                if (step.Action == TaskAction.Assign)
                    Assignee = step.Assignee;
                if (State is null)
                    TransitionTo(step, TaskPhase.ToDo);
                break;
            case TaskAction.Pause when State is TaskPhase.Returned or TaskPhase.Skipped:
                // Tools send a pause when the user leaves the page, which must not change these states.
                break;
            case TaskAction.Start or TaskAction.Pause or TaskAction.Resume or TaskAction.Modify:
                if (
                    !IsSubmittedOrAccepted(State)
                    && State != TaskPhase.InWork
                    && !IsSubmittedOrAccepted(_defaultChain.State)
                )
                    TransitionTo(step, _defaultChain, TaskPhase.InWork);
                break;
            case TaskAction.Complete or TaskAction.Submit or TaskAction.Resubmit:
                Submit(step, GetOrAddChain(step));
                break;
            case TaskAction.Skip:
                Skip(step, GetOrAddChain(step));
                break;
            case TaskAction.MarkValid or TaskAction.MarkInvalid:
                ApplyVerdict(step, GetOrAddChain(step));
                break;
            case TaskAction.ReviewFix:
                (
                    step.SubmissionId is { } id ? _chainsById.GetValueOrDefault(id) ?? _defaultChain : _defaultChain
                ).MarkFixed(step);
                // A fix can arrive before the submission, and every task needs a state.
                if (State is null)
                    TransitionTo(step, TaskPhase.ToDo);
                break;
            case TaskAction.Prefill when !IsSubmittedOrAccepted(State):
                TransitionTo(step, TaskPhase.Submitted);
                break;
            case TaskAction.Reopen:
                _isReopened = true;
                SetState(_defaultChain, null);
                _reviewPeriods.Add((step.AtUs, null, null));
                if (State != TaskPhase.ToDo)
                    TransitionTo(step, TaskPhase.ToDo);
                break;
            case TaskAction.Delete:
                TransitionTo(step, TaskPhase.Deleted);
                break;
        }
    }

    /// <summary>Finds or creates the chain that a submission, skip or verdict belongs to.</summary>
    SubmissionChain GetOrAddChain(TaskStep step)
    {
        if (step.SubmissionId is not { } id)
            return step.Action.IsVerdict() && _defaultChain.Latest is null
                ? _lastSubmitted ?? _defaultChain
                : _defaultChain;
        if (!_chainsById.TryGetValue(id, out var chain))
            _chainsById.Add(id, chain = new SubmissionChain());
        if (chain.Latest is not null)
            return chain;
        if (step.Action is TaskAction.Submit or TaskAction.Complete or TaskAction.Skip)
            _annotators.Add(step.Person.Key);
        else if (_defaultChain.Latest is { } earlier)
        {
            chain.Adopt(earlier);
            _annotators.Add(earlier.Step.Person.Key);
            SetState(_defaultChain, null);
        }
        return chain;
    }

    void Submit(TaskStep step, SubmissionChain chain)
    {
        if (
            step.Action == TaskAction.Complete
                ? IsRedundant(step, chain)
                : !_isReopened && chain.FollowsOwnComplete(step)
        )
            return;
        Attempts.Add(chain.Submit(step));
        _reviewPeriods.Add((step.AtUs, step.Person.Key, null));
        FirstSubmission ??= step;
        (_lastSubmitted, _isReopened) = (chain, false);
        TransitionTo(step, chain, TaskPhase.Submitted);
    }

    /// <summary>
    /// Returns true if a <c>complete</c> action adds no new submission. Tools also send that action along with
    /// <c>submit</c>, and when a reviewer finishes after a verdict.
    /// </summary>
    bool IsRedundant(TaskStep complete, SubmissionChain chain) =>
        (!_isReopened && IsSubmittedOrAccepted(chain.State))
        || (chain == _defaultChain && IsSubmittedOrAccepted(SubmissionState))
        || (
            chain.LastVerdict is { } verdict
            && verdict.Person.Key == complete.Person.Key
            && !_changes.Any(c => c.Key == complete.Person.Key && c.AtUs > verdict.AtUs && c.AtUs <= complete.AtUs)
        );

    void Skip(TaskStep step, SubmissionChain chain)
    {
        if (chain.State != TaskPhase.Skipped)
            Attempts.Add(new TaskAttempt(step, null) { Outcome = TaskOutcome.Skipped });
        TransitionTo(step, chain, TaskPhase.Skipped);
    }

    void ApplyVerdict(TaskStep verdict, SubmissionChain chain)
    {
        var isReturned = verdict.Action == TaskAction.MarkInvalid;
        chain.ApplyVerdict(verdict);
        _isReopened = false;
        TransitionTo(verdict, chain, isReturned ? TaskPhase.Returned : TaskPhase.Accepted);
        // Other people still count as reviewers while another submission is waiting for a verdict.
        var returnedBy = isReturned && !HasChainInState(TaskPhase.Submitted) ? verdict.Person.Key : null;
        if (chain.Latest is { } latest)
            _reviewPeriods.Add((verdict.AtUs, latest.Step.Person.Key, returnedBy));
    }

    bool IsChangedByReviewer(TaskAttempt submission) =>
        _changes.Any(c =>
            c.AtUs > submission.Step.AtUs
            && c.AtUs <= submission.Verdict!.AtUs
            && c.Key != submission.Step.Person.Key
            && !_annotators.Contains(c.Key)
        );

    /// <summary>
    /// Sets a chain's state and records a transition, unless another chain keeps the task in its current state.
    /// </summary>
    void TransitionTo(TaskStep step, SubmissionChain chain, TaskPhase state)
    {
        SetState(chain, state);
        var overall = SubmissionState ?? state;
        if (overall == state || overall != State)
            TransitionTo(step, overall);
    }

    void TransitionTo(TaskStep step, TaskPhase state)
    {
        var isAccepted = state == TaskPhase.Accepted && State != state;
        var isAcceptedAgain = isAccepted && _wasAccepted && _chainsById.Count > 0;
        Transitions.Add(new TaskTransition(step.AtUs, State, state, step.Person.UserId, isAcceptedAgain));
        _wasAccepted |= isAccepted;
    }

    void SetState(SubmissionChain chain, TaskPhase? state)
    {
        if (chain.State is { } before)
            _chainCountByState[(int)before]--;
        if (state is { } after)
            _chainCountByState[(int)after]++;
        chain.State = state;
    }
}
