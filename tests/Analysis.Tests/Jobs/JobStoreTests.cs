using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Support;

namespace Pipeline.Analysis.Tests.Jobs;

/// <summary>A job has one row and one result, however many processes write it.</summary>
public sealed class JobStoreTests
{
    static readonly TimeSpan Lease = TimeSpan.FromMinutes(1),
        Expired = TimeSpan.FromMilliseconds(1);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    internal static JobKey Key(string id) => new("default", id);

    internal static NewJob Task(string id, byte digest = 1) => new(Key(id), [digest], "sum", AnalysisPriority.Normal);

    internal static JobResult Result(string id, string result) =>
        new(
            Key(id),
            TaskState.Completed,
            $$"""{"value":{{result}}}""",
            null,
            """{"engine":"native","duration_ms":1.5}"""
        );

    internal static JobExecutionStore Process(Store store, string owner, TimeSpan? lease = null) =>
        new(store.Pool, owner, lease ?? Lease);

    static async Task<string> StateAsync(Store store, string id) =>
        (
            await store.Database.RowsAsync(
                $"SELECT concat_ws('|', array_to_string(states, ','), attempts, owner, error_code, result ->> 'value') FROM control.tasks WHERE request_id = '{id}'",
                r => r.GetString(0)
            )
        ).SingleOrDefault("none");

    [Fact]
    public async Task The_same_request_is_one_job_and_a_different_request_with_its_id_is_a_conflict()
    {
        await using var store = await Store.MigratedAsync();
        var requests = new JobSubmissionStore(store.Pool);
        Assert.True(await requests.SubmitAsync(Task("a"), Token) is (Submission.New, TaskState.Submitted, _));
        var (known, state, at) = await requests.SubmitAsync(Task("a"), Token);
        Assert.Equal((Submission.Known, TaskState.Submitted), (known, state));
        Assert.True(await requests.SubmitAsync(Task("a", 2), Token) is (Submission.Conflict, TaskState.Submitted, _));
        Assert.Equal(
            Submission.New,
            (await requests.SubmitAsync(Task("a") with { Key = new("other", "a") }, Token)).Submission
        );
        await requests.RemoveAsync(Task("a", 2), at, Token);
        Assert.Equal("1|0", (await StateAsync(store, "a' AND tenant = 'default")));
        await requests.RemoveAsync(Task("a"), at, Token);
        Assert.Equal("none", await StateAsync(store, "a' AND tenant = 'default"));
    }

    [Fact]
    public async Task Batches_do_not_scan_a_table_that_has_grown_since_its_first_jobs()
    {
        const int Batches = 12,
            BatchSize = 64,
            OtherJobs = 20_000;
        const string Grow = """
            INSERT INTO control.tasks (tenant, request_id, digest, algorithm, priority, state, states, entered, submitted_at)
            SELECT 'default', i, '', 'sum', 0, 7, '{}', '{}', now() FROM generate_series(1, $1) AS i
            """;
        const string RowsScanned = """
            SELECT CASE WHEN n_tup_upd >= $1 THEN seq_tup_read ELSE -1 END
            FROM pg_stat_user_tables WHERE relid = 'control.tasks'::regclass
            """;
        await using var store = await Store.MigratedAsync();
        var (process, results) = (Process(store, "p"), new JobResultStore(store.Pool));
        // PostgreSQL considers a cached plan from the sixth run on.
        for (var batch = 1; batch <= Batches; batch++)
        {
            if (batch == Batches)
                await store.Database.RowsAsync(Grow, _ => 0, OtherJobs);
            var ids = Enumerable.Range(0, BatchSize).Column(i => $"{batch}-{i}");
            await process.AdmitAsync(ids.Column(id => (Task(id), false)), Token);
            await process.AdmitAsync(ids.Column(id => (Task(id), true)), Token);
            Assert.Equal(BatchSize, await results.WriteAsync(ids.Column(id => Result(id, "1")), Token));
        }
        // A session reports its statistics when it ends.
        store.Pool.Clear();
        var scanned = await Until.TrueAsync(
            "the statistics include all batches",
            TimeSpan.FromSeconds(30),
            () => store.Database.ValueAsync<long>(RowsScanned, 2 * Batches * BatchSize),
            rows => rows >= 0
        );
        Assert.InRange(scanned, 0, OtherJobs - 1);
    }

