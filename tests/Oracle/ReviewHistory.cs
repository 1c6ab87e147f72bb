namespace Pipeline.Oracle;

/// <summary>A submission, and the verdict that counts for it.</summary>
sealed class Submission(OracleEvent e, Submission? of)
{
    public OracleEvent Event => e;

    /// <summary>The submission by another user that this one corrects.</summary>
    public Submission? Correction => of;

    public OracleEvent? Verdict { get; set; }

    /// <summary>Whether somebody else submitted or fixed the same work between this submission and its verdict.</summary>
    public bool IsRedone { get; set; }
}

/// <summary>The review history of one task, derived from its task_status events in order.</summary>
sealed class ReviewHistory
{
    /// <summary>Stands for a missing submission id.</summary>
    const string NoId = "";

    readonly IReadOnlyList<OracleEvent> _all;

    // Each of these is by submission id.
    readonly Dictionary<string, List<Submission>> _submissions = [];
    readonly Dictionary<string, string> _states = [];
    readonly Dictionary<string, OracleEvent> _verdicts = [];

    readonly HashSet<string> _annotators = [];
    readonly HashSet<Submission> _fixed = [];

    /// <summary>Submissions, verdicts and reopenings, with the submitter of the work that each leaves under review.</summary>
    readonly List<(OracleEvent Event, string? Submitter)> _handovers = [];

    /// <summary>Verdicts after which another submission still had none.</summary>
    readonly HashSet<OracleEvent> _withOthersWaiting = [];

    bool _isReopened;

    /// <param name="status">The task's task_status events in order, including anonymized erased ones.</param>
    /// <param name="all">All events of the task.</param>
    ReviewHistory(IEnumerable<OracleEvent> status, IReadOnlyList<OracleEvent> all, long? deletedAt)
    {
        _all = all;
        var state = "";
        foreach (var e in status)
            if (After(e, state) is var next && next != state)
                States.Add((e.At, state = next));
        if (deletedAt is { } at)
            States.Add((at, "deleted"));
    }

    public List<Submission> Submissions { get; } = [];

    public List<OracleEvent> Skips { get; } = [];

    /// <summary>Each change of the state.</summary>
    public List<(long At, string State)> States { get; } = [];

    /// <summary>The tasks that have had one id, oldest first.</summary>
    public static List<ReviewHistory> OfEachGeneration(
        IReadOnlyList<OracleEvent> status,
        IReadOnlyList<OracleEvent> all
    )
    {
        bool HasSuccessor(OracleEvent delete) =>
            status.Any(c =>
                c.IsReset
                && c.ReceivedAt > delete.ReceivedAt
                && c.At <= delete.At
                && status.Any(e => e.Action != "delete" && e.At < c.At)
            );
        var rest = status
            .Where(e => e.Action != "delete" || !HasSuccessor(e))
            .OrderBy(e => (e.At, e.Action == "delete", e.Action == "reopen", IsVerdict(e), !e.IsReset))
            .ThenBy(e => e, EventOrder.Instance)
            .ToList();
        var generations = new List<ReviewHistory>();
        while ((rest = [.. rest.SkipWhile(e => e.Action == "delete")]).Count > 0)
        {
            var count = 1 + rest.Skip(1).TakeWhile(e => e.Action != "delete" && !e.IsReset).Count();
            generations.Add(new ReviewHistory(rest[..count], all, rest.ElementAtOrDefault(count)?.At));
            rest = rest[count..];
        }
        return generations;
    }

    /// <summary>The task's state at that time, or null before its first event.</summary>
    public string? StateAt(long us) => States.Where(s => s.At < us).Select(s => s.State).LastOrDefault();

    public string OutcomeOf(Submission submission)
    {
        var (own, verdict) = (submission.Event, submission.Verdict!);
        if (verdict.Action == "mark_invalid")
            return "returned";
        var isChanged = _all.Any(e =>
            e.User != own.User && !_annotators.Contains(e.User) && IsChange(e, own.At, verdict.At)
        );
        return submission.IsRedone || isChanged ? "fixed" : "accepted";
    }

    /// <summary>Whether the user's time in the task at that moment counts as reviewing another user's work.</summary>
    public bool IsReviewing(string user, long before) =>
        !_annotators.Contains(user)
        && _handovers.LastOrDefault(h => h.Event.At < before) is { Submitter: { } submitter, Event: var e }
        && submitter != user
        && (e.Action != "mark_invalid" || e.User == user || _withOthersWaiting.Contains(e));

