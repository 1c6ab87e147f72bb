using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Contracts;
using Pipeline.Features.Statistics.Timesheets;
using Pipeline.Hosting;
using Pipeline.Oracle;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.AnnotationTasks.Following;
using Pipeline.Sinks.Postgres.Days;
using Pipeline.Sinks.Postgres.Queues;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Sinks.Queries;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Metrics;

/// <summary>Several task followers and daily rollups work on one database at the same time.</summary>
public sealed class SharedWorkTests
{
    const string Unpublished = """
        SELECT sum(o.next_offset - coalesce(f.next_offset, o.first_offset))::bigint
        FROM rev_1.offsets o LEFT JOIN rev_1.followed_logs f USING (log_id)
        """;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    readonly Random _random = new(AgreementTests.Seed);
    readonly CollectingLogger<TaskFollowerWorker> _log = new();

    [Fact]
    public async Task Followers_and_rollups_that_race_and_crash_agree_with_the_oracle()
    {
        var trace = Projects(days: 10, "a", "b", "c");
        await using var store = await MetricsStore.CreateAsync();
        // Each person's events are spread over all partitions, so the followers meet at the same marks, tasks and days.
        var parts = trace.GroupBy(_ => _random.Next(4)).ToList();
        var writers = new List<Task>();
        foreach (var part in parts)
            writers.Add(
                MetricsStore.WriteAsync(await store.AcquireWriterAsync(part.Key), part.Key, [.. part], () => 10)
            );
        var writing = Task.WhenAll(writers);
        async Task WorkAsync(Random random)
        {
            for (var passes = 0; !writing.IsCompleted || passes < 5; passes++)
                try
                {
                    await store.FollowAsync(_ => CrashIf(random.Next(20) == 0), rangeOffsets: 100);
                    await store.RollUpAsync(DateTime.UtcNow, _ => CrashIf(random.Next(20) == 0));
                }
                catch (CrashException)
                {
                    // The other sessions take over.
                }
        }
        await Task.WhenAll([writing, .. Enumerable.Range(0, 3).Select(_ => WorkAsync(new Random(_random.Next())))]);

        await store.FollowAsync();
        await store.RollUpAsync(DateTime.UtcNow);
        Assert.Empty(await store.WrongDaysAsync());
        await AssertFinalAsync(store, trace);
    }

    [Fact]
    public async Task A_pass_rebuilds_each_task_once()
    {
        await using var store = await StoreAsync(Projects(days: 15, "a"), partitions: 3);
        var pass = await store.FollowAsync(rangeOffsets: 200);
        Assert.True(pass is { IsCaughtUp: true, Offsets: > 600 });
        Assert.Equal(await CountAsync(store, "task_states"), pass.Tasks);
    }

    [Fact]
    public async Task A_follower_reads_the_other_partitions_while_one_is_claimed()
    {
        var trace = Projects(days: 3, "a", "b");
        await using var store = await MetricsStore.CreateAsync();
        await store.WriteAsync(trace, i => IsOf(trace[i], "a") ? 0 : 1, () => 400, follows: false);
        FollowerPass other = default;
        // Each partition fits into a transaction, but both together don't.
        await Assert.ThrowsAsync<CrashException>(() =>
            store.FollowAsync(
                p => CrashIf(p == FollowerFailpoint.InsideEvents, async () => other = await store.FollowAsync()),
                rangeOffsets: trace.Count - 1
            )
        );

        Assert.True(other is { Offsets: > 0, Tasks: > 0, Days: > 0 } && other.Offsets < trace.Count);
        Assert.Equal(trace.Count - other.Offsets, await store.Database.ValueAsync<long>(Unpublished));
        Assert.Equal(trace.Count - other.Offsets, (await store.FollowAsync()).Offsets);
        await AssertFinalAsync(store, trace);
    }

    [Fact]
    public async Task A_follower_works_on_the_other_projects_while_one_is_claimed()
    {
        var trace = Projects(days: 14, "a", "b");
        await using var store = await StoreAsync(trace);
        await CrashAsync(store, FollowerFailpoint.InsideTimes, () => store.FollowAsync());

        const string Timed = "SELECT string_agg(DISTINCT project_id, ' ') FROM rev_1.task_times";
        Assert.Equal("b", await store.Database.ValueAsync<string>(Timed));
        await store.FollowAsync();
        await AssertFinalAsync(store, trace);
    }