    [Fact]
    public async Task A_late_error_of_an_unparsed_request_does_not_finish_the_job_that_replaced_it()
    {
        await using var store = await Store.MigratedAsync();
        var (process, results) = (Process(store, "p"), new JobResultStore(store.Pool));
        var invalid = Task("a", 0xAB) with { Algorithm = "", IsReplaceable = true };
        var error = new JobResult(Key("a"), TaskState.Abandoned, null, new("invalid_request", "", ""), null)
        {
            InvalidRequestDigest = "ab",
        };
        await process.AdmitAsync([(invalid, false)], Token);
        Assert.Equal(1, await results.WriteAsync([error], Token));
        Assert.Equal([Admission.Finished], await process.AdmitAsync([(invalid, false)], Token));

        Assert.Equal([Admission.Execute], await process.AdmitAsync([(Task("a"), true)], Token));
        Assert.Equal([Admission.Conflict], await process.AdmitAsync([(invalid, false)], Token));
        Assert.Equal(0, await results.WriteAsync([error], Token));
        Assert.Equal(1, await results.WriteAsync([error, Result("a", "5")], Token));
        Assert.Equal("1,2,4,7|1|p|5", await StateAsync(store, "a"));
    }

    [Fact]
    public async Task A_submission_that_the_broker_rejected_keeps_a_row_that_was_resubmitted()
    {
        await using var store = await Store.MigratedAsync();
        var requests = new JobSubmissionStore(store.Pool);
        var first = await requests.SubmitAsync(Task("a"), Token);
        var second = await requests.SubmitAsync(Task("a"), Token);
        Assert.Equal((Submission.New, Submission.Known), (first.Submission, second.Submission));
        // The second submission was produced and acknowledged, so the job must exist and keep its id.
        await requests.RemoveAsync(Task("a"), first.At, Token);
        Assert.Equal("1|0", await StateAsync(store, "a"));
        Assert.Equal(Submission.Conflict, (await requests.SubmitAsync(Task("a", 2), Token)).Submission);
        // A row that wasn't resubmitted is deleted. A row that a processor has read is not.
        var alone = await requests.SubmitAsync(Task("b"), Token);
        await requests.RemoveAsync(Task("b"), alone.At, Token);
        Assert.Equal("none", await StateAsync(store, "b"));
        var read = await requests.SubmitAsync(Task("c"), Token);
        await Process(store, "one").AdmitAsync([(Task("c"), true)], Token);
        await requests.RemoveAsync(Task("c"), read.At, Token);
        Assert.Equal("1,2,4|1|one", await StateAsync(store, "c"));
    }

