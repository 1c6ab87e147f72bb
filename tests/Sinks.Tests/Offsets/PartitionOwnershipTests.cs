using Npgsql;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Offsets;

public sealed class PartitionOwnershipTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public async Task Crashed_owners_are_counted_and_a_record_read_alone_gets_its_own_count()
    {
        await using var store = await Store.MigratedAsync();
        async Task<(int, long?)> CrashAsync(string owner, long? trying)
        {
            await using var writer = store.Writer(owner);
            var fence = await writer.AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation);
            if (trying is { } offset)
                await writer.MarkRecordAttemptAsync(offset, Cancellation);
            return (fence.CrashCount, fence.MarkedOffset);
        }
        Assert.Equal((0, null), await CrashAsync("a", null));
        Assert.Equal((1, null), await CrashAsync("b", null));
        Assert.Equal((2, null), await CrashAsync("c", null));
        Assert.Equal((3, null), await CrashAsync("d", 0));
        Assert.Equal((4, 0L), await CrashAsync("e", 0));
        Assert.Equal((5, 0L), await CrashAsync("f", 0));
        Assert.Equal((6, 0L), await CrashAsync("g", 1));
        // A different record restarts the count, but not from zero.
        Assert.Equal((4, 1L), await CrashAsync("h", null));
        // A crash before the owner reached the record doesn't count against it.
        Assert.Equal((4, 1L), await CrashAsync("i", 1));
        Assert.Equal((5, 1L), await CrashAsync("j", null));
    }

    [Fact]
    public async Task Only_owners_that_marked_a_group_of_records_count_against_it()
    {
        await using var store = await Store.MigratedAsync();
        async Task<(int, long)> CrashAsync(string owner, long before = 0, int tries = 0)
        {
            await using var writer = store.Writer(owner);
            var fence = await writer.AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation);
            if (tries > 0)
                await writer.MarkRangeAttemptAsync(before, tries, Cancellation);
            return (fence.CrashCount, fence.MarkedRangeEnd);
        }
        Assert.Equal((0, 0), await CrashAsync("a"));
        Assert.Equal((1, 0), await CrashAsync("b", 8, 1));
        Assert.Equal((2, 8), await CrashAsync("c"));
        // Neither c nor the next owner marked any records.
        Assert.Equal((2, 8), await CrashAsync("d"));
        Assert.Equal((2, 8), await CrashAsync("e", 3, 2));
        Assert.Equal((3, 3), await CrashAsync("f"));
        // Storing the marked records resets the count.
        await using var writer = store.Writer("g");
        await writer.AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation);
        await writer.WriteAsync(Batch(0, 3, Row(0)), Cancellation);
        Assert.Equal((1, 3), await CrashAsync("h"));
        Assert.Equal((2, 3), await CrashAsync("i"));
    }

    [Fact]
    public async Task A_stale_mark_does_not_hide_a_crash()
    {
        await using var store = await Store.MigratedAsync();
        await store.AcquireWriterAsync();
        // The previous release leaves this state when it releases a partition, because it doesn't know the column.
        await store.ExecuteAsync(
            "UPDATE rev_1.offsets SET owner = NULL, tries = 0, trying = NULL, trying_before = 8, trying_epoch = 0"
        );
        foreach (var (owner, tries) in ((string, int)[])[("a", 0), ("b", 1)])
            Assert.Equal(
                tries,
                (
                    await store
                        .Writer(owner)
                        .AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation)
                ).CrashCount
            );
    }

    [Fact]
    public async Task Progress_a_release_and_reacquiring_do_not_count_as_crashes()
    {
        await using var store = await Store.MigratedAsync();
        var one = await store.AcquireWriterAsync();
        Assert.Equal(
            0,
            (await one.AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation)).CrashCount
        );
        var two = await store.AcquireWriterAsync(owner: "two");
        await two.MarkRecordAttemptAsync(0, Cancellation);
        await two.WriteAsync(Batch(0, 1, Row(0)), Cancellation);
        Assert.Equal((1, null), await TriesAsync("three"));
        var four = await store.AcquireWriterAsync(owner: "four");
        await four.ReleaseAsync(Cancellation);
        Assert.Equal((0, null), await TriesAsync("five"));

        async Task<(int, long?)> TriesAsync(string owner)
        {
            var fence = await store
                .Writer(owner)
                .AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation);
            return (fence.CrashCount, fence.MarkedOffset);
        }
    }

    [Fact]
    public async Task Crashes_with_nothing_to_read_are_not_counted()
    {
        await using var store = await Store.MigratedAsync();
        foreach (var owner in (string[])["a", "b", "c"])
            Assert.Equal(
                0,
                (
                    await store.Writer(owner).AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 0), Cancellation)
                ).CrashCount
            );
    }

    [Fact]
    public async Task A_fenced_owner_cannot_mark_a_record()
    {
        await using var store = await Store.MigratedAsync();
        var zombie = await store.AcquireWriterAsync();
        await store.AcquireWriterAsync(owner: "two");
        await Assert.ThrowsAsync<FencedException>(() => zombie.MarkRecordAttemptAsync(0, Cancellation));
        Assert.Equal(0, await store.CountAsync("rev_1.offsets WHERE trying IS NOT NULL"));
    }

    [Fact]
    public async Task A_new_partition_starts_at_its_first_offset()
    {
        await using var store = await Store.MigratedAsync();
        var writer = store.Writer();
        Assert.Equal(
            40,
            (await writer.AcquireAsync(Store.PartitionOf(), new PartitionExtent(40, 90), Cancellation)).NextOffset
        );
        Assert.Equal(
            ["40 40 1"],
            await Rows(store, "SELECT first_offset || ' ' || next_offset || ' ' || epoch FROM rev_1.offsets")
        );
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task Each_acquisition_raises_the_epoch_and_resumes_at_the_stored_offset()
    {
        await using var store = await Store.MigratedAsync();
        var first = await store.AcquireWriterAsync();
        await first.WriteAsync(Batch(0, 3, Row(0), Row(1)), Cancellation);
        var second = store.Writer("two");
        Assert.Equal(
            3,
            (await second.AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation)).NextOffset
        );
        await second.WriteAsync(Batch(3, 4, Row(3)), Cancellation);
        Assert.Equal(2, await store.Database.ValueAsync<long>("SELECT epoch FROM rev_1.offsets"));
        // Only the fence stops the first owner, which still has its session and the right offset.
        var fenced = await Assert.ThrowsAsync<PostgresException>(() =>
            first.WriteAsync(Batch(3, 4, Row(3, Id(99))), Cancellation)
        );
        Assert.Equal(StoreFault.Fenced, PostgresFaults.Classify(fenced));
        Assert.Equal(3, await store.CountAsync("pipeline.events"));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task Only_one_of_many_concurrent_owners_can_write()
    {
        await using var store = await Store.MigratedAsync();
        var writers = Enumerable.Range(0, 8).Select(i => store.Writer($"owner-{i}")).ToList();
        await Task.WhenAll(
            writers.Select(w => w.AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation))
        );
        Assert.Equal(8, await store.Database.ValueAsync<long>("SELECT epoch FROM rev_1.offsets"));
        var written = await Task.WhenAll(
            writers.Select(async w =>
            {
                try
                {
                    await w.WriteAsync(Batch(0, 1, Row(0)), Cancellation);
                    return 1;
                }
                catch (PostgresException e) when (PostgresFaults.Classify(e) == StoreFault.Fenced)
                {
                    return 0;
                }
            })
        );
        Assert.Equal(1, written.Sum());
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task The_next_owner_waits_for_a_zombie_that_commits_in_time()
    {
        await using var store = await Store.MigratedAsync();
        using var inside = new SemaphoreSlim(0);
        using var resume = new SemaphoreSlim(0);
        var zombie = await store.AcquireWriterAsync(armed: p =>
        {
            if (p == Sinks.Postgres.Events.WriteFailpoint.BeforeCommit)
            {
                inside.Release();
                resume.Wait(Cancellation);
            }
        });
        var writing = Task.Run(() => zombie.WriteAsync(Batch(0, 1, Row(0)), Cancellation), Cancellation);
        await inside.WaitAsync(Cancellation);
        var next = store.Writer("two").AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation);
        await Until.TrueAsync("the next owner waits for the lock", TimeSpan.FromSeconds(10), async () =>
            await store.CountAsync("pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'")
            > 0
        );
        resume.Release();
        await writing;
        Assert.Equal(1, (await next).NextOffset);
        await store.AssertConservedAsync();
    }

    /// <summary>A client that is frozen inside COPY looks busy to the server, so no idle timeout ends it.</summary>
    [Fact]
    public async Task A_zombie_frozen_inside_COPY_is_terminated_and_its_batch_is_rolled_back()
    {
        await using var store = await Store.MigratedAsync();
        using var inside = new SemaphoreSlim(0);
        using var resume = new SemaphoreSlim(0);
        var zombie = await store.AcquireWriterAsync(armed: p =>
        {
            if (p == Sinks.Postgres.Events.WriteFailpoint.InsideCopy)
            {
                inside.Release();
                resume.Wait(Cancellation);
            }
        });
        var writing = Task.Run(() => zombie.WriteAsync(Batch(0, 2, Row(0), Row(1)), Cancellation), Cancellation);
        await inside.WaitAsync(Cancellation);
        var next = store.Writer("two");
        Assert.Equal(
            0,
            (
                await next.AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation)
                    .WaitAsync(TimeSpan.FromSeconds(30), Cancellation)
            ).NextOffset
        );
        resume.Release();
        await Assert.ThrowsAnyAsync<Exception>(() => writing);
        await next.WriteAsync(Batch(0, 1, Row(0, Id(5))), Cancellation);
        Assert.Equal([Id(5).ToString()], await Rows(store, "SELECT event_id::text FROM pipeline.events"));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task A_zombie_that_is_idle_in_its_transaction_does_not_block_the_next_owner_for_long()
    {
        await using var store = await Store.MigratedAsync();
        using var inside = new SemaphoreSlim(0);
        using var resume = new SemaphoreSlim(0);
        var zombie = await store.AcquireWriterAsync(armed: p =>
        {
            if (p == Sinks.Postgres.Events.WriteFailpoint.BeforeCommit)
            {
                inside.Release();
                resume.Wait(Cancellation);
            }
        });
        var writing = Task.Run(() => zombie.WriteAsync(Batch(0, 1, Row(0)), Cancellation), Cancellation);
        await inside.WaitAsync(Cancellation);
        Assert.Equal(
            0,
            (
                await store
                    .Writer("two")
                    .AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation)
                    .WaitAsync(TimeSpan.FromSeconds(30), Cancellation)
            ).NextOffset
        );
        resume.Release();
        await Assert.ThrowsAnyAsync<Exception>(() => writing);
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task The_tries_column_counts_crashed_owners()
    {
        await using var store = await Store.MigratedAsync();
        Task<int> Tries() => store.Database.ValueAsync<int>("SELECT tries FROM rev_1.offsets");
        await using var one = await store.AcquireWriterAsync(owner: "one");
        Assert.Equal(0, await Tries());
        // The same process reacquires the partition, as it does after being fenced or after a store outage.
        await one.AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation);
        Assert.Equal(0, await Tries());
        // Other processes take over without a release.
        var two = await store.AcquireWriterAsync(owner: "two");
        Assert.Equal(1, await Tries());
        var three = await store.AcquireWriterAsync(owner: "three");
        Assert.Equal(2, await Tries());
        // Progress resets the count.
        await three.WriteAsync(Batch(0, 1, Row(0)), Cancellation);
        Assert.Equal(0, await Tries());
        // A release by a former owner changes nothing. A release by the current owner resets the count.
        await two.ReleaseAsync(Cancellation);
        var four = await store.AcquireWriterAsync(owner: "four");
        Assert.Equal(1, await Tries());
        await four.ReleaseAsync(Cancellation);
        Assert.Equal(0, await Tries());
        await store.AcquireWriterAsync(owner: "five");
        Assert.Equal(0, await Tries());
    }

    [Fact]
    public async Task The_next_owner_writes_to_the_promoted_revision()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(Batch(0, 1, Row(0)), Cancellation);
        await store.ExecuteAsync("CREATE SCHEMA rev_2");
        await new Migrations(store.Pool).ApplyAsync(Cancellation);
        await store.ExecuteAsync("UPDATE control.live SET revision = 'rev_2'");
        Assert.Equal(
            0,
            (await writer.AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 10), Cancellation)).NextOffset
        );
        await writer.WriteAsync(Batch(0, 1, Row(0)), Cancellation);
        Assert.Equal((1, 1), (await store.CountAsync("rev_1.events"), await store.CountAsync("rev_2.events")));
    }

    static Task<List<string>> Rows(Store store, string sql) => store.Database.RowsAsync(sql, r => r.GetString(0));
}