    [Fact]
    public async Task A_rollup_works_on_the_other_users_while_some_are_claimed()
    {
        await using var store = await StoreAsync(Projects(days: 30, "a", "b", "c"));
        RollupPass other = default;
        await Assert.ThrowsAsync<CrashException>(() =>
            store.RollUpAsync(DateTime.UtcNow, point =>
                CrashIf(point == RollupFailpoint.InsideChanged, async () =>
                    other = await store.RollUpAsync(DateTime.UtcNow)
                )
            )
        );

        Assert.True(other is { ClosedBefore: null, Days: > 0 });
        Assert.Equal(other.Days, await CountAsync(store, "activity_days"));
        Assert.True((await store.RollUpAsync(DateTime.UtcNow)).Days > other.Days);
        Assert.Equal(0, await CountAsync(store, "changed_days"));
        Assert.Empty(await store.WrongDaysAsync());
    }

    [Fact]
    public async Task A_day_stays_queued_while_another_follower_is_adding_to_it()
    {
        var trace = Projects(days: 2, "a");
        await using var store = await StoreAsync([.. trace.Where((_, i) => i % 2 == 0)]);
        await CrashAsync(store, FollowerFailpoint.InsideTimes);
        var queued = await CountAsync(store, "changed_task_days");
        await store.WriteAsync([.. trace.Where((_, i) => i % 2 == 1)], _ => 0, () => 400, follows: false);
        FollowerPass other = default;
        await CrashAsync(store, FollowerFailpoint.InsideEvents, async () => other = await store.FollowAsync());

        Assert.True(other.Days < queued);
        await store.FollowAsync();
        await AssertFinalAsync(store, trace);
    }

    [Fact]
    public async Task Progress_is_not_published_while_a_task_is_queued()
    {
        var trace = Projects(days: 2, "a");
        await using var store = await StoreAsync(trace);
        await CrashAsync(store, FollowerFailpoint.InsideTasks);
        await using var session = await store.Work.OpenAsync(Cancellation);
        await using (var use = new Npgsql.NpgsqlCommand("SET search_path = rev_1", session))
            await use.ExecuteNonQueryAsync(Cancellation);
        await new FollowerProgress(session).PublishOffsetsAsync(Cancellation);

        Assert.Equal(trace.Count, await store.Database.ValueAsync<long>(Unpublished));
        Assert.True(await store.FollowAsync() is { Offsets: 0, Tasks: > 0 });
        await AssertFinalAsync(store, trace);
    }

    [Fact]
    public async Task Unpublished_events_are_read_again_after_a_replay_has_replaced_their_steps()
    {
        var trace = Projects(days: 2, "a");
        await using var store = await StoreAsync(trace);
        await CrashAsync(store, FollowerFailpoint.InsideTasks);
        await store.Database.RowsAsync(
            "WITH s AS (DELETE FROM rev_1.task_steps) UPDATE rev_1.followed_logs SET next_offset = least(next_offset, 9), read_offset = NULL",
            _ => 0
        );

        Assert.Equal(trace.Count, (await store.FollowAsync()).Offsets);
        await AssertFinalAsync(store, trace);
    }

    [Fact]
    public async Task Task_times_wait_for_their_interval_only_while_events_arrive()
    {
        var trace = Projects(days: 2, "a");
        await using var store = await StoreAsync(trace);
        await using var session = await TaskFollower.OpenSessionAsync(store.Work, Cancellation);
        var follower = new TaskFollower(session!);

        Assert.True(await follower.RunPassAsync(TimeSpan.FromHours(1), Cancellation) is { Tasks: > 0, Days: 0 });
        Assert.True(await follower.RunPassAsync(TimeSpan.FromHours(1), Cancellation) is { Tasks: 0, Days: > 0 });
        await AssertFinalAsync(store, trace);
    }

