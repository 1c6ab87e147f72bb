using System.Text;
using Npgsql;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Contracts.Events;
using Pipeline.Features;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using TaskState = Pipeline.Contracts.Analysis.TaskState;

namespace Pipeline.Analysis.Tests.Jobs;

public sealed class JobErasureTests
{
    static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_results_that_name_an_erased_user_are_erased()
    {
        await using var store = await Store.MigratedAsync();
        var execution = new JobExecutionStore(store.Pool, "one", TimeSpan.FromMinutes(1));
        (string Id, string Tenant, string? Metadata)[] jobs =
        [
            ("names", "default", """{"engine":"native","users":["anna","bert"]}"""),
            ("others", "default", """{"engine":"native","rows":["anna"],"users":["bert"]}"""),
            ("none", "default", """{"engine":"native"}"""),
            ("unmade", "default", null),
            ("tenant's", "acme", """{"users":["anna"]}"""),
            ("series", "default", """{"rows":["2026-11-21T00:00:00Z"],"user_id":"anna"}"""),
        ];
        foreach (var (requestId, tenant, metadata) in jobs)
        {
            await execution.AdmitAsync(
                [(new NewJob(new JobKey(tenant, requestId), [1], "kmeans", AnalysisPriority.Normal), true)],
                Cancellation
            );
            await new JobResultStore(store.Pool).WriteAsync(
                [new JobResult(new JobKey(tenant, requestId), TaskState.Completed, "{}", null, metadata)],
                Cancellation
            );
        }
        var requests = new ErasureRequests(store.Pool);
        var id = await requests.CreateAsync("default", "anna", null, null, Cancellation);
        var request = (await requests.PendingAsync(ErasureRequests.Postgres, Cancellation)).Single(r => r.Id == id);
        var erasure = new PostgresErasure(store.Sessions, AllFeatures.Catalog);
        Assert.Equal(2, (await erasure.FindAsync(request, Cancellation))["control.tasks"]);
        Assert.Equal(2, (await erasure.EraseAsync(request, Cancellation))["analyses"]);
        Assert.Empty(await erasure.FindAsync(request, Cancellation));
        Assert.Equal(
            ["none", "others", "tenant's", "unmade"],
            await store.Database.RowsAsync("SELECT request_id FROM control.tasks ORDER BY 1", r => r.GetString(0))
        );
    }

    [Fact]
    public async Task An_erasure_spares_results_that_select_only_by_event_type_tool_or_project()
    {
        await using var store = await Store.MigratedAsync();
        string[] spared =
        [
            """{"filter":{"event_type":"custom","tool":"a"}}""",
            """{"filter":["tool!=a"],"share":["event_type=custom"]}""",
            """{"group_by":["project_id","tool"]}""",
            """{"filter":{}}""",
        ];
        string[] erased =
        [
            """{"filter":{"tool":"a","data.k":"tool"}}""",
            """{"filter":["tool=a","version=1"]}""",
            """{"group_by":["tool","user_id"]}""",
            """{"share":["data.tool=a"]}""",
            """{"metric":"values"}""",
        ];
        foreach (var named in spared.Concat(erased))
        {
            var (key, metadata) = (new JobKey("default", named), $$"""{"event":{{named}}}""");
            await new JobExecutionStore(store.Pool, "one", Within).AdmitAsync(
                [(new NewJob(key, [1], "sum", AnalysisPriority.Normal), true)],
                Cancellation
            );
            await new JobResultStore(store.Pool).WriteAsync(
                [new JobResult(key, TaskState.Completed, "{}", null, metadata)],
                Cancellation
            );
            Assert.Equal(
                erased.Contains(named),
                JobErasureFilter.GetUsers(System.Text.Json.JsonElement.Parse(metadata)) is [JobErasureFilter.AnyUser]
            );
        }
        var requests = new ErasureRequests(store.Pool);
        await requests.CreateAsync("default", "nobody", null, null, Cancellation);

        await new PostgresErasure(store.Sessions, AllFeatures.Catalog).EraseAsync(
            (await requests.PendingAsync(ErasureRequests.Postgres, Cancellation)).Single(),
            Cancellation
        );

        Assert.Equal(
            spared.Order(),
            (await store.Database.RowsAsync("SELECT request_id FROM control.tasks", r => r.GetString(0))).Order()
        );
    }

    static JobResult Result(string id, string user) =>
        new(new JobKey("default", id), TaskState.Completed, """{"labels":[1]}""", null, $$"""{"users":["{{user}}"]}""");

    /// <summary>Covers jobs submitted before, during and after the erasure.</summary>
    [Fact]
    public async Task A_result_that_arrives_after_the_erasure_of_its_user_is_not_stored()
    {
        await using var store = await Store.MigratedAsync();
        var execution = new JobExecutionStore(store.Pool, "one", TimeSpan.FromMinutes(1));
        Task AdmitAsync(string id) =>
            execution.AdmitAsync(
                [(new NewJob(new JobKey("default", id), [1], "kmeans", AnalysisPriority.Normal), true)],
                Cancellation
            );
        await AdmitAsync("under way");
        await AdmitAsync("of another");
        var logged = await store.Database.ValueAsync<DateTime>("SELECT clock_timestamp()");
        var requests = new ErasureRequests(store.Pool);
        var id = await requests.CreateAsync("default", "anna", null, null, Cancellation);
        // The events that this job reads still exist.
        await AdmitAsync("before it was carried out");
        await requests.RecordAttemptAsync(
            id,
            ErasureRequests.Postgres,
            new Dictionary<string, long>(),
            null,
            verified: true,
            Cancellation
        );
        await AdmitAsync("of who returned");
        // The erasure deleted this job's row, and its record is read again.
        await execution.AdmitAsync(
            [
                (
                    new NewJob(new JobKey("default", "read again"), [1], "kmeans", AnalysisPriority.Normal)
                    {
                        LoggedAt = logged,
                    },
                    true
                ),
            ],
            Cancellation
        );
        Assert.Equal(
            5,
            await new JobResultStore(store.Pool).WriteAsync(
                [
                    Result("under way", "anna"),
                    Result("of another", "bert"),
                    Result("before it was carried out", "anna"),
                    Result("of who returned", "anna"),
                    Result("read again", "anna"),
                ],
                Cancellation
            )
        );
        Assert.Equal(
            [
                "before it was carried out|8|erased",
                "of another|7|",
                "of who returned|7|",
                "read again|8|erased",
                "under way|8|erased",
            ],
            await store.Database.RowsAsync(
                "SELECT concat_ws('|', request_id, state, coalesce(error_code, '')) FROM control.tasks ORDER BY 1",
                r => r.GetString(0)
            )
        );
        await AssertNothingIsKeptAsync(store);
    }