    [Fact]
    public async Task A_job_runs_unless_it_has_finished_or_conflicts_or_another_process_started_it()
    {
        await using var store = await Store.MigratedAsync();
        var requests = new JobSubmissionStore(store.Pool);
        foreach (var id in (string[])["submitted", "cancelled", "conflict"])
            await requests.SubmitAsync(Task(id), Token);
        Assert.True(await requests.CancelAsync(Key("cancelled"), Token));
        Assert.False(await requests.CancelAsync(Key("cancelled"), Token));
        var (one, two) = (Process(store, "one"), Process(store, "two"));
        Assert.Equal([Admission.Execute], await two.AdmitAsync([(Task("begun"), true)], Token));
        Assert.Equal(
            [
                Admission.Execute,
                Admission.Execute,
                Admission.Execute,
                Admission.Finished,
                Admission.Conflict,
                Admission.Interrupted,
            ],
            await one.AdmitAsync(
                [
                    (Task("new"), true),
                    (Task("waits"), false),
                    (Task("submitted"), true),
                    (Task("cancelled"), true),
                    (Task("conflict", 9), true),
                    (Task("begun"), true),
                ],
                Token
            )
        );
        Assert.Equal(
            ["1,2,4|1|one", "1,2|0", "1,2,4|1|one", "1,9|0", "1|0", "1,2,4|1|two"],
            [
                await StateAsync(store, "new"),
                await StateAsync(store, "waits"),
                await StateAsync(store, "submitted"),
                await StateAsync(store, "cancelled"),
                await StateAsync(store, "conflict"),
                await StateAsync(store, "begun"),
            ]
        );
        // The same process reads it again after its batch failed. That is not a crash.
        Assert.Equal([Admission.Execute], await one.AdmitAsync([(Task("new"), true)], Token));
        Assert.Equal("1,2,4,2,4|2|one", await StateAsync(store, "new"));
    }

    [Fact]
    public async Task A_job_abandoned_as_unread_does_not_run_but_a_released_job_does()
    {
        await using var store = await Store.MigratedAsync();
        await new JobSubmissionStore(store.Pool).SubmitAsync(Task("unread"), Token);
        await System.Threading.Tasks.Task.Delay(20, Token);
        await new JobResultStore(store.Pool).AbandonUnreadAsync(Expired, Token);
        var (one, two) = (Process(store, "one"), Process(store, "two"));
        Assert.Equal(
            [Admission.TooLate, Admission.Execute],
            await one.AdmitAsync([(Task("unread"), true), (Task("begun"), true)], Token)
        );
        await two.ReleaseAsync([Key("begun")], Token);
        Assert.Equal([Admission.Interrupted], await two.AdmitAsync([(Task("begun"), true)], Token));
        await one.ReleaseAsync([Key("begun"), Key("unread"), Key("none")], Token);
        Assert.Equal([Admission.Execute], await two.AdmitAsync([(Task("begun"), true)], Token));
        Assert.Equal(
            ["1,8|0|not_read", "1,2,4,2,2,4|2|two"],
            [await StateAsync(store, "unread"), await StateAsync(store, "begun")]
        );
        // A job that another process took over, or that has finished, must stop.
        await new JobSubmissionStore(store.Pool).SubmitAsync(Task("ended"), Token);
        await new JobResultStore(store.Pool).WriteAsync([Result("ended", "1")], Token);
        Assert.Equal(
            [Key("begun"), Key("ended")],
            (await one.RenewAsync([Key("begun"), Key("ended")], Token)).OrderBy(k => k.RequestId)
        );
    }

    [Fact]
    public async Task A_job_abandoned_as_unread_starts_over_when_it_is_resubmitted()
    {
        await using var store = await Store.MigratedAsync();
        var (requests, results, one) = (
            new JobSubmissionStore(store.Pool),
            new JobResultStore(store.Pool),
            Process(store, "one")
        );
        foreach (var id in (string[])["a", "ended"])
            await requests.SubmitAsync(Task(id), Token);
        await results.WriteAsync(
            [new(Key("ended"), TaskState.Abandoned, null, new("timeout", "late", ""), null)],
            Token
        );
        await System.Threading.Tasks.Task.Delay(20, Token);
        await results.AbandonUnreadAsync(Expired, Token);
        Assert.True(await requests.IsAbandonedUnreadAsync(Task("a"), Token));
        Assert.False(await requests.IsAbandonedUnreadAsync(Task("a", 2), Token));
        Assert.True(await requests.SubmitAsync(Task("a", 2), Token) is (Submission.Conflict, TaskState.Abandoned, _));
        Assert.True(await requests.SubmitAsync(Task("ended"), Token) is (Submission.Known, TaskState.Abandoned, _));
        Assert.True(await requests.SubmitAsync(Task("a"), Token) is (Submission.Known, TaskState.Submitted, _));
        Assert.Equal(["1|0", "1,8|0|timeout"], [await StateAsync(store, "a"), await StateAsync(store, "ended")]);
        Assert.False(await requests.IsAbandonedUnreadAsync(Task("a"), Token));
        Assert.Equal([Admission.Execute], await one.AdmitAsync([(Task("a"), true)], Token));
    }

