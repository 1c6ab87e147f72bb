using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.Schedules;
using Pipeline.Analysis.Schedules.Points;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Contracts.Analysis;
using Pipeline.Features;
using Pipeline.Features.People.Team;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Analysis.Tests.Schedules;

public sealed class ScheduledRunsTests
{
    static readonly DateTime Due = new(2026, 11, 22, 4, 20, 0, DateTimeKind.Utc);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static NewJob Task(string id) => new(new JobKey("default", id), [1], "kmeans", AnalysisPriority.Low);

    static ScheduledRun Run(string? user = null, string? project = "p") => new("styles", Due, project, user);

    static Task ExecuteAsync(Store store, string sql) => store.Database.RowsAsync(sql, _ => 0);

    static Task MembersAsync(Store store, params string[] users) =>
        ExecuteAsync(
            store,
            $"INSERT INTO rev_1.members (tenant, project_id, user_id) SELECT 'default', 'p', unnest(ARRAY[{string.Join(", ", users.Select(u => $"'{u}'"))}])"
        );

    static Task EndAsync(Store store, string id, TaskState state = TaskState.Completed) =>
        new JobResultStore(store.Pool).WriteAsync(
            [
                new JobResult(
                    new JobKey("default", id),
                    state,
                    state == TaskState.Completed ? """{"value":1}""" : null,
                    null,
                    """{"rows":["x"]}"""
                ),
            ],
            Cancellation
        );

    static readonly Schedule Styles = ScheduleFile.Parse(
        "- { name: styles, algorithm: kmeans, cron: '0 4 * * *', input: { metric: user_features, window: 7d, each: project } }",
        "schedules.yaml"
    )[0];

    static async Task<IReadOnlySet<JobKey>> SubmitAsync(
        Store store,
        string id,
        ScheduledRun run,
        bool isComplete = true
    ) =>
        (
            await new ScheduledRuns(
                store.Pool,
                new PersonMerges(store.Pool),
                StoredBlocks.CreateReader(store.Pool)
            ).SubmitAsync(Styles, isComplete, Due, [(Task(id), run)], Cancellation)
        )!;

    [Fact]
    public async Task A_person_gets_a_run_in_a_project_where_only_their_merged_id_worked()
    {
        await using var store = await Store.MigratedAsync();
        await MembersAsync(store, "guest");
        Assert.Empty(await SubmitAsync(store, "before", Run("ada")));
        await ExecuteAsync(
            store,
            "INSERT INTO control.people (tenant, user_id, person_id, merged_into) VALUES ('default', 'guest', 'ada', 'ada')"
        );
        Assert.Single(await SubmitAsync(store, "after", Run("ada")));
        Assert.Equal(
            ("p", "ada"),
            await new ScheduledRuns(
                store.Pool,
                new PersonMerges(store.Pool),
                StoredBlocks.CreateReader(store.Pool)
            ).ResolveIdsAsync("default", "p", "guest", Cancellation)
        );
    }