    /// <summary>Erased jobs keep neither result nor metadata.</summary>
    static async Task AssertNothingIsKeptAsync(Store store) =>
        Assert.Equal(
            0,
            await store.Database.ValueAsync<long>(
                "SELECT count(*) FROM control.tasks WHERE state = 8 AND (result IS NOT NULL OR metadata IS NOT NULL)"
            )
        );

    /// <summary>An erasure waits for results that are being written, so that it finds them when it deletes.</summary>
    [Fact]
    public async Task An_erasure_waits_for_results_that_are_being_written()
    {
        await using var store = await Store.MigratedAsync();
        await new JobExecutionStore(store.Pool, "one", TimeSpan.FromMinutes(1)).AdmitAsync(
            [(new NewJob(new JobKey("default", "written"), [1], "kmeans", AnalysisPriority.Normal), true)],
            Cancellation
        );
        await using var holder = await store.Sessions.OpenConnectionAsync(Cancellation);
        await using var held = await holder.BeginTransactionAsync(Cancellation);
        await using (
            var row = new NpgsqlCommand("SELECT FROM control.tasks WHERE request_id = 'written' FOR UPDATE", holder)
        )
            await row.ExecuteNonQueryAsync(Cancellation);
        var writing = new JobResultStore(store.Pool).WriteAsync(
            [
                new JobResult(
                    new JobKey("default", "written"),
                    TaskState.Completed,
                    "{}",
                    null,
                    """{"users":["bert"]}"""
                ),
            ],
            Cancellation
        );
        await Until.TrueAsync("the result waits for the row", Within, async () =>
            writing.IsCompleted ? await writing > 0 : await WaitingAsync(store, "%UPDATE control.tasks%")
        );
        var requests = new ErasureRequests(store.Pool);
        var creating = requests.CreateAsync("default", "bert", null, null, Cancellation);
        await Until.TrueAsync("the erasure waits or finishes", Within, async () =>
            creating.IsCompleted || await WaitingAsync(store, "UPDATE control.tombstone_state%")
        );
        Assert.False(creating.IsCompleted);
        await held.RollbackAsync(Cancellation);
        Assert.Equal(1, await writing);
        var id = await creating;
        var request = (await requests.PendingAsync(ErasureRequests.Postgres, Cancellation)).Single(r => r.Id == id);
        Assert.Equal(
            1,
            (await new PostgresErasure(store.Sessions, AllFeatures.Catalog).EraseAsync(request, Cancellation))[
                "analyses"
            ]
        );
    }

    static Task<bool> WaitingAsync(Store store, string statement) =>
        store.Database.ValueAsync<bool>(
            "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock' AND query LIKE $1)",
            statement
        );

    [Fact]
    public async Task Dead_letters_of_requests_for_the_events_of_a_user_are_erased_with_the_user()
    {
        await using var store = await Store.MigratedAsync();
        var partition = new ConsumerPartition("analysis", "analysis.requests", "id", 0);
        static DeadLetter DeadLetter(long offset, string user, long? loggedAtUs = null) =>
            new()
            {
                Offset = offset,
                Tenant = "default",
                Key = "schedule/x"u8.ToArray(),
                Value = Encoding.UTF8.GetBytes(
                    "{\"algorithm\":\"sum\",\"input\":{\"events\":{\"metric\":\"items\",\"user_id\":\"" + user + "\"}}}"
                ),
                Fault = new EventFault(FaultReason.AnalysisRefused),
                Headers = [],
                LoggedAtUs = loggedAtUs ?? (DateTime.UtcNow - DateTime.UnixEpoch).Ticks / 10,
            };
        await new DeadLetterWriter(store.Pool).WriteAsync(
            partition,
            [DeadLetter(1, @"\u0061nna"), DeadLetter(2, "bert"), DeadLetter(3, "anna")],
            Cancellation
        );
        var requests = new ErasureRequests(store.Pool);
        var id = await requests.CreateAsync("default", "anna", null, null, Cancellation);
        var request = (await requests.PendingAsync(ErasureRequests.Postgres, Cancellation)).Single(r => r.Id == id);
        Assert.Equal(
            2,
            (await new PostgresErasure(store.Sessions, AllFeatures.Catalog).EraseAsync(request, Cancellation))[
                "dead_letters"
            ]
        );
        // This one arrives after the erasure.
        await new DeadLetterWriter(store.Pool).WriteAsync(partition, [DeadLetter(4, @"a\u006ena", 1)], Cancellation);
        Assert.Equal(
            [2L],
            await store.Database.RowsAsync("SELECT \"offset\" FROM control.dead_letters", r => r.GetInt64(0))
        );
    }
}