    [Fact]
    public async Task A_process_does_not_rerun_its_own_job_whose_result_is_not_stored_yet()
    {
        await using var store = await Store.MigratedAsync();
        var (one, two, withResult) = (Process(store, "one"), Process(store, "two"), Task("a") with { HasResult = true });
        Assert.Equal([Admission.Execute], await one.AdmitAsync([(withResult, true)], Token));
        Assert.Equal([Admission.Finished], await one.AdmitAsync([(withResult, true)], Token));
        Assert.Equal([Admission.Finished], await one.AdmitAsync([(withResult, false)], Token));
        Assert.Equal("1,2,4|1|one", await StateAsync(store, "a"));
        Assert.Equal([Admission.Interrupted], await two.AdmitAsync([(withResult, true)], Token));
        // After a release, the earlier result no longer counts.
        await one.ReleaseAsync([Key("a")], Token);
        Assert.Equal([Admission.Execute], await one.AdmitAsync([(withResult, true)], Token));
    }

    [Fact]
    public async Task The_final_state_is_recorded_beyond_the_limit_of_transitions()
    {
        await using var store = await Store.MigratedAsync();
        var one = Process(store, "one");
        for (var i = 0; i < 110; i++)
            await one.AdmitAsync([(Task("a"), true)], Token);
        await new JobResultStore(store.Pool).WriteAsync([Result("a", "1")], Token);
        var job = (await new JobReader(store.Pool).FindAsync(Key("a"), Token))!;
        Assert.Equal(
            ("completed", 202, "completed"),
            (job.Status, job.Transitions.Count, job.Transitions[^1].Status)
        );
    }

    [Fact]
    public async Task One_process_runs_a_job_and_another_takes_over_only_after_the_lease_expires()
    {
        await using var store = await Store.MigratedAsync();
        var (one, two, brief) = (Process(store, "one"), Process(store, "two"), Process(store, "brief", Expired));
        Assert.Equal(Claim.Missing, await one.ClaimAsync(Task("a"), false, Token));
        await one.AdmitAsync([(Task("a"), false), (Task("b"), false)], Token);
        Assert.Equal(Claim.Acquired, await one.ClaimAsync(Task("a"), false, Token));
        Assert.Equal(Claim.Leased, await two.ClaimAsync(Task("a"), true, Token));
        Assert.Equal(Claim.Acquired, await one.ClaimAsync(Task("a"), false, Token));
        Assert.Equal("1,2,3,4,3,4|2|one", await StateAsync(store, "a"));
        Assert.Equal(Claim.Acquired, await brief.ClaimAsync(Task("b"), false, Token));
        await System.Threading.Tasks.Task.Delay(20, Token);
        Assert.Equal(Claim.LeaseExpired, await two.ClaimAsync(Task("b"), false, Token));
        Assert.Equal(Claim.Acquired, await two.ClaimAsync(Task("b"), true, Token));
        Assert.Equal("1,2,3,4,3,4|2|two", await StateAsync(store, "b"));
        // The record is read again while its isolation message exists. A second message is created only later, when the
        // first may have been lost.
        Assert.Equal(
            [Admission.InterruptedInIsolation, Admission.Interrupted],
            await brief.AdmitAsync([(Task("b"), true), (Task("a"), true)], Token)
        );
        Assert.Equal("1,2,3,4,3,4|2|two", await StateAsync(store, "b"));
        await store.Database.RowsAsync(
            "UPDATE control.tasks SET tried_alone_at = tried_alone_at - interval '10 minutes'",
            _ => 0
        );
        Assert.Equal([Admission.Interrupted], await brief.AdmitAsync([(Task("b"), true)], Token));
        // The process that lost the lease can't record a retry.
        await brief.MarkRetryingAsync([Key("b")], Token);
        await two.MarkRetryingAsync([Key("b")], Token);
        Assert.Equal("1,2,3,4,3,4,5,6|2", await StateAsync(store, "b"));
        await new JobResultStore(store.Pool).WriteAsync([Result("b", "1")], Token);
        Assert.Equal(Claim.Finished, await one.ClaimAsync(Task("b"), true, Token));
        // The row belongs to a different request: the original was deleted and its id reused.
        Assert.Equal(Claim.Finished, await two.ClaimAsync(Task("a", 2), true, Token));
        Assert.Equal("1,2,3,4,3,4|2|one", await StateAsync(store, "a"));
    }