    [Fact]
    public async Task Groups_that_were_read_before_an_erasure_finished_are_not_stored()
    {
        await using var store = await Store.MigratedAsync();
        var runs = new ScheduledRuns(store.Pool, new PersonMerges(store.Pool), StoredBlocks.CreateReader(store.Pool));
        var schedule = ScheduleFile.Parse(
            "- { name: s, algorithm: sum, cron: '0 4 * * *', input: { name: e, window: 7d, each: data.k } }",
            "schedules.yaml"
        )[0];
        var run = new ScheduledRun("s", Due, null, null, "v", "data.k=v");
        var job = schedule.Request(run).Job;
        var readAt = await store.Pool.Command("SELECT clock_timestamp()").SingleAsync<DateTime>(Cancellation);
        await SubmitAsync(store, "running", Run());
        await new ErasureRequests(store.Pool).CreateAsync("default", "anna", null, null, Cancellation);
        Assert.Null(await runs.SubmitAsync(schedule, true, readAt, [(job, run)], Cancellation));
        await ExecuteAsync(store, "UPDATE control.erasure_steps SET verified_at = now()");
        Assert.Null(await runs.SubmitAsync(schedule, true, readAt, [(job, run)], Cancellation));
        Assert.NotNull(
            await runs.SubmitAsync(
                schedule,
                true,
                await store.Pool.Command("SELECT clock_timestamp()").SingleAsync<DateTime>(Cancellation),
                [(job, run)],
                Cancellation
            )
        );

        await ExecuteAsync(store, "UPDATE control.scheduled_runs SET claimed_at = now() - interval '2 minutes'");
        Assert.Equal(
            job.Digest,
            schedule.Request(Assert.Single(await runs.ClaimUnproducedAsync(["default/s"], Cancellation)).Run).Job.Digest
        );

        var result = new JobResult(job.Key, TaskState.Completed, "{}", null, """{"event":{"filter":{"data.k":"v"}}}""");
        await new JobResultStore(store.Pool).WriteAsync(
            [result, result with { Key = Task("running").Key }],
            Cancellation
        );
        Assert.Equal(
            ["erased", "{}"],
            await store.Database.RowsAsync(
                "SELECT coalesce(error_code, result::text) FROM control.tasks ORDER BY request_id",
                r => r.GetString(0)
            )
        );
    }

    [Fact]
    public async Task One_of_many_processes_produces_a_run_and_another_takes_over_if_it_fails()
    {
        await using var store = await Store.MigratedAsync();
        var runs = new ScheduledRuns(store.Pool, new PersonMerges(store.Pool), StoredBlocks.CreateReader(store.Pool));
        (NewJob, ScheduledRun)[] both = [(Task("a"), Run()), (Task("b"), Run(project: "q"))];
        var seen = await System.Threading.Tasks.Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(_ =>
                    System.Threading.Tasks.Task.Run(() =>
                        runs.SubmitAsync(Styles, isComplete: true, Due, both, Cancellation)
                    )
                )
        );
        Assert.Equal(["a", "b"], seen.SelectMany(t => t!.Select(k => k.RequestId)).Order(StringComparer.Ordinal));
        await runs.MarkProducedAsync([Task("a").Key], Cancellation);
        // A run can be claimed only after a minute, and then by one process per minute.
        Assert.Empty(await runs.ClaimUnproducedAsync(["default/styles"], Cancellation));
        await ExecuteAsync(store, "UPDATE control.scheduled_runs SET claimed_at = now() - interval '2 minutes'");
        Assert.Empty(await runs.ClaimUnproducedAsync(["others"], Cancellation));
        var (key, run, digest) = Assert.Single(await runs.ClaimUnproducedAsync(["default/styles"], Cancellation));
        Assert.Equal((Task("b").Key, Run(project: "q"), 1), (key, run, digest.Single()));
        Assert.Empty(await runs.ClaimUnproducedAsync(["default/styles"], Cancellation));
        // A processor read the request, so it was in the topic after all.
        await ExecuteAsync(store, "UPDATE control.scheduled_runs SET claimed_at = now() - interval '2 minutes'");
        await new JobExecutionStore(store.Pool, "one", TimeSpan.FromMinutes(1)).AdmitAsync(
            [(Task("b"), false)],
            Cancellation
        );
        Assert.Empty(await runs.ClaimUnproducedAsync(["default/styles"], Cancellation));
        Assert.Equal(2, await store.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks"));
    }

