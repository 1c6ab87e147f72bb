using Pipeline.Faults.Harness;

namespace Pipeline.Faults.Requests;

/// <summary>
/// Compares the clients' responses with what is stored. Every accepted job must reach exactly one final state, with the
/// correct result or with a dead letter that has its cause and its bytes. A rejected job must leave nothing. The
/// results topic may repeat a result, but must never contradict it.
/// </summary>
sealed class JobChecks(RequestLedger ledger, JobState stored, Findings findings)
{
    const string NotRead = "not_read";

    readonly SentEventSets _outcomes = ledger.Attempts.Read();
    readonly ILookup<Guid, CancelResponse> _cancels = ledger.Cancels;
    readonly Dictionary<string, SentJob> _sent = ledger.Sent.ToDictionary(a => a.Digest);
    readonly Dictionary<string, StoredJob> _rows = stored.Rows.ToDictionary(r => r.Digest);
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

    StoredJob? RowOf(SentJob job) => _rows.GetValueOrDefault(job.Digest);

    bool IsAccepted(SentJob job) => _outcomes.Accepted.Contains(job.Mark);

    IEnumerable<SentJob> Accepted => ledger.Sent.Where(IsAccepted);

    void Empty(IEnumerable<SentJob> set, string what) =>
        findings.ExpectEmpty([.. set.Select(a => a.Mark)], what, "jobs");

    void CheckFinalStates(bool unreadEnds)
    {
        Empty(Accepted.Where(a => !stored.InTopic.Contains(a.Digest)), "were accepted and are not in the topic");
        Empty(
            Accepted.Where(a => a.Expected.End != ExpectedEnd.Conflict && RowOf(a) is null),
            "were accepted and have no row"
        );
        Empty(
            Accepted.Where(a => RowOf(a) is { } row && !JobTransitions.IsFinal(row.State)),
            "were accepted but have not finished"
        );
        // The other jobs have an unknown outcome. Those in the topic must run, and the rest are eventually abandoned.
        Empty(
            ledger.Sent.Where(a =>
                !IsAccepted(a)
                && RowOf(a) is { } row
                && !JobTransitions.IsFinal(row.State)
                && (unreadEnds || row.State != JobTransitions.Submitted || stored.InTopic.Contains(a.Digest))
            ),
            "have a row that is not in a final state"
        );
        foreach (
            var violation in stored
                .Rows.Select(r => (r.Id, Breach: JobTransitions.FindViolation(r), r.States))
                .Where(b => b.Breach is not null)
                .Take(3)
        )
            findings.Add($"job {violation.Id} {violation.Breach}: {string.Join(", ", violation.States)}");
    }

    void CheckRejected()
    {
        Empty(
            ledger.Sent.Where(a => _outcomes.Rejected.Contains(a.Mark) && a.Expected.End != ExpectedEnd.Rejected),
            "were rejected although they are valid"
        );
        Empty(
            ledger.Sent.Where(a =>
                a.Expected.End == ExpectedEnd.Rejected
                && (
                    IsAccepted(a)
                    || RowOf(a) is not null
                    || _deadLetters.Contains(a.Digest)
                    || stored.InTopic.Contains(a.Digest)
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
    bool IsUnread(SentJob job, StoredJob row) =>
        row.State == JobTransitions.Abandoned && row.Code == NotRead && !IsAccepted(job);

    void CheckResults()
    {
        Empty(
            ledger.Sent.Where(a =>
                RowOf(a) is { } row && JobTransitions.IsFinal(row.State) && !IsUnread(a, row) && !IsCorrect(a, row)
            ),
            "have a wrong result"
        );
    }

    bool IsCorrect(SentJob job, StoredJob row) =>
        row.State switch
        {
            JobTransitions.Completed => job.Expected.End == ExpectedEnd.Completed && row.Value == job.Expected.Value,
            JobTransitions.Abandoned => job.Expected.End == ExpectedEnd.Abandoned && row.Code == job.Expected.Code,
            _ => _cancels[job.Mark].Any(),
        };

    void CheckDeadLetters()
    {
        Empty(
            ledger.Sent.Where(a =>
                RowOf(a) is { State: JobTransitions.Abandoned, Code: not NotRead } row
                && !_deadLetters[a.Digest]
                    .Any(l => l.Fingerprint.EndsWith($":{row.Code}", StringComparison.Ordinal) && IsComplete(l, a))
            ),
            "were abandoned and have no dead letter with their bytes and their cause"
        );
        Empty(
            Accepted.Where(a =>
                a.Expected.End == ExpectedEnd.Conflict
                && !_deadLetters[a.Digest].Any(l => l.Reason == "conflicting_duplicate" && IsComplete(l, a))
            ),
            "conflict with another job but have no dead letter for the conflict"
        );
        // A record that is consumed while its job is abandoned as not_read becomes a dead letter, even if the job is
        // later resent and completes.
        Empty(
            ledger.Sent.Where(a =>
                _deadLetters[a.Digest].Any(l => l.Fingerprint != $"analysis:{NotRead}")
                && RowOf(a) is { State: JobTransitions.Completed }
            ),
            "were completed and are dead letters as well"
        );
        Empty(
            ledger.Sent.Where(a => a.Expected.End == ExpectedEnd.Conflict && RowOf(a) is not null),
            "took over the row of an earlier job"
        );
        findings.Expect(
            stored.DeadLetters.All(l => l.Digest is not null && _sent.ContainsKey(l.Digest)),
            "there are dead letters of jobs that were never sent"
        );
    }

    static bool IsComplete(RequestDeadLetter deadLetter, SentJob job) =>
        deadLetter.Id == job.Id && deadLetter.Message.Length > 0;

    void CheckTopic()
    {
        var resultsById = stored
            .Results.GroupBy(r => r.Id)
            .ToDictionary(r => r.Key, r => r.Select(a => a.Summary).Distinct().ToList());
        var different = resultsById.Where(t => t.Value.Count > 1).ToList();
        findings.Expect(
            different.Count == 0,
            $"{different.Count} jobs have contradicting results in the topic, such as {different.FirstOrDefault().Key}: {string.Join(" and ", different.FirstOrDefault().Value ?? [])}"
        );
        // A row's result must also be in the results topic.
        Empty(
            ledger.Sent.Where(a =>
                RowOf(a) is { State: JobTransitions.Completed or JobTransitions.Abandoned } row
                && !IsUnread(a, row)
                && !resultsById.ContainsKey(a.Id)
            ),
            "have a result that is not in the topic"
        );
        var values = stored.Results.Where(r => r.Value is not null).ToLookup(r => r.Id, r => r.Value);
        Empty(
            ledger.Sent.Where(a =>
                RowOf(a) is not null
                && values[a.Id].Any(v => a.Expected.End != ExpectedEnd.Completed || v != a.Expected.Value)
            ),
            "have a bad value in the results topic"
        );
    }

    void CheckCancels()
    {
        Empty(
            ledger.Sent.Where(a => _cancels[a.Mark].Contains(CancelResponse.Missing)),
            "were accepted and could not be found right after"
        );
        Empty(
            ledger.Sent.Where(a =>
                _cancels[a.Mark].Contains(CancelResponse.Cancelled)
                && RowOf(a) is not { State: JobTransitions.Cancelled }
            ),
            "were reported as cancelled but are not"
        );
        Empty(
            ledger.Sent.Where(a =>
                _cancels[a.Mark].Contains(CancelResponse.TooLate) && RowOf(a) is { State: JobTransitions.Cancelled }
            ),
            "were reported as finished but are cancelled"
        );
    }
}
