using Pipeline.Faults.Harness;
using Pipeline.Faults.Requests;

namespace Pipeline.Faults;

/// <summary>Tests the checks for analysis jobs, by giving each one the violation that it must detect.</summary>
[Slow]
public sealed class JobChecksTests
{
    static readonly DateTime At = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    readonly RequestTraffic _valid = new(new Random(1), new RequestShape { InvalidShare = 0, UnreadableShare = 0 });
    readonly RequestTraffic _invalid = new(new Random(2), new RequestShape { InvalidShare = 1, UnreadableShare = 0 });
    readonly RequestTraffic _unreadable = new(new Random(3), new RequestShape { UnreadableShare = 1 });
    readonly RequestLedger _ledger = new();
    readonly List<StoredJob> _rows = [];
    readonly List<RequestDeadLetter> _deadLetters = [];
    readonly List<TopicResult> _results = [];
    readonly HashSet<string> _inTopic = [];

    [Fact]
    public void Jobs_with_their_expected_outcomes_pass_the_checks()
    {
        Complete(Submit(_valid, SendOutcome.Accepted));
        Complete(Submit(_valid, SendOutcome.Unknown));
        Submit(_valid, SendOutcome.Unknown, isInTopic: false);
        Submit(_unreadable, SendOutcome.Rejected, isInTopic: false);
        Abandon(Submit(_invalid, SendOutcome.Accepted));
        var first = Submit(_valid, SendOutcome.Accepted);
        Complete(first);
        AddDeadLetter(
            Register(_valid.Conflicting(first, byHttp: false), SendOutcome.Accepted, isInTopic: true),
            "conflicting_duplicate",
            "conflicting_duplicate"
        );
        Register(_valid.Conflicting(first, byHttp: true), SendOutcome.Rejected, isInTopic: false);
        var cancelled = Submit(_valid, SendOutcome.Accepted);
        _ledger.Cancel(cancelled, CancelResponse.Cancelled);
        _rows.Add(Row(cancelled, [1, 2, 9]));
        // This row's record never reached the topic, and its client got no response. It stays submitted until it is
        // abandoned a day later.
        _rows.Add(Row(Submit(_valid, SendOutcome.Unknown, isInTopic: false), [1]));
        Assert.Empty(Findings());
    }

    [Fact]
    public void An_accepted_job_without_a_row_a_final_state_or_a_record_is_detected()
    {
        var lost = Submit(_valid, SendOutcome.Accepted);
        Assert.Contains(lost.Id, AssertFinding("have no row"), StringComparison.Ordinal);
        _rows.Add(Row(lost, [1, 2, 4]));
        Assert.Contains(lost.Id, AssertFinding("were accepted but have not finished"), StringComparison.Ordinal);
        Submit(_valid, SendOutcome.Accepted, isInTopic: false);
        AssertFinding("are not in the topic");
    }