    [Fact]
    public async Task The_worker_catches_up_on_more_work_than_one_pass_does()
    {
        var trace = Projects(days: 2, "z");
        await using var store = await StoreAsync(trace);
        await QueueDaysAsync(store, "rev_1", 4000);
        // This clock stands still, so the worker gets no further than its first pause.
        using var worker = await StartWorkerAsync(store.Work, new ManualClock(DateTimeOffset.UnixEpoch));
        await Until.DoneAsync("no day is queued", () => QueuedDaysAsync(store, "rev_1"), days => days == 0);
        await worker.StopAsync(Cancellation);
        await AssertFinalAsync(store, trace);
    }

    [Fact]
    public async Task The_worker_catches_up_without_a_connection_for_a_second_follower()
    {
        var trace = Projects(days: 2, "z");
        await using var store = await StoreAsync(trace);
        await QueueDaysAsync(store, "rev_1", 8000);
        await AddRevisionAsync(store, "rev_2");
        var settings = new PostgresOptions { ConnectionString = store.Database.Uri }.Build("one-connection");
        (settings.MaxPoolSize, settings.Timeout, settings.NoResetOnClose) = (1, 5, false);
        await using var single = TestDatabase.CreateDataSource(settings);
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        using var worker = await StartWorkerAsync(new WorkSessions(single, SchemaReady.Completed), clock, "rev_2");
        await Until.TrueAsync("the failure is logged", TimeSpan.FromSeconds(60), () =>
            _log.Lines.Any(line => line.Contains("failed"))
        );
        Assert.True(await QueuedDaysAsync(store, "rev_1") > 0);

        // Only a run that succeeds reaches the replay.
        await QueueDaysAsync(store, "rev_2", 1);
        await DrainAsync(store, "rev_2", clock);
        await DrainAsync(store, "rev_1", clock);
        await worker.StopAsync(Cancellation);
        await AssertFinalAsync(store, trace);
    }

    [Fact]
    public async Task The_worker_skips_a_locked_replay_and_finishes_it_later()
    {
        var trace = Projects(days: 2, "z");
        await using var store = await StoreAsync(trace);
        string[] replays = ["rev_2", "rev_3"];
        foreach (var replay in replays)
        {
            await AddRevisionAsync(store, replay);
            await QueueDaysAsync(store, replay, 1);
        }
        await using var locked = await store.Database.LockAsync("rev_2.offsets");
        var clock = new ManualClock(DateTimeOffset.UnixEpoch);
        using var worker = await StartWorkerAsync(store.Work, clock, replays);
        await DrainAsync(store, "rev_3", clock);

        await AssertFinalAsync(store, trace);
        Assert.Equal(1, await QueuedDaysAsync(store, "rev_2"));
        Assert.Contains(_log.Lines, line => line.Contains("rev_2"));
        await locked.DisposeAsync();
        await DrainAsync(store, "rev_2", clock);
        await worker.StopAsync(Cancellation);
    }

    [Fact]
    public async Task Reviewing_time_by_bucket_adds_up_and_is_restored_for_rows_that_lack_it()
    {
        var trace = Projects(days: 10, "a");
        await using var store = await StoreAsync(trace);
        await store.FollowAsync();
        var start = new DateTime(2026, 6, 30, 0, 15, 0, DateTimeKind.Utc);
        var query = new MetricsQuery(Topics.DefaultTenant, null, null)
        {
            Edges = [.. Enumerable.Range(0, 500).Select(i => start.AddMinutes(45 * i))],
        };
        var (reader, users) = (new TimesheetReader(store.Pool), MetricsOracle.Of(trace).Users.ToArray());
        var stored = await reader.ReadReviewSecondsAsync(query, users, Cancellation);

        Assert.Equal(0, await CountAsync(store, "task_times WHERE reviewed_s > 0 AND reviewed_buckets IS NULL"));
        Assert.Equal(
            await store.Database.ValueAsync<long>("SELECT sum(reviewed_s) FROM rev_1.task_times WHERE reviewed_s > 0"),
            stored.Values.Sum()
        );
        await store.Database.StoreAsEarlierReleaseAsync(
            "UPDATE rev_1.task_times SET reviewed_buckets = NULL WHERE hashtext(task_id) > 0"
        );
        Assert.Contains("rev_1/review_buckets", await store.Database.UpgradeAsync());
        Assert.Equal(stored, await reader.ReadReviewSecondsAsync(query, users, Cancellation));
    }