    [Fact]
    public async Task Users_who_are_unknown_or_being_erased_are_not_analyzed()
    {
        await using var store = await Store.MigratedAsync();
        await MembersAsync(store, "anna", "carl");
        await new ErasureRequests(store.Pool).CreateAsync("default", "carl", null, null, Cancellation);
        Assert.Single(await SubmitAsync(store, "a", Run("anna")));
        Assert.Empty(await SubmitAsync(store, "b", Run("bert")));
        Assert.Empty(await SubmitAsync(store, "c", Run("anna", "q")));
        Assert.Single(await SubmitAsync(store, "d", Run("anna", project: null)));
        Assert.Empty(await SubmitAsync(store, "e", Run("carl")));
        Assert.Equal(
            ["a", "d"],
            await store.Database.RowsAsync(
                "SELECT request_id FROM control.scheduled_runs JOIN control.tasks USING (tenant, request_id) ORDER BY 1",
                r => r.GetString(0)
            )
        );
    }

    [Fact]
    public async Task Points_are_written_for_finished_runs_and_retried_after_a_failure()
    {
        await using var store = await Store.MigratedAsync();
        var finished = new FinishedRuns(store.Work, TimeSpan.FromSeconds(5));
        foreach (var id in (string[])["done", "failed", "running", "other"])
            await SubmitAsync(store, id, id == "other" ? Run() with { Schedule = "gone" } : Run(project: id));
        // A client's own request has taken the id of the next run.
        await new JobExecutionStore(store.Pool, "one", TimeSpan.FromMinutes(1)).AdmitAsync(
            [(Task("forged") with { Digest = [2] }, false)],
            Cancellation
        );
        await SubmitAsync(store, "forged", Run());
        foreach (var id in (string[])["done", "other", "forged"])
            await EndAsync(store, id);
        await EndAsync(store, "failed", TaskState.Abandoned);
        await Assert.ThrowsAsync<TimeoutException>(() =>
            finished.WriteAsync(["default/styles"], (_, _) => throw new TimeoutException(), Cancellation)
        );
        var written = new List<FinishedRun>();
        Task<string?> Write(FinishedRun run, CancellationToken cancellationToken)
        {
            written.Add(run);
            return System.Threading.Tasks.Task.FromResult(run.State == TaskState.Abandoned ? "refused" : null);
        }
        Assert.Equal(2, await WrittenAsync(finished, Write));
        Assert.Equal(
            new FinishedRun(
                new JobKey("default", "done"),
                Run(project: "done"),
                TaskState.Completed,
                """{"value":1}""",
                """{"rows":["x"]}"""
            ),
            written.Single(w => w.Key.RequestId == "done")
        );
        Assert.Equal(0, await finished.WriteAsync(["default/styles"], Write, Cancellation));
        await EndAsync(store, "running");
        Assert.Equal(1, await WrittenAsync(finished, Write));
        Assert.Equal(
            ["done|t|", "failed|t|refused", "other|f|", "running|t|"],
            await store.Database.RowsAsync(
                "SELECT request_id || '|' || (points_at IS NOT NULL)::text::char(1) || '|' || coalesce(points_fault, '') FROM pipeline.scheduled_results ORDER BY 1",
                r => r.GetString(0)
            )
        );
    }

    /// <summary>PostgreSQL releases the previous session's lock a moment after the session is closed.</summary>
    static Task<int> WrittenAsync(FinishedRuns finished, Func<FinishedRun, CancellationToken, Task<string?>> write) =>
        Until.TrueAsync(
            "runs are written",
            TimeSpan.FromSeconds(20),
            () => finished.WriteAsync(["default/styles"], write, Cancellation),
            written => written > 0
        );