    [Fact]
    public async Task Concurrent_requests_with_one_id_give_one_job_and_conflicts_without_errors()
    {
        await using var store = await Store.MigratedAsync();
        var one = Process(store, "one");
        for (var n = 0; n < 20; n++)
        {
            var admissions = await System.Threading.Tasks.Task.WhenAll(
                Enumerable.Range(1, 6).Select(p => one.AdmitAsync([(Task($"{n}", (byte)p), true)], Token))
            );
            Assert.Equal(
                [Admission.Execute, .. Enumerable.Repeat(Admission.Conflict, 5)],
                admissions.Select(a => Assert.Single(a)).Order()
            );
        }
    }

    [Fact]
    public async Task Admission_waits_for_a_concurrent_insert_and_then_uses_that_row()
    {
        await using var store = await Store.MigratedAsync();
        await using var other = await store.Sessions.OpenConnectionAsync(Token);
        await using var transaction = await other.BeginTransactionAsync(Token);
        await using (
            var insert = new Npgsql.NpgsqlCommand(
                "INSERT INTO control.tasks (tenant, request_id, digest, algorithm, priority, state, states, entered, submitted_at) VALUES ('default', 'a', '\\x01', 'sum', 2, 1, '{1}', ARRAY[now()], now())",
                other
            )
        )
            await insert.ExecuteNonQueryAsync(Token);
        var admitting = Process(store, "one")
            .AdmitAsync([(Task("b"), true), (Task("a"), true), (Task("c"), false)], Token);
        while (
            await store.Database.ValueAsync<long>(
                "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"
            ) == 0
            && !admitting.IsCompleted
        )
            await System.Threading.Tasks.Task.Delay(10, Token);
        Assert.False(admitting.IsCompleted);
        await transaction.CommitAsync(Token);
        Assert.Equal([Admission.Execute, Admission.Execute, Admission.Execute], await admitting);
        Assert.Equal(
            ["1,2,4|1|one", "1,2,4|1|one", "1,2|0"],
            [await StateAsync(store, "a"), await StateAsync(store, "b"), await StateAsync(store, "c")]
        );
    }

    [Fact]
    public async Task A_lease_lasts_while_it_is_renewed_and_the_renewal_reports_a_cancellation()
    {
        await using var store = await Store.MigratedAsync();
        var (one, two) = (Process(store, "one", TimeSpan.FromSeconds(10)), Process(store, "two"));
        await one.AdmitAsync([(Task("a"), true), (Task("b"), true)], Token);
        for (var i = 0; i < 24; i++)
        {
            await System.Threading.Tasks.Task.Delay(500, Token);
            Assert.Empty(await one.RenewAsync([Key("a")], Token));
        }
        Assert.Equal(
            (Claim.Leased, Claim.LeaseExpired),
            (await two.ClaimAsync(Task("a"), false, Token), await two.ClaimAsync(Task("b"), false, Token))
        );
        await new JobSubmissionStore(store.Pool).CancelAsync(Key("b"), Token);
        Assert.Equal([Key("b")], await one.RenewAsync([Key("a"), Key("b")], Token));
    }

