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

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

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
        Assert.True(await requests.SubmitAsync(Task("a"), Cancellation) is (Submission.New, TaskState.Submitted, _));
        var (known, state, at) = await requests.SubmitAsync(Task("a"), Cancellation);
        Assert.Equal((Submission.Known, TaskState.Submitted), (known, state));
        Assert.True(
            await requests.SubmitAsync(Task("a", 2), Cancellation) is (Submission.Conflict, TaskState.Submitted, _)
        );
        Assert.Equal(
            Submission.New,
            (await requests.SubmitAsync(Task("a") with { Key = new("other", "a") }, Cancellation)).Submission
        );
        await requests.RemoveAsync(Task("a", 2), at, Cancellation);
        Assert.Equal("1|0", (await StateAsync(store, "a' AND tenant = 'default")));
        await requests.RemoveAsync(Task("a"), at, Cancellation);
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
            await process.AdmitAsync(ids.Column(id => (Task(id), false)), Cancellation);
            await process.AdmitAsync(ids.Column(id => (Task(id), true)), Cancellation);
            Assert.Equal(BatchSize, await results.WriteAsync(ids.Column(id => Result(id, "1")), Cancellation));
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
        await process.AdmitAsync([(invalid, false)], Cancellation);
        Assert.Equal(1, await results.WriteAsync([error], Cancellation));
        Assert.Equal([Admission.Finished], await process.AdmitAsync([(invalid, false)], Cancellation));

        Assert.Equal([Admission.Execute], await process.AdmitAsync([(Task("a"), true)], Cancellation));
        Assert.Equal([Admission.Conflict], await process.AdmitAsync([(invalid, false)], Cancellation));
        Assert.Equal(0, await results.WriteAsync([error], Cancellation));
        Assert.Equal(1, await results.WriteAsync([error, Result("a", "5")], Cancellation));
        Assert.Equal("1,2,4,7|1|p|5", await StateAsync(store, "a"));
    }

    [Fact]
    public async Task A_submission_that_the_broker_rejected_keeps_a_row_that_was_resubmitted()
    {
        await using var store = await Store.MigratedAsync();
        var requests = new JobSubmissionStore(store.Pool);
        var first = await requests.SubmitAsync(Task("a"), Cancellation);
        var second = await requests.SubmitAsync(Task("a"), Cancellation);
        Assert.Equal((Submission.New, Submission.Known), (first.Submission, second.Submission));
        // The second submission was produced and acknowledged, so the job must exist and keep its id.
        await requests.RemoveAsync(Task("a"), first.At, Cancellation);
        Assert.Equal("1|0", await StateAsync(store, "a"));
        Assert.Equal(Submission.Conflict, (await requests.SubmitAsync(Task("a", 2), Cancellation)).Submission);
        // A row that wasn't resubmitted is deleted. A row that a processor has read is not.
        var alone = await requests.SubmitAsync(Task("b"), Cancellation);
        await requests.RemoveAsync(Task("b"), alone.At, Cancellation);
        Assert.Equal("none", await StateAsync(store, "b"));
        var read = await requests.SubmitAsync(Task("c"), Cancellation);
        await Process(store, "one").AdmitAsync([(Task("c"), true)], Cancellation);
        await requests.RemoveAsync(Task("c"), read.At, Cancellation);
        Assert.Equal("1,2,4|1|one", await StateAsync(store, "c"));
    }

    [Fact]
    public async Task A_job_runs_unless_it_has_finished_or_conflicts_or_another_process_started_it()
    {
        await using var store = await Store.MigratedAsync();
        var requests = new JobSubmissionStore(store.Pool);
        foreach (var id in (string[])["submitted", "cancelled", "conflict"])
            await requests.SubmitAsync(Task(id), Cancellation);
        Assert.True(await requests.CancelAsync(Key("cancelled"), Cancellation));
        Assert.False(await requests.CancelAsync(Key("cancelled"), Cancellation));
        var (one, two) = (Process(store, "one"), Process(store, "two"));
        Assert.Equal([Admission.Execute], await two.AdmitAsync([(Task("begun"), true)], Cancellation));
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
                Cancellation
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
        Assert.Equal([Admission.Execute], await one.AdmitAsync([(Task("new"), true)], Cancellation));
        Assert.Equal("1,2,4,2,4|2|one", await StateAsync(store, "new"));
    }

    [Fact]
    public async Task A_job_abandoned_as_unread_does_not_run_but_a_released_job_does()
    {
        await using var store = await Store.MigratedAsync();
        await new JobSubmissionStore(store.Pool).SubmitAsync(Task("unread"), Cancellation);
        await System.Threading.Tasks.Task.Delay(20, Cancellation);
        await new JobResultStore(store.Pool).AbandonUnreadAsync(Expired, Cancellation);
        var (one, two) = (Process(store, "one"), Process(store, "two"));
        Assert.Equal(
            [Admission.TooLate, Admission.Execute],
            await one.AdmitAsync([(Task("unread"), true), (Task("begun"), true)], Cancellation)
        );
        await two.ReleaseAsync([Key("begun")], Cancellation);
        Assert.Equal([Admission.Interrupted], await two.AdmitAsync([(Task("begun"), true)], Cancellation));
        await one.ReleaseAsync([Key("begun"), Key("unread"), Key("none")], Cancellation);
        Assert.Equal([Admission.Execute], await two.AdmitAsync([(Task("begun"), true)], Cancellation));
        Assert.Equal(
            ["1,8|0|not_read", "1,2,4,2,2,4|2|two"],
            [await StateAsync(store, "unread"), await StateAsync(store, "begun")]
        );
        // A job that another process took over, or that has finished, must stop.
        await new JobSubmissionStore(store.Pool).SubmitAsync(Task("ended"), Cancellation);
        await new JobResultStore(store.Pool).WriteAsync([Result("ended", "1")], Cancellation);
        Assert.Equal(
            [Key("begun"), Key("ended")],
            (await one.RenewAsync([Key("begun"), Key("ended")], Cancellation)).OrderBy(k => k.RequestId)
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
            await requests.SubmitAsync(Task(id), Cancellation);
        await results.WriteAsync(
            [new(Key("ended"), TaskState.Abandoned, null, new("timeout", "late", ""), null)],
            Cancellation
        );
        await System.Threading.Tasks.Task.Delay(20, Cancellation);
        await results.AbandonUnreadAsync(Expired, Cancellation);
        Assert.True(await requests.IsAbandonedUnreadAsync(Task("a"), Cancellation));
        Assert.False(await requests.IsAbandonedUnreadAsync(Task("a", 2), Cancellation));
        Assert.True(
            await requests.SubmitAsync(Task("a", 2), Cancellation) is (Submission.Conflict, TaskState.Abandoned, _)
        );
        Assert.True(
            await requests.SubmitAsync(Task("ended"), Cancellation) is (Submission.Known, TaskState.Abandoned, _)
        );
        Assert.True(await requests.SubmitAsync(Task("a"), Cancellation) is (Submission.Known, TaskState.Submitted, _));
        Assert.Equal(["1|0", "1,8|0|timeout"], [await StateAsync(store, "a"), await StateAsync(store, "ended")]);
        Assert.False(await requests.IsAbandonedUnreadAsync(Task("a"), Cancellation));
        Assert.Equal([Admission.Execute], await one.AdmitAsync([(Task("a"), true)], Cancellation));
    }

    [Fact]
    public async Task A_process_does_not_rerun_its_own_job_whose_result_is_not_stored_yet()
    {
        await using var store = await Store.MigratedAsync();
        var (one, two, withResult) = (
            Process(store, "one"),
            Process(store, "two"),
            Task("a") with
            {
                HasResult = true,
            }
        );
        Assert.Equal([Admission.Execute], await one.AdmitAsync([(withResult, true)], Cancellation));
        Assert.Equal([Admission.Finished], await one.AdmitAsync([(withResult, true)], Cancellation));
        Assert.Equal([Admission.Finished], await one.AdmitAsync([(withResult, false)], Cancellation));
        Assert.Equal("1,2,4|1|one", await StateAsync(store, "a"));
        Assert.Equal([Admission.Interrupted], await two.AdmitAsync([(withResult, true)], Cancellation));
        // After a release, the earlier result no longer counts.
        await one.ReleaseAsync([Key("a")], Cancellation);
        Assert.Equal([Admission.Execute], await one.AdmitAsync([(withResult, true)], Cancellation));
    }

    [Fact]
    public async Task The_final_state_is_recorded_beyond_the_limit_of_transitions()
    {
        await using var store = await Store.MigratedAsync();
        var one = Process(store, "one");
        for (var i = 0; i < 110; i++)
            await one.AdmitAsync([(Task("a"), true)], Cancellation);
        await new JobResultStore(store.Pool).WriteAsync([Result("a", "1")], Cancellation);
        var job = (await new JobReader(store.Pool).FindAsync(Key("a"), Cancellation))!;
        Assert.Equal(("completed", 202, "completed"), (job.Status, job.Transitions.Count, job.Transitions[^1].Status));
    }

    [Fact]
    public async Task One_process_runs_a_job_and_another_takes_over_only_after_the_lease_expires()
    {
        await using var store = await Store.MigratedAsync();
        var (one, two, brief) = (Process(store, "one"), Process(store, "two"), Process(store, "brief", Expired));
        Assert.Equal(Claim.Missing, await one.ClaimAsync(Task("a"), false, Cancellation));
        await one.AdmitAsync([(Task("a"), false), (Task("b"), false)], Cancellation);
        Assert.Equal(Claim.Acquired, await one.ClaimAsync(Task("a"), false, Cancellation));
        Assert.Equal(Claim.Leased, await two.ClaimAsync(Task("a"), true, Cancellation));
        Assert.Equal(Claim.Acquired, await one.ClaimAsync(Task("a"), false, Cancellation));
        Assert.Equal("1,2,3,4,3,4|2|one", await StateAsync(store, "a"));
        Assert.Equal(Claim.Acquired, await brief.ClaimAsync(Task("b"), false, Cancellation));
        await System.Threading.Tasks.Task.Delay(20, Cancellation);
        Assert.Equal(Claim.LeaseExpired, await two.ClaimAsync(Task("b"), false, Cancellation));
        Assert.Equal(Claim.Acquired, await two.ClaimAsync(Task("b"), true, Cancellation));
        Assert.Equal("1,2,3,4,3,4|2|two", await StateAsync(store, "b"));
        // The record is read again while its isolation message exists. A second message is created only later, when the
        // first may have been lost.
        Assert.Equal(
            [Admission.InterruptedInIsolation, Admission.Interrupted],
            await brief.AdmitAsync([(Task("b"), true), (Task("a"), true)], Cancellation)
        );
        Assert.Equal("1,2,3,4,3,4|2|two", await StateAsync(store, "b"));
        await store.Database.RowsAsync(
            "UPDATE control.tasks SET tried_alone_at = tried_alone_at - interval '10 minutes'",
            _ => 0
        );
        Assert.Equal([Admission.Interrupted], await brief.AdmitAsync([(Task("b"), true)], Cancellation));
        // The process that lost the lease can't record a retry.
        await brief.MarkRetryingAsync([Key("b")], Cancellation);
        await two.MarkRetryingAsync([Key("b")], Cancellation);
        Assert.Equal("1,2,3,4,3,4,5,6|2", await StateAsync(store, "b"));
        await new JobResultStore(store.Pool).WriteAsync([Result("b", "1")], Cancellation);
        Assert.Equal(Claim.Finished, await one.ClaimAsync(Task("b"), true, Cancellation));
        // The row belongs to a different request: the original was deleted and its id reused.
        Assert.Equal(Claim.Finished, await two.ClaimAsync(Task("a", 2), true, Cancellation));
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
                Enumerable.Range(1, 6).Select(p => one.AdmitAsync([(Task($"{n}", (byte)p), true)], Cancellation))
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
        await using var other = await store.Sessions.OpenConnectionAsync(Cancellation);
        await using var transaction = await other.BeginTransactionAsync(Cancellation);
        await using (
            var insert = new Npgsql.NpgsqlCommand(
                "INSERT INTO control.tasks (tenant, request_id, digest, algorithm, priority, state, states, entered, submitted_at) VALUES ('default', 'a', '\\x01', 'sum', 2, 1, '{1}', ARRAY[now()], now())",
                other
            )
        )
            await insert.ExecuteNonQueryAsync(Cancellation);
        var admitting = Process(store, "one")
            .AdmitAsync([(Task("b"), true), (Task("a"), true), (Task("c"), false)], Cancellation);
        while (
            await store.Database.ValueAsync<long>(
                "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"
            ) == 0
            && !admitting.IsCompleted
        )
            await System.Threading.Tasks.Task.Delay(10, Cancellation);
        Assert.False(admitting.IsCompleted);
        await transaction.CommitAsync(Cancellation);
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
        await one.AdmitAsync([(Task("a"), true), (Task("b"), true)], Cancellation);
        for (var i = 0; i < 24; i++)
        {
            await System.Threading.Tasks.Task.Delay(500, Cancellation);
            Assert.Empty(await one.RenewAsync([Key("a")], Cancellation));
        }
        Assert.Equal(
            (Claim.Leased, Claim.LeaseExpired),
            (await two.ClaimAsync(Task("a"), false, Cancellation), await two.ClaimAsync(Task("b"), false, Cancellation))
        );
        await new JobSubmissionStore(store.Pool).CancelAsync(Key("b"), Cancellation);
        Assert.Equal([Key("b")], await one.RenewAsync([Key("a"), Key("b")], Cancellation));
    }

    [Fact]
    public async Task The_first_final_state_wins()
    {
        await using var store = await Store.MigratedAsync();
        var results = new JobResultStore(store.Pool);
        await Process(store, "one").AdmitAsync([(Task("a"), true), (Task("b"), true), (Task("c"), true)], Cancellation);
        Assert.Equal(
            2,
            await results.WriteAsync(
                [
                    Result("a", "1"),
                    Result("a", "2"),
                    new(Key("b"), TaskState.Abandoned, null, new("timeout", "late", "/x"), null),
                    Result("unknown", "1"),
                ],
                Cancellation
            )
        );
        Assert.Equal(0, await results.WriteAsync([Result("a", "3"), Result("b", "3")], Cancellation));
        Assert.False(await new JobSubmissionStore(store.Pool).CancelAsync(Key("a"), Cancellation));
        await new JobSubmissionStore(store.Pool).CancelAsync(Key("c"), Cancellation);
        Assert.Equal(0, await results.WriteAsync([Result("c", "3")], Cancellation));
        Assert.Equal(
            ["1,2,4,7|1|one|1", "1,2,4,8|1|one|timeout", "1,2,4,9|1|one"],
            [await StateAsync(store, "a"), await StateAsync(store, "b"), await StateAsync(store, "c")]
        );
        var job = (await new JobReader(store.Pool).FindAsync(Key("b"), Cancellation))!;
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
        await Process(store, "one").AdmitAsync([(Task("before"), false)], Cancellation);
        Assert.Equal(0, await results.AbandonLostAsync(TimeSpan.Zero, Cancellation));
        await store.ExecuteAsync(
            """
            INSERT INTO control.incidents (topic, topic_id, partition, generation, is_event_topic, from_offset, to_offset)
            VALUES ('t', 'T', 0, 1, false, 0, 1)
            """
        );
        await Process(store, "one").AdmitAsync([(Task("after"), false)], Cancellation);
        Assert.Equal(0, await results.AbandonLostAsync(TimeSpan.FromHours(1), Cancellation));
        Assert.Equal(1, await results.AbandonLostAsync(TimeSpan.Zero, Cancellation));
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
        await requests.SubmitAsync(Task("unread"), Cancellation);
        await Process(store, "one").AdmitAsync([(Task("queued"), false)], Cancellation);
        Assert.Equal(0, await results.AbandonUnreadAsync(TimeSpan.FromHours(1), Cancellation));
        await System.Threading.Tasks.Task.Delay(20, Cancellation);
        Assert.Equal(1, await results.AbandonUnreadAsync(Expired, Cancellation));
        Assert.Equal("1,8|0|not_read", await StateAsync(store, "unread"));
        Assert.Equal(0, await results.DeleteFinishedAsync(TimeSpan.FromHours(1), Cancellation));
        await System.Threading.Tasks.Task.Delay(20, Cancellation);
        Assert.Equal(1, await results.DeleteFinishedAsync(Expired, Cancellation));
        Assert.Equal(["none", "1,2|0"], [await StateAsync(store, "unread"), await StateAsync(store, "queued")]);
    }
}
