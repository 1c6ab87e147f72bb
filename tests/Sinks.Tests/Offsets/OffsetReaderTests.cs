using Pipeline.Sinks.Offsets;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Offsets;

public sealed class OffsetReaderTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_saved_group_offset_is_used_only_after_a_day()
    {
        await using var store = await Store.MigratedAsync();
        var offsets = new GroupOffsetStore(store.Pool);
        await offsets.SaveAsync(Store.PartitionOf(), 0, 7, Cancellation);
        Assert.Null((await offsets.ReadAsync(Store.PartitionOf(), Cancellation))!.FallbackOffset);
        await store.ExecuteAsync("UPDATE control.places SET noted_at = now() - interval '2 days'");
        Assert.Equal(7, (await offsets.ReadAsync(Store.PartitionOf(), Cancellation))!.FallbackOffset);
    }

    [Fact]
    public async Task Other_consumers_see_the_progress_and_the_poison_records_of_events_postgres()
    {
        await using var store = await Store.MigratedAsync();
        var batch = Batch(0, 2, Row(0));
        batch.DeadLetters.Add(DeadLetter(1));
        await (await store.AcquireWriterAsync()).WriteAsync(batch, Cancellation);
        var poison = new PoisonRecords(store.Pool);
        Assert.Equal(
            2,
            (await new StoredOffsetReader(store.Pool).ReadAsync(Store.PartitionOf().TopicId, Cancellation))[0]
        );
        await poison.WaitUntilPassedAsync(Store.PartitionOf(), 2, TimeSpan.MaxValue, TimeProvider.System, Cancellation);
        Assert.False(await poison.IsSuspectedAsync(Store.PartitionOf(), Cancellation));

        await store.ExecuteAsync(
            "UPDATE rev_1.offsets SET tries = 1; UPDATE rev_1.dead_letters SET reason = 'killed_processor'"
        );
        Assert.True(await poison.IsSuspectedAsync(Store.PartitionOf(), Cancellation));
        Assert.Equal(1, Assert.Single(await poison.ReadAsync(Store.PartitionOf(), 0, Cancellation)));
    }
}
