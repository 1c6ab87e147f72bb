using Npgsql;
using Pipeline.Contracts.Events;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Postgres.Events;

/// <summary>Tests transactions that store the batches of several partitions.</summary>
public sealed class SharedTransactionTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_id_or_an_object_in_several_partitions_counts_once()
    {
        await using var store = await Store.MigratedAsync();
        var (a, b) = (await store.AcquireWriterAsync(0), await store.AcquireWriterAsync(1));

        var outcomes = await EventWriter.WriteAsync(
            [
                (b, Batch(0, 3, Row(0, Id(1)), Row(1, Id(2), content: "other"), Completion(2, Id(4)))),
                (a, Batch(0, 3, Row(0, Id(1)), Row(1, Id(2)), Completion(2, Id(3)))),
            ],
            isShared: true,
            Cancellation
        );

        Assert.Equal([new BatchOutcome(1, 1, 1, 0, 0), new BatchOutcome(3, 0, 0, 0, 0)], outcomes);
        Assert.Equal((3, 3), (a.NextOffset, b.NextOffset));
        Assert.Equal(1, await store.Database.ValueAsync<long>("SELECT sum(completed) FROM rev_1.activity"));
        Assert.Equal(1, await store.CountAsync("pipeline.dead_letters WHERE partition = 1 AND \"offset\" = 1"));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task Small_batches_need_five_round_trips_and_one_transaction()
    {
        await using var store = await Store.MigratedAsync();
        var (roundTrips, isWaiting) = (0, false);
        var server = new Uri(store.Database.Uri);
        await using var proxy = new TcpProxy(server.Host, server.Port)
        {
            OnRequest = _ => (roundTrips, isWaiting) = (roundTrips + (isWaiting ? 0 : 1), true),
            OnResponse = _ => isWaiting = false,
        };
        var uri = new UriBuilder(server) { Port = proxy.Port }.ToString();
        await using var sessions = TestDatabase.CreateDataSource(
            new PostgresOptions { ConnectionString = uri }.Build("test")
        );
        var events = CreateEventStore(sessions);
        await using EventWriter a = new(events),
            b = new(events);
        await a.AcquireAsync(Store.PartitionOf(0), new PartitionExtent(0, 10), Cancellation);
        await b.AcquireAsync(Store.PartitionOf(1), new PartitionExtent(0, 10), Cancellation);
        await WriteAsync(0);

        roundTrips = 0;
        await WriteAsync(1);

        Assert.Equal(5, roundTrips);
        Assert.Equal(2, await store.CountAsync("(SELECT DISTINCT xmin::text FROM rev_1.events) AS transactions"));

        // One object exists by the second time, and the other is new.
        Task WriteAsync(int offset) =>
            EventWriter.WriteAsync(
                [
                    (a, Batch(offset, offset + 1, Completion(offset, Id(offset)))),
                    (b, Batch(offset, offset + 1, Completion(offset, Id(10 + offset), $"o{offset}"))),
                ],
                isShared: true,
                Cancellation
            );
    }

    [Fact]
    public async Task A_fenced_partition_fails_the_transaction_and_the_others_go_on_alone()
    {
        await using var store = await Store.MigratedAsync();
        var (a, b) = (await store.AcquireWriterAsync(0), await store.AcquireWriterAsync(1));
        await store.AcquireWriterAsync(1, owner: "two");

        var error = await Assert.ThrowsAsync<PostgresException>(() => WriteOneEachAsync(a, b));

        Assert.Equal(PostgresFaults.FencedSqlState, error.SqlState);
        await AssertGoesOnAloneAsync(store, a);
    }

    [Fact]
    public async Task A_partition_is_fenced_if_its_epoch_was_given_to_another_session()
    {
        await using var store = await Store.MigratedAsync();
        var (a, b) = (await store.AcquireWriterAsync(0), await store.AcquireWriterAsync(1));
        // A restore of PostgreSQL can take an epoch back.
        await store.ExecuteAsync("UPDATE rev_1.offsets SET epoch = epoch - 1 WHERE partition = 1");
        await store.AcquireWriterAsync(1, owner: "two");

        var error = await Assert.ThrowsAsync<PostgresException>(() => WriteOneEachAsync(a, b));

        Assert.Equal(PostgresFaults.FencedSqlState, error.SqlState);
    }

    [Fact]
    public async Task The_fence_works_in_a_session_that_cannot_see_its_own_start_time()
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync("GRANT ALL ON SCHEMA control, rev_1 TO pg_write_all_data");
        await store.ExecuteAsync("GRANT ALL ON ALL TABLES IN SCHEMA control, rev_1 TO pg_write_all_data");
        var settings = new PostgresOptions { ConnectionString = store.Database.Uri }.Build("test");
        settings.Options = "-c role=pg_write_all_data";
        await using var sessions = TestDatabase.CreateDataSource(settings);
        await using var writer = new EventWriter(CreateEventStore(sessions));

        await writer.AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation);

        Assert.Equal(1, (await writer.WriteAsync(Batch(0, 1), Cancellation)).Absent);
    }

    [Fact]
    public async Task A_locked_partition_does_not_hold_up_the_others()
    {
        await using var store = await Store.MigratedAsync();
        var (a, b) = (await store.AcquireWriterAsync(0), await store.AcquireWriterAsync(1));
        await using var other = await store.Database.OpenAsync();
        await other.Command("BEGIN; SELECT FROM rev_1.offsets WHERE partition = 1 FOR UPDATE").RunAsync(Cancellation);

        await Assert.ThrowsAsync<FencedException>(() => WriteOneEachAsync(a, b));

        await AssertGoesOnAloneAsync(store, a);
    }

    [Fact]
    public async Task A_takeover_ends_a_frozen_shared_session_and_is_no_crash_of_the_other_partitions()
    {
        await using var store = await Store.MigratedAsync();
        using SemaphoreSlim inside = new(0),
            resume = new(0);
        var a = await store.AcquireWriterAsync(0, armed: point =>
        {
            if (point != WriteFailpoint.InsideCopy)
                return;
            inside.Release();
            resume.Wait(Cancellation);
        });
        var b = await store.AcquireWriterAsync(1);
        var writing = Task.Run(() => WriteOneEachAsync(a, b), Cancellation);
        await inside.WaitAsync(Cancellation);

        var next = await store.AcquireWriterAsync(1, owner: "two").WaitAsync(TimeSpan.FromMinutes(1), Cancellation);
        resume.Release();

        await Assert.ThrowsAnyAsync<NpgsqlException>(() => writing);
        var fence = await a.AcquireAsync(Store.PartitionOf(0), new PartitionExtent(0, 10), Cancellation);
        Assert.Equal((0, 0), (fence.NextOffset, fence.CrashCount));
        await AssertGoesOnAloneAsync(store, next);
    }

    [Fact]
    public async Task A_small_batch_inserts_its_objects_before_it_locks_its_tasks()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(Batch(0, 1, Completion(0, Id(1), "first")), Cancellation);
        await using var other = await store.Database.OpenAsync();
        await other.Command("BEGIN; LOCK TABLE rev_1.tasks").RunAsync(Cancellation);

        var writing = writer.WriteAsync(Batch(1, 2, Completion(1, Id(2), "second")), Cancellation);

        const string WaitsAfterInsert = """
            pg_locks waiting JOIN pg_locks held USING (pid) WHERE NOT waiting.granted
                AND held.relation = 'rev_1.objects'::regclass AND held.mode = 'RowExclusiveLock'
                AND held.database = (SELECT oid FROM pg_database WHERE datname = current_database())
            """;
        await Until.TrueAsync("the batch waits for the tasks", TimeSpan.FromSeconds(30), async () =>
            await store.CountAsync(WaitsAfterInsert) > 0
        );
        await other.Command("ROLLBACK").RunAsync(Cancellation);
        Assert.Equal(1, (await writing).Stored);
    }

    static PostgresEventStore CreateEventStore(NpgsqlDataSource sessions) =>
        new(sessions, new PartitionOwnership(new OwnershipRules("one", false, "tenant")));

    static EventRow Completion(long offset, Guid id, string objectId = "o") =>
        Row(offset, id, action: EventAction.Complete, objectId: objectId, taskId: "t");

    static Task<BatchOutcome[]> WriteOneEachAsync(EventWriter a, EventWriter b) =>
        EventWriter.WriteAsync(
            [(a, Batch(0, 1, Row(0, Id(1)))), (b, Batch(0, 1, Row(0, Id(2))))],
            isShared: true,
            Cancellation
        );

    static async Task AssertGoesOnAloneAsync(Store store, EventWriter writer)
    {
        Assert.Equal(0, await store.CountAsync("pipeline.events"));
        Assert.Equal(1, (await writer.WriteAsync(Batch(0, 1, Row(0, Id(1))), Cancellation)).Stored);
        await store.AssertConservedAsync();
    }
}