    [Fact]
    public async Task One_process_at_a_time_writes_points_and_a_run_knows_whether_it_is_the_latest()
    {
        await using var store = await Store.MigratedAsync();
        await SubmitAsync(store, "early", Run());
        await SubmitAsync(store, "late", Run() with { DueAt = Due.AddDays(1) });
        await SubmitAsync(store, "elsewhere", Run(project: "q"));
        await EndAsync(store, "late");
        var finished = new FinishedRuns(store.Work, TimeSpan.FromSeconds(5));
        var seen = new List<string>();
        async Task<string?> Write(FinishedRun run, CancellationToken cancellationToken)
        {
            Assert.Equal(
                0,
                await new FinishedRuns(store.Work, TimeSpan.FromSeconds(5)).WriteAsync(
                    ["default/styles"],
                    (_, _) => throw new InvalidOperationException(),
                    cancellationToken
                )
            );
            // A processor that reads the request again doesn't wait for InfluxDB.
            Assert.Equal(
                [Admission.Finished],
                await new JobExecutionStore(store.Pool, "one", TimeSpan.FromMinutes(1)).AdmitAsync(
                    [(Task(run.Key.RequestId), true)],
                    cancellationToken
                )
            );
            seen.Add($"{run.Key.RequestId} {run.IsLatest}");
            return null;
        }
        Assert.Equal(1, await WrittenAsync(finished, Write));
        await EndAsync(store, "early");
        await EndAsync(store, "elsewhere");
        Assert.Equal(2, await WrittenAsync(finished, Write));
        Assert.Equal(["early False", "elsewhere True", "late True"], seen.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Subjects_are_those_with_enough_days_and_users_in_the_window()
    {
        await using var store = await Store.MigratedAsync();
        var zeros = string.Join(
            ", ",
            (
                await store.Database.RowsAsync(
                    "SELECT attname FROM pg_attribute WHERE attrelid = 'rev_1.activity_days'::regclass AND attnum > 0 AND attnotnull",
                    r => r.GetString(0)
                )
            ).Except(["day", "tenant", "project_id", "user_id", "annotations"])
        );
        async Task AddAsync(string project, string user, int annotations, params int[] days)
        {
            foreach (var day in days)
                await ExecuteAsync(
                    store,
                    $"INSERT INTO rev_1.activity_days (tool_sums, efficiency_sums, day, tenant, project_id, user_id, annotations, {zeros}) SELECT '', '', '2026-11-{day:00} 00:00Z', 'default', '{project}', '{user}', {annotations}{string.Concat(zeros.Split(',').Select(_ => ", 0"))}"
                );
        }
        await AddAsync("p", "anna", 5, 10, 11, 12);
        await AddAsync("p", "bert", 5, 10, 11);
        await AddAsync("p", "idle", 0, 10, 11, 12);
        await AddAsync("q", "anna", 5, 1, 2, 3, 13);
        var runs = new ScheduledRuns(store.Pool, new PersonMerges(store.Pool), StoredBlocks.CreateReader(store.Pool));
        static DateTime November(int day, int hour = 0) => new(2026, 11, day, hour, 0, 0, DateTimeKind.Utc);
        async Task<string> SubjectsAsync(
            int days,
            int users,
            bool each,
            string? project = null,
            DateTime? from = null,
            DateTime? to = null
        ) =>
            string.Join(
                " ",
                (
                    await runs.FindSubjectsAsync(
                        new ScheduleSubjectFilter("default", project, days, users, each),
                        from ?? November(10),
                        to ?? November(13),
                        Cancellation
                    )
                ).Select(s => $"{s.ProjectId}/{s.UserId}")
            );
        Assert.Equal("p/anna p/bert", await SubjectsAsync(1, 1, true));
        Assert.Equal("p/anna", await SubjectsAsync(3, 1, true));
        Assert.Equal("p/", await SubjectsAsync(3, 2, false));
        Assert.Equal("", await SubjectsAsync(1, 3, false));
        Assert.Equal("", await SubjectsAsync(1, 1, true, "q"));
        // A window of hours starts within a day. Activity that isn't rolled up yet counts too.
        Assert.Equal("p/anna", await SubjectsAsync(1, 1, true, from: November(12, 7)));
        await ExecuteAsync(
            store,
            "INSERT INTO rev_1.activity (log_id, bucket, event_type, tool, annotation_type, events, succeeded, durations, duration_us, duration_outliers, first_at, last_at, tenant, user_id, project_id) SELECT 1, '2026-11-22 07:00Z', t, '', '', 1, 0, 0, 0, 0, now(), now(), 'default', CASE t WHEN 1 THEN 'dora' ELSE 'idle' END, 'p' FROM unnest('{1,2}'::smallint[]) t"
        );
        Assert.Equal("p/dora", await SubjectsAsync(1, 1, true, from: November(22, 6), to: November(22, 8)));
        // So does a closed day that is waiting for its rollup.
        await ExecuteAsync(
            store,
            "UPDATE rev_1.days_state SET noted_before = '2026-12-01Z', added_up_before = '2026-12-01Z'"
        );
        await ExecuteAsync(
            store,
            "INSERT INTO rev_1.changed_days SELECT '2026-11-22Z', 'default', unnest('{dora,idle}'::text[]), 'p'"
        );
        Assert.Equal("p/dora", await SubjectsAsync(1, 1, true, from: November(22, 6), to: November(22, 8)));
    }

    [Fact]
    public async Task Runs_are_deleted_with_an_erased_user_or_after_their_jobs()
    {
        await using var store = await Store.MigratedAsync();
        await MembersAsync(store, "anna", "bert");
        var runs = new ScheduledRuns(store.Pool, new PersonMerges(store.Pool), StoredBlocks.CreateReader(store.Pool));
        foreach (var user in (string?[])["anna", "bert", null])
            await SubmitAsync(store, user ?? "project", Run(user));
        var requests = new ErasureRequests(store.Pool);
        var id = await requests.CreateAsync("default", "anna", null, null, Cancellation);
        var request = (await requests.PendingAsync(ErasureRequests.Postgres, Cancellation)).Single(r => r.Id == id);
        var erasure = new PostgresErasure(store.Sessions, AllFeatures.Catalog);
        Assert.Equal(1, (await erasure.FindAsync(request, Cancellation))["control.scheduled_runs"]);
        Assert.Equal(1, (await erasure.EraseAsync(request, Cancellation))["scheduled_runs"]);
        // The erasure knows no project for a user without events.
        await ExecuteAsync(store, "DELETE FROM rev_1.members WHERE user_id = 'anna'");
        Assert.Empty(await erasure.FindAsync(request, Cancellation));
        Assert.Equal(
            ["bert", "project"],
            await store.Database.RowsAsync(
                "SELECT t.request_id FROM control.tasks t JOIN control.scheduled_runs r USING (tenant, request_id) ORDER BY 1",
                r => r.GetString(0)
            )
        );

        await ExecuteAsync(store, "UPDATE control.scheduled_runs SET due_at = now() - interval '2 days'");
        await ExecuteAsync(store, "DELETE FROM control.tasks WHERE request_id = 'bert'");
        Assert.Equal(1, await runs.DeleteOldAsync(TimeSpan.FromDays(1), Cancellation));
        Assert.Equal(
            ["project"],
            await store.Database.RowsAsync("SELECT request_id FROM control.scheduled_runs", r => r.GetString(0))
        );
    }

    [Fact]
    public async Task An_incomplete_run_writes_no_points_and_does_not_replace_an_earlier_run()
    {
        await using var store = await Store.MigratedAsync();
        await SubmitAsync(store, "complete", Run());
        await SubmitAsync(store, "incomplete", Run() with { DueAt = Due.AddDays(1) }, isComplete: false);
        var (finished, written) = (new FinishedRuns(store.Work, TimeSpan.FromSeconds(5)), new List<string>());
        Task<string?> Write(FinishedRun run, CancellationToken cancellationToken)
        {
            written.Add($"{run.Key.RequestId} {run.IsLatest}");
            return System.Threading.Tasks.Task.FromResult<string?>(null);
        }

        foreach (var id in (string[])["incomplete", "complete"])
        {
            await EndAsync(store, id);
            Assert.Equal(1, await WrittenAsync(finished, Write));
        }

        Assert.Equal(["complete True"], written);
    }
}