    static List<TraceEvent> Projects(int days, params string[] projects) =>
        [
            .. projects
                .SelectMany(
                    (project, i) => TeamQuarter.Of(AgreementTests.Seed + i, days).Select(e => In(e, project)).Index()
                )
                .OrderBy(e => e.Index)
                .Select(e => e.Item),
        ];

    static TraceEvent In(TraceEvent e, string project) =>
        e with
        {
            Bytes = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(e.Bytes).Replace("\"quarter\"", $"\"{project}\"")),
        };

    static bool IsOf(TraceEvent e, string project) => Encoding.UTF8.GetString(e.Bytes).Contains($"\"{project}\"");

    async Task<MetricsStore> StoreAsync(List<TraceEvent> trace, int partitions = 1)
    {
        var store = await MetricsStore.CreateAsync();
        await store.WriteAsync(trace, _ => _random.Next(partitions), () => 400, follows: false);
        return store;
    }

    async Task<TaskFollowerWorker> StartWorkerAsync(WorkSessions sessions, ManualClock clock, params string[] replays)
    {
        var worker = new TaskFollowerWorker(
            TimeSpan.Zero,
            sessions,
            (_, _, _) => Task.FromResult<IReadOnlyList<string>>(replays),
            new LiveLoad(TimeProvider.System),
            new Failpoints(),
            // It never runs, because a worker that has work left must not wait for it.
            new WorkPoller(null!, clock, NullLogger<WorkPoller>.Instance),
            clock,
            _log
        );
        await worker.StartAsync(Cancellation);
        return worker;
    }

    static async Task AddRevisionAsync(MetricsStore store, string revision)
    {
        await using var session = await store.Work.OpenAsync(Cancellation);
        await Migrations.AddRevisionAsync(session, revision, Cancellation);
    }

    static async Task QueueDaysAsync(MetricsStore store, string revision, int count) =>
        await store.Database.RowsAsync(
            $"""
            INSERT INTO {revision}.changed_task_days
            SELECT '2026-01-01Z', now(), 'default', n, n % 9 FROM generate_series(1, {count}) n
            """,
            _ => 0
        );

    static Task<long> QueuedDaysAsync(MetricsStore store, string revision) =>
        store.Database.ValueAsync<long>($"SELECT count(*) FROM {revision}.changed_task_days");

    /// <summary>Skips the worker's pauses until it has processed every queued day.</summary>
    static async Task DrainAsync(MetricsStore store, string revision, ManualClock clock) =>
        await Until.DoneAsync(
            "no day is queued",
            () =>
            {
                clock.Advance(TimeSpan.FromSeconds(10));
                return QueuedDaysAsync(store, revision);
            },
            days => days == 0
        );

    static Task<long> CountAsync(MetricsStore store, string rows) =>
        store.Database.ValueAsync<long>($"SELECT count(*) FROM rev_1.{rows}");

    static async Task AssertFinalAsync(MetricsStore store, List<TraceEvent> trace)
    {
        Assert.Equal(0, await store.Database.ValueAsync<long>(Unpublished));
        Assert.Equal(0, await CountAsync(store, "changed_tasks") + await CountAsync(store, "changed_task_days"));
        var oracle = MetricsOracle.Of(trace);
        foreach (var project in oracle.Projects)
        foreach (var user in oracle.Users.Append(null))
            await AgreementTests.CompareAsync(
                store.Reader,
                oracle,
                new OracleQuery { User = user, Projects = [project] }
            );
    }

    /// <summary>Runs a pass up to the point, where it keeps its claims until <paramref name="meanwhile"/> is done.</summary>
    static Task<CrashException> CrashAsync(MetricsStore store, FollowerFailpoint point, Func<Task>? meanwhile = null) =>
        Assert.ThrowsAsync<CrashException>(() => store.FollowAsync(p => CrashIf(p == point, meanwhile)));

    static void CrashIf(bool isDue, Func<Task>? meanwhile = null)
    {
        if (!isDue)
            return;
        if (meanwhile is not null)
            Task.Run(meanwhile).GetAwaiter().GetResult();
        throw new CrashException();
    }

    sealed class CrashException : Exception;
}