    [Fact]
    public void An_unfinished_job_with_an_unknown_submission_outcome_is_detected()
    {
        _rows.Add(Row(Submit(_valid, SendOutcome.Unknown), [1, 2]));
        Assert.Contains("have a row that is not in a final state", Assert.Single(Findings()), StringComparison.Ordinal);
        _rows[0] = Row(Submit(_valid, SendOutcome.Unknown, isInTopic: false), [1]);
        Assert.Empty(Findings());
        Assert.Contains(
            "have a row that is not in a final state",
            Assert.Single(Findings(unreadEnds: true)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_wrong_result_and_a_completed_invalid_job_are_detected()
    {
        var wrong = Submit(_valid, SendOutcome.Accepted);
        Complete(wrong, wrong.Expected.Value + 1);
        AssertFinding("have a wrong result");
        AssertFinding("have a bad value in the results topic");
        _rows.Clear();
        _results.Clear();
        Complete(Submit(_invalid, SendOutcome.Accepted));
        AssertFinding("have a wrong result");
    }

    [Fact]
    public void An_accepted_job_that_is_abandoned_as_not_read_is_detected()
    {
        _rows.Add(Row(Submit(_valid, SendOutcome.Accepted), [1, 8], code: "not_read"));
        AssertFinding("have a wrong result");
    }

    [Fact]
    public void A_contradicting_result_is_detected_and_a_repeated_result_is_allowed()
    {
        var job = Submit(_valid, SendOutcome.Accepted);
        Complete(job);
        _results.Add(_results[0]);
        Assert.Empty(Findings());
        _results.Add(new TopicResult(job.Id, "abandoned timeout", null));
        Assert.Contains(job.Id, Assert.Single(Findings()), StringComparison.Ordinal);
    }

    [Fact]
    public void An_abandoned_job_without_a_matching_dead_letter_is_detected()
    {
        var job = Submit(_invalid, SendOutcome.Accepted);
        Abandon(job);
        var deadLetter = Assert.Single(_deadLetters);
        foreach (
            var other in (RequestDeadLetter?[])
                [
                    null,
                    deadLetter with
                    {
                        Digest = null,
                    },
                    deadLetter with
                    {
                        Fingerprint = "engine:timeout",
                    },
                    deadLetter with
                    {
                        Message = "",
                    },
                    deadLetter with
                    {
                        Id = "other",
                    },
                ]
        )
        {
            _deadLetters.Clear();
            _deadLetters.AddRange(other is null ? [] : [other]);
            AssertFinding("have no dead letter with their bytes and their cause");
        }
    }

    [Fact]
    public void A_completed_job_with_a_dead_letter_and_a_conflict_without_one_are_detected()
    {
        var first = Submit(_valid, SendOutcome.Accepted);
        Complete(first);
        AddDeadLetter(first, "retries_exhausted", "engine:timeout");
        AssertFinding("were completed and are dead letters as well");
        _deadLetters.Clear();
        var second = Register(_valid.Conflicting(first, byHttp: false), SendOutcome.Accepted, isInTopic: true);
        AssertFinding("no dead letter for the conflict");
        _rows[0] = Row(second, [1, 2, 4, 7], second.Expected.Value);
        AssertFinding("took over the row of an earlier job");
    }

    [Fact]
    public void An_unreadable_job_that_gets_through_and_a_rejected_valid_job_are_detected()
    {
        Submit(_unreadable, SendOutcome.Rejected, isInTopic: true);
        AssertFinding("should have been rejected but were accepted or stored");
        _inTopic.Clear();
        Submit(_unreadable, SendOutcome.Accepted, isInTopic: false);
        AssertFinding("should have been rejected but were accepted or stored");
        Submit(_valid, SendOutcome.Rejected, isInTopic: false);
        AssertFinding("were rejected although they are valid");
    }

    [Fact]
    public void A_job_that_was_never_sent_is_detected()
    {
        _rows.Add(Row(_valid.Next(byHttp: false), [1, 2, 4, 7]));
        AssertFinding("belong to jobs that were never sent");
    }

    [Theory]
    [InlineData(new short[] { 2, 4, 7 }, "does not begin with submitted")]
    [InlineData(new short[] { 1, 2, 4, 7, 7 }, "went on after its end")]
    [InlineData(new short[] { 1, 2, 4, 7, 2, 4, 7 }, "went on after its end")]
    [InlineData(new short[] { 1, 2, 5, 7 }, "went from 2 to 5")]
    [InlineData(new short[] { 1, 3, 4, 7 }, "went from 1 to 3")]
    public void Invalid_state_transitions_are_detected(short[] states, string violation)
    {
        var job = Submit(_valid, SendOutcome.Accepted);
        Complete(job);
        _rows[0] = _rows[0] with { States = states, Entered = [.. states.Select(_ => At)] };
        AssertFinding(violation);
        _rows[0] = Row(job, [1, 2, 4, 5, 6, 3, 4, 3, 4, 2, 4, 7], job.Expected.Value);
        Assert.Empty(Findings());
        _rows[0] = _rows[0] with { Entered = [.. _rows[0].Entered.Select((at, i) => at.AddSeconds(-2 * i))] };
        AssertFinding("has times that do not grow");
    }

    [Fact]
    public void A_final_state_that_contradicts_the_cancel_response_is_detected()
    {
        var job = Submit(_valid, SendOutcome.Accepted);
        Complete(job);
        _ledger.Cancel(job, CancelResponse.Cancelled);
        AssertFinding("were reported as cancelled but are not");
        var ended = Submit(_valid, SendOutcome.Accepted);
        _ledger.Cancel(ended, CancelResponse.TooLate);
        _rows.Add(Row(ended, [1, 2, 9]));
        AssertFinding("were reported as finished but are cancelled");
        // No client cancelled this job.
        _rows.Add(Row(Submit(_valid, SendOutcome.Accepted), [1, 9]));
        AssertFinding("have a wrong result");
    }

    SentJob Submit(RequestTraffic traffic, SendOutcome outcome, bool isInTopic = true) =>
        Register(traffic.Next(byHttp: !isInTopic || traffic == _unreadable), outcome, isInTopic);

    SentJob Register(SentJob job, SendOutcome outcome, bool isInTopic)
    {
        _ledger.Register(job);
        _ledger.Attempts.Write(job.Mark, outcome);
        if (isInTopic)
            _inTopic.Add(job.Digest);
        return job;
    }

    void Complete(SentJob job, double? value = null)
    {
        value ??= job.Expected.Value;
        _rows.Add(Row(job, [1, 2, 4, 7], value));
        _results.Add(new TopicResult(job.Id, $"completed {value}", value));
    }

    void Abandon(SentJob job)
    {
        _rows.Add(Row(job, [1, 2, 4, 8], code: job.Expected.Code));
        _results.Add(new TopicResult(job.Id, $"abandoned {job.Expected.Code}", null));
        AddDeadLetter(job, "analysis_refused", $"engine:{job.Expected.Code}");
    }

    void AddDeadLetter(SentJob job, string reason, string fingerprint) =>
        _deadLetters.Add(new RequestDeadLetter(job.Id, job.Digest, reason, fingerprint, "because"));

    static StoredJob Row(SentJob job, short[] states, double? value = null, string? code = null) =>
        new(job.Id, job.Digest, states[^1], states, [.. states.Select((_, i) => At.AddSeconds(i))], value, code);

    /// <returns>The only finding that contains the text. There may be other findings.</returns>
    string AssertFinding(string what) => Assert.Single(Findings(), f => f.Contains(what, StringComparison.Ordinal));

    IReadOnlyList<string> Findings(bool unreadEnds = false)
    {
        var findings = new Findings();
        new JobChecks(_ledger, new JobState(_rows, _deadLetters, _results, _inTopic), findings).Run(unreadEnds);
        return findings.List;
    }
}
