using Pipeline.Faults.Harness;

namespace Pipeline.Faults.Requests;

/// <summary>
/// Compares the clients' responses with what is stored. Every accepted job must reach exactly one final state, with the
/// correct result or with a dead letter that has its cause and its bytes. A rejected job must leave nothing. The
/// results topic may repeat a result, but must never contradict it.
/// </summary>
sealed class AnswerChecks(RequestLedger ledger, Answers stored, Findings findings)
{
    const string NotRead = "not_read";

    readonly Word _outcomes = ledger.Told.Read();
    readonly ILookup<Guid, CancelWord> _cancels = ledger.Cancels;
    readonly Dictionary<string, AskedRequest> _sent = ledger.Asked.ToDictionary(a => a.Digest);
    readonly Dictionary<string, TaskRow> _rows = stored.Rows.ToDictionary(r => r.Digest);
    readonly ILookup<string, RequestDeadLetter> _deadLetters = stored.DeadLetters.ToLookup(l => l.Digest ?? "");

    /// <param name="unreadEnds">Whether jobs whose record was never consumed are abandoned during the test. Otherwise,
    /// they may stay submitted.</param>
    public void Run(bool unreadEnds)
    {
        CheckFinalStates(unreadEnds);
        CheckRejected();
        CheckResults();
        CheckDeadLetters();
        CheckTopic();
        CheckCancels();
    }

    TaskRow? RowOf(AskedRequest job) => _rows.GetValueOrDefault(job.Digest);

    bool IsAccepted(AskedRequest job) => _outcomes.Ok.Contains(job.Mark);

    IEnumerable<AskedRequest> Accepted => ledger.Asked.Where(IsAccepted);

    void Empty(IEnumerable<AskedRequest> set, string what) =>
        findings.Empty([.. set.Select(a => a.Mark)], what, "jobs");

    void CheckFinalStates(bool unreadEnds)
    {
        Empty(Accepted.Where(a => !stored.Logged.Contains(a.Digest)), "were accepted and are not in the topic");
        Empty(
            Accepted.Where(a => a.Expected.Ending != Ending.Conflict && RowOf(a) is null),
            "were accepted and have no row"
        );
        Empty(
            Accepted.Where(a => RowOf(a) is { } row && !TaskChain.IsFinal(row.State)),
            "were accepted but have not finished"
        );
        // The other jobs have an unknown outcome. Those in the topic must run, and the rest are eventually abandoned.
        Empty(
            ledger.Asked.Where(a =>
                !IsAccepted(a)
                && RowOf(a) is { } row
                && !TaskChain.IsFinal(row.State)
                && (unreadEnds || row.State != TaskChain.Submitted || stored.Logged.Contains(a.Digest))
            ),
            "have a row that is not in a final state"
        );
        foreach (
            var violation in stored
                .Rows.Select(r => (r.Id, Breach: TaskChain.Breach(r), r.States))
                .Where(b => b.Breach is not null)
                .Take(3)
        )
            findings.Add($"job {violation.Id} {violation.Breach}: {string.Join(", ", violation.States)}");
    }

    void CheckRejected()
    {
        Empty(
            ledger.Asked.Where(a => _outcomes.Refused.Contains(a.Mark) && a.Expected.Ending != Ending.Refused),
            "were rejected although they are valid"
        );
        Empty(
            ledger.Asked.Where(a =>
                a.Expected.Ending == Ending.Refused
                && (
                    IsAccepted(a)
                    || RowOf(a) is not null
                    || _deadLetters.Contains(a.Digest)
                    || stored.Logged.Contains(a.Digest)
                )
            ),
            "should have been rejected but were accepted or stored"
        );
        findings.Expect(
            stored.Rows.All(r => _sent.ContainsKey(r.Digest)),
            $"{stored.Rows.Count(r => !_sent.ContainsKey(r.Digest))} rows belong to jobs that were never sent"
        );
    }

    /// <summary>
    /// A job whose record was never consumed may be abandoned only if it wasn't reported as accepted.
    /// </summary>
    bool IsUnread(AskedRequest job, TaskRow row) =>
        row.State == TaskChain.Abandoned && row.Code == NotRead && !IsAccepted(job);

