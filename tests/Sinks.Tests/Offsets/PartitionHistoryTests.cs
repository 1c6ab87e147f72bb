using Pipeline.Hosting.Resilience;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Redaction;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Offsets;

public sealed class PartitionHistoryTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("T", 9, "T", 9)]
    [InlineData("T", 80, "T~2", 10)]
    [InlineData("T~1", 25, "T~2", 10)]
    [InlineData("T~2", 49, "T~2", 49)]
    [InlineData("T~2", 50, "T~3", 50)]
    [InlineData("T~3", 500, "T~3", 500)]
    public void A_consumer_resumes_at_the_earliest_later_loss(string id, long next, string resumedId, long resumed)
    {
        var history = new PartitionHistory("t", "T", 0, [new(20, 80, false), new(10, 30, false), new(50, 60, false)]);
        Assert.Equal((resumedId, resumed), history.GetResumePosition(id, next));
    }

    [Theory]
    [InlineData(15, 0, 80, 15)]
    [InlineData(80, 0, 80, 20)]
    [InlineData(80, 1, 30, 30)]
    [InlineData(25, 1, 30, 25)]
    [InlineData(200, 1, 30, 200)]
    public void A_commit_in_the_lost_range_is_not_trusted(long committed, int generation, long saved, long expected)
    {
        var history = new PartitionHistory("t", "T", 0, [new(20, 80, false)]);
        Assert.Equal(expected, history.GetGroupResumeOffset(committed, new SavedOffset(saved, generation, false)));
    }

    [Fact]
    public async Task A_loss_removes_the_later_checksums_and_fences_the_old_generation()
    {
        await using var store = await Store.MigratedAsync();
        var (histories, old) = await FillAsync(store);
        Assert.False(await histories.TryAppendAsync(old with { Head = 3 }, new(3, 4, [3], [1]), Cancellation));
        var last = await histories.FindLastAsync(old, 8, Cancellation);
        Assert.Equal([3, 5], last!.Offsets);

        Assert.True(await histories.TryRecordLossAsync(old, new(2, null, null), true, Cancellation));
        Assert.False(await histories.TryRecordLossAsync(old, new(2, null, null), true, Cancellation));
        Assert.False(await histories.TryAppendAsync(old with { Head = 2 }, new(2, 3, [2], [1]), Cancellation));

        var history = await histories.OpenAsync("t", "T", 0, Cancellation);
        Assert.Equal((2, new LostTail(2, 8, false)), (history.Head, Assert.Single(history.Losses)));
        var recorded = await histories.ReadAsync(history, 1, 9, Cancellation);
        Assert.Equal([10, 11], Assert.Single(recorded!.Ranges).Checksums);
    }

    [Fact]
    public async Task Old_checksums_are_deleted_except_for_the_last_record()
    {
        await using var store = await Store.MigratedAsync();
        var (histories, history) = await FillAsync(store);
        await store.ExecuteAsync(ChecksumCleanupWorker.DeleteSql);
        Assert.Equal(3, await store.CountAsync("control.record_checksums"));
        await store.ExecuteAsync("UPDATE control.record_checksums SET read_at = now() - interval '15 days'");
        await store.ExecuteAsync(ChecksumCleanupWorker.DeleteSql);
        Assert.Equal(
            [3, 6],
            (await histories.ReadAsync(history, 0, 8, Cancellation))!.Ranges.Select(range => range.From)
        );
    }

    [Fact]
    public async Task A_group_offset_after_the_head_is_not_saved()
    {
        await using var store = await Store.MigratedAsync();
        await FillAsync(store);
        var (offsets, group) = (new GroupOffsetStore(store.Pool), new ConsumerPartition("g", "t", "T", 0));
        await offsets.SaveAsync(group, 0, 8, Cancellation);
        await offsets.SaveAsync(group, 0, 9, Cancellation);
        Assert.Equal(8, (await offsets.ReadAsync(group, Cancellation))!.NextOffset);
    }

    [Fact]
    public async Task A_tombstone_version_is_not_reused_after_the_database_reverts_to_an_earlier_state()
    {
        await using var store = await Store.MigratedAsync();
        const string Raise = $"{Tombstones.IncrementVersion} RETURNING version";
        var lost = await store.Database.ValueAsync<long>(Raise);
        await store.ExecuteAsync("UPDATE control.tombstone_state SET version = 0");
        Assert.True(await store.Database.ValueAsync<long>(Raise) > lost);
    }

    static async Task<(PostgresHistoryStore, PartitionHistory)> FillAsync(Store store)
    {
        var histories = new PostgresHistoryStore(store.Pool, Breaker.NeverOpen("postgres"));
        var history = await histories.OpenAsync("t", "T", 0, Cancellation);
        ChecksumRange[] ranges = [new(0, 3, [0, 1, 2], [10, 11, 12]), new(3, 6, [3, 5], [13, 15]), new(6, 8, [], [])];
        foreach (var range in ranges)
            Assert.True(await histories.TryAppendAsync(history with { Head = range.From }, range, Cancellation));
        return (histories, history with { Head = 8 });
    }

    [Theory]
    [InlineData(null, 30, 5)]
    [InlineData("T", 30, 10)]
    [InlineData("T", 8, 5)] // PostgreSQL was restored to before the end of that generation.
    [InlineData("T~1", 30, 5)] // PostgreSQL no longer has the loss that ended it.
    [InlineData("Recreated", 30, 5)]
    public void A_group_does_not_go_back_into_a_generation_that_it_has_finished(
        string? finishedId,
        long head,
        long expected
    )
    {
        var history = new PartitionHistory("t", "T", 0, [new(10, 20, false)]) { Head = head };

        Assert.Equal(expected, history.GetGroupResumeOffset(5, new(5, 0, false), finishedId));
    }
}