    [Fact]
    public async Task The_first_final_state_wins()
    {
        await using var store = await Store.MigratedAsync();
        var results = new JobResultStore(store.Pool);
        await Process(store, "one").AdmitAsync([(Task("a"), true), (Task("b"), true), (Task("c"), true)], Token);
        Assert.Equal(
            2,
            await results.WriteAsync(
                [
                    Result("a", "1"),
                    Result("a", "2"),
                    new(Key("b"), TaskState.Abandoned, null, new("timeout", "late", "/x"), null),
                    Result("unknown", "1"),
                ],
                Token
            )
        );
        Assert.Equal(0, await results.WriteAsync([Result("a", "3"), Result("b", "3")], Token));
        Assert.False(await new JobSubmissionStore(store.Pool).CancelAsync(Key("a"), Token));
        await new JobSubmissionStore(store.Pool).CancelAsync(Key("c"), Token);
        Assert.Equal(0, await results.WriteAsync([Result("c", "3")], Token));
        Assert.Equal(
            ["1,2,4,7|1|one|1", "1,2,4,8|1|one|timeout", "1,2,4,9|1|one"],
            [await StateAsync(store, "a"), await StateAsync(store, "b"), await StateAsync(store, "c")]
        );
        var job = (await new JobReader(store.Pool).FindAsync(Key("b"), Token))!;
        Assert.Equal(
            (new JobError("timeout", "late", "/x"), "abandoned", 4),
            (job.Error, job.Status, job.Transitions[^1].Sequence)
        );
        Assert.True(
            job.Transitions.Zip(job.Transitions.Skip(1)).All(t => t.First.At <= t.Second.At)
                && job.FinishedAt >= job.SubmittedAt
        );
    }

    [Fact]
    public async Task Jobs_that_have_not_changed_since_Kafka_lost_records_are_abandoned()
    {
        await using var store = await Store.MigratedAsync();
        var results = new JobResultStore(store.Pool);
        await Process(store, "one").AdmitAsync([(Task("before"), false)], Token);
        Assert.Equal(0, await results.AbandonLostAsync(TimeSpan.Zero, Token));
        await store.ExecuteAsync(
            """
            INSERT INTO control.incidents (topic, topic_id, partition, generation, is_event_topic, from_offset, to_offset)
            VALUES ('t', 'T', 0, 1, false, 0, 1)
            """
        );
        await Process(store, "one").AdmitAsync([(Task("after"), false)], Token);
        Assert.Equal(0, await results.AbandonLostAsync(TimeSpan.FromHours(1), Token));
        Assert.Equal(1, await results.AbandonLostAsync(TimeSpan.Zero, Token));
        Assert.Equal(
            ["1,2,8|0|not_read", "1,2|0"],
            [await StateAsync(store, "before"), await StateAsync(store, "after")]
        );
    }

    [Fact]
    public async Task Old_unread_jobs_are_abandoned_and_old_finished_jobs_are_deleted()
    {
        await using var store = await Store.MigratedAsync();
        var (requests, results) = (new JobSubmissionStore(store.Pool), new JobResultStore(store.Pool));
        await requests.SubmitAsync(Task("unread"), Token);
        await Process(store, "one").AdmitAsync([(Task("queued"), false)], Token);
        Assert.Equal(0, await results.AbandonUnreadAsync(TimeSpan.FromHours(1), Token));
        await System.Threading.Tasks.Task.Delay(20, Token);
        Assert.Equal(1, await results.AbandonUnreadAsync(Expired, Token));
        Assert.Equal("1,8|0|not_read", await StateAsync(store, "unread"));
        Assert.Equal(0, await results.DeleteFinishedAsync(TimeSpan.FromHours(1), Token));
        await System.Threading.Tasks.Task.Delay(20, Token);
        Assert.Equal(1, await results.DeleteFinishedAsync(Expired, Token));
        Assert.Equal(["none", "1,2|0"], [await StateAsync(store, "unread"), await StateAsync(store, "queued")]);
    }
}