    void CheckResults()
    {
        Empty(
            ledger.Asked.Where(a =>
                RowOf(a) is { } row && TaskChain.IsFinal(row.State) && !IsUnread(a, row) && !IsCorrect(a, row)
            ),
            "have a wrong result"
        );
    }

    bool IsCorrect(AskedRequest job, TaskRow row) =>
        row.State switch
        {
            TaskChain.Completed => job.Expected.Ending == Ending.Completed && row.Value == job.Expected.Value,
            TaskChain.Abandoned => job.Expected.Ending == Ending.Abandoned && row.Code == job.Expected.Code,
            _ => _cancels[job.Mark].Any(),
        };

    void CheckDeadLetters()
    {
        Empty(
            ledger.Asked.Where(a =>
                RowOf(a) is { State: TaskChain.Abandoned, Code: not NotRead } row
                && !_deadLetters[a.Digest]
                    .Any(l => l.Fingerprint.EndsWith($":{row.Code}", StringComparison.Ordinal) && IsComplete(l, a))
            ),
            "were abandoned and have no dead letter with their bytes and their cause"
        );
        Empty(
            Accepted.Where(a =>
                a.Expected.Ending == Ending.Conflict
                && !_deadLetters[a.Digest].Any(l => l.Reason == "conflicting_duplicate" && IsComplete(l, a))
            ),
            "conflict with another job but have no dead letter for the conflict"
        );
        // A record that is consumed while its job is abandoned as not_read becomes a dead letter, even if the job is
        // later resent and completes.
        Empty(
            ledger.Asked.Where(a =>
                _deadLetters[a.Digest].Any(l => l.Fingerprint != $"analysis:{NotRead}")
                && RowOf(a) is { State: TaskChain.Completed }
            ),
            "were completed and are dead letters as well"
        );
        Empty(
            ledger.Asked.Where(a => a.Expected.Ending == Ending.Conflict && RowOf(a) is not null),
            "took over the row of an earlier job"
        );
        findings.Expect(
            stored.DeadLetters.All(l => l.Digest is not null && _sent.ContainsKey(l.Digest)),
            "there are dead letters of jobs that were never sent"
        );
    }

    static bool IsComplete(RequestDeadLetter deadLetter, AskedRequest job) =>
        deadLetter.Id == job.Id && deadLetter.Message.Length > 0;

    void CheckTopic()
    {
        var resultsById = stored
            .Results.GroupBy(r => r.Id)
            .ToDictionary(r => r.Key, r => r.Select(a => a.Answer).Distinct().ToList());
        var different = resultsById.Where(t => t.Value.Count > 1).ToList();
        findings.Expect(
            different.Count == 0,
            $"{different.Count} jobs have contradicting results in the topic, such as {different.FirstOrDefault().Key}: {string.Join(" and ", different.FirstOrDefault().Value ?? [])}"
        );
        // A row's result must also be in the results topic.
        Empty(
            ledger.Asked.Where(a =>
                RowOf(a) is { State: TaskChain.Completed or TaskChain.Abandoned } row
                && !IsUnread(a, row)
                && !resultsById.ContainsKey(a.Id)
            ),
            "have a result that is not in the topic"
        );
        var values = stored.Results.Where(r => r.Value is not null).ToLookup(r => r.Id, r => r.Value);
        Empty(
            ledger.Asked.Where(a =>
                RowOf(a) is not null
                && values[a.Id].Any(v => a.Expected.Ending != Ending.Completed || v != a.Expected.Value)
            ),
            "have a bad value in the results topic"
        );
    }

    void CheckCancels()
    {
        Empty(
            ledger.Asked.Where(a => _cancels[a.Mark].Contains(CancelWord.Missing)),
            "were accepted and could not be found right after"
        );
        Empty(
            ledger.Asked.Where(a =>
                _cancels[a.Mark].Contains(CancelWord.Cancelled) && RowOf(a) is not { State: TaskChain.Cancelled }
            ),
            "were reported as cancelled but are not"
        );
        Empty(
            ledger.Asked.Where(a =>
                _cancels[a.Mark].Contains(CancelWord.TooLate) && RowOf(a) is { State: TaskChain.Cancelled }
            ),
            "were reported as finished but are cancelled"
        );
    }
}