    /// <returns>The task's state after the event.</returns>
    string After(OracleEvent e, string state)
    {
        switch (e.Action)
        {
            case "create" or "assign" or "review_fix" when state.Length == 0:
                return "to do";
            case "pause" when state is "returned" or "skipped":
                return state;
            case "start"
            or "pause"
            or "resume"
            or "modify" when !IsSubmittedOrAccepted(state) && !IsSubmittedOrAccepted(StateOf(NoId)):
                return Set(NoId, "in work");
            case "prefill" when !IsSubmittedOrAccepted(state):
                return "submitted";
            case "review_fix":
                var id = e.SubmissionId is { } named && StateOf(named) is not null ? named : NoId;
                _fixed.UnionWith(SubmissionsOf(id).TakeLast(1).Where(s => s.Event.User != e.User));
                return state;
            case "reopen":
                _isReopened = true;
                _states.Remove(NoId);
                _handovers.Add((e, null));
                return "to do";
            case "skip" or "complete" or "submit" or "resubmit" or "mark_valid" or "mark_invalid":
                return AfterWork(e, IdOf(e)) ?? state;
            default:
                return state;
        }
    }

    /// <returns>Null if the event doesn't count.</returns>
    string? AfterWork(OracleEvent e, string id)
    {
        var own = SubmissionsOf(id);
        var last = own.LastOrDefault();
        if (e.Action == "skip")
        {
            if (StateOf(id) != "skipped")
                Skips.Add(e);
            return Set(id, "skipped");
        }
        if (IsVerdict(e))
        {
            if ((last?.Event.User == e.User ? last.Correction ?? last : last) is { } judged)
            {
                judged.Verdict = e;
                judged.IsRedone = judged.Event.User != last!.Event.User || _fixed.Contains(judged);
                _handovers.Add((e, last.Event.User));
            }
            if (_states.Any(s => s.Key != id && s.Value == "submitted"))
                _withOthersWaiting.Add(e);
            (_verdicts[id], _isReopened) = (e, false);
            return Set(id, e.Action == "mark_valid" ? "accepted" : "returned");
        }
        var isRepeated =
            e.Action == "complete"
                ? (!_isReopened && IsSubmittedOrAccepted(StateOf(id)))
                    || (id == NoId && IsSubmittedOrAccepted(Overall()))
                    || (
                        _verdicts.GetValueOrDefault(id) is { } v
                        && v.User == e.User
                        && !_all.Any(c => c.User == e.User && IsChange(c, v.At, e.At))
                    )
                : !_isReopened
                    && StateOf(id) == "submitted"
                    && last is { Verdict: null, Event.Action: "complete" }
                    && last.Event.User == e.User;
        if (isRepeated)
            return null;
        var corrected = last?.Event.User == e.User ? last.Correction : last;
        own.Add(new Submission(e, corrected is { Verdict: null } ? corrected : null));
        Submissions.Add(own[^1]);
        _handovers.Add((e, e.User));
        _isReopened = false;
        return Set(id, "submitted");
    }

    /// <summary>The submission id that the event applies to. A new id may take over work that has none.</summary>
    string IdOf(OracleEvent e)
    {
        var withoutId = SubmissionsOf(NoId).LastOrDefault();
        if (e.SubmissionId is not { } id)
            return IsVerdict(e) && withoutId is null ? Submissions.LastOrDefault()?.Event.SubmissionId ?? NoId : NoId;
        if (SubmissionsOf(id).Count > 0)
            return id;
        if (!IsVerdict(e) && e.Action != "resubmit")
            _annotators.Add(e.User);
        else if (withoutId is not null)
        {
            SubmissionsOf(id).Add(withoutId);
            _annotators.Add(withoutId.Event.User);
            _states.Remove(NoId);
        }
        return id;
    }

    string Set(string id, string state)
    {
        _states[id] = state;
        return Overall() ?? state;
    }

    string? Overall() =>
        _isReopened ? null : Array.Find<string>(["returned", "submitted", "accepted"], _states.ContainsValue);

    string? StateOf(string id) => _states.GetValueOrDefault(id);

    List<Submission> SubmissionsOf(string id) =>
        _submissions.TryGetValue(id, out var own) ? own : _submissions[id] = [];

    static bool IsSubmittedOrAccepted(string? state) => state is "submitted" or "accepted";

    static bool IsChange(OracleEvent e, long after, long until) =>
        e.Is("annotation", "create", "complete", "update", "modify", "delete") && e.At > after && e.At <= until;

    static bool IsVerdict(OracleEvent e) => e.Is("task_status", "mark_valid", "mark_invalid");
}
