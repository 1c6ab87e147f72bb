using Pipeline.Contracts.Events;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Postgres.Events;

/// <summary>Tests batches that are large enough for their objects to be inserted without a prior lookup.</summary>
public sealed class SubjectWriterTests
{
    const int Large = 600;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_large_batch_updates_existing_objects_and_inserts_new_ones()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(
            ObjectBatch(0, Enumerable.Range(0, Large), EventAction.Create, ObjectSource.Model),
            Cancellation
        );
        Assert.Equal("600 600 600 0 0 0", await TotalsAsync(store));
        // Half of these objects exist, so they count as changed after completion.
        await writer.WriteAsync(
            ObjectBatch(Large, Enumerable.Range(Large / 2, Large), EventAction.Update),
            Cancellation
        );
        Assert.Equal("900 600 600 300 0 0", await TotalsAsync(store));
        await writer.WriteAsync(ObjectBatch(2 * Large, Enumerable.Range(0, Large), EventAction.Save), Cancellation);
        Assert.Equal("900 600 600 300 600 0", await TotalsAsync(store));
        // New objects with a lookup first, then new objects with a direct insert, then existing objects again.
        await writer.WriteAsync(
            ObjectBatch(3 * Large, Enumerable.Range(10_000, Large), EventAction.Complete),
            Cancellation
        );
        await writer.WriteAsync(
            ObjectBatch(4 * Large, Enumerable.Range(20_000, Large), EventAction.Save),
            Cancellation
        );
        await writer.WriteAsync(
            ObjectBatch(5 * Large, Enumerable.Range(20_000, Large), EventAction.Delete),
            Cancellation
        );
        Assert.Equal("2100 1200 600 300 1200 600", await TotalsAsync(store));
        Assert.Equal(2100, await store.CountAsync("rev_1.objects"));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task A_large_batch_that_loses_the_race_for_an_object_is_not_repeated()
    {
        await using var store = await Store.MigratedAsync();
        var (first, second) = (await store.AcquireWriterAsync(0), await store.AcquireWriterAsync(1));
        // Few objects, so that the second writer looks for them first and finds none.
        var objects = Enumerable.Range(0, Large).Select(i => i % 10);
        Task WaitsForAsync(string what) =>
            Until.TrueAsync($"a writer waits for a {what}", TimeSpan.FromSeconds(30), async () =>
                await store.CountAsync($"pg_stat_activity WHERE datname = current_database() AND wait_event = '{what}'")
                > 0
            );

        Task winning,
            losing;
        await using (await store.Database.LockAsync("rev_1.outcomes"))
        {
            winning = first.WriteAsync(ObjectBatch(0, objects, EventAction.Complete), Cancellation);
            await WaitsForAsync("relation");
            losing = second.WriteAsync(ObjectBatch(0, objects, EventAction.Save, partition: 1), Cancellation);
            await WaitsForAsync("transactionid");
        }
        await Task.WhenAll(winning, losing);

        Assert.Equal("10 10 0 0 10 0", await TotalsAsync(store));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task Partitions_that_insert_the_same_objects_concurrently_count_each_object_once()
    {
        await using var store = await Store.MigratedAsync();
        const int partitions = 3,
            rounds = 4;
        var writers = await Task.WhenAll(Enumerable.Range(0, partitions).Select(p => store.AcquireWriterAsync(p)));
        for (var round = 0; round < rounds; round++)
        {
            var objects = Enumerable.Range(round * 1000, Large);
            await Task.WhenAll(
                writers.Select(
                    (w, partition) =>
                        WriteAsync(w, partition, from =>
                            ObjectBatch(from, objects, EventAction.Complete, partition: partition)
                        )
                )
            );
        }
        Assert.Equal($"{rounds * Large} {rounds * Large} 0 0 0 0", await TotalsAsync(store));
        Assert.Equal(rounds * Large, await store.CountAsync("rev_1.objects"));
        await store.AssertConservedAsync();
    }

    /// <summary>
    /// Like the consumer, reacquires the partition and retries a batch that conflicted with another one.
    /// </summary>
    static async Task WriteAsync(EventWriter writer, int partition, Func<long, EventBatch> batch)
    {
        for (var attempt = 0; ; attempt++)
            try
            {
                await writer.WriteAsync(batch(writer.NextOffset), Cancellation);
                return;
            }
            catch (FencedException) when (attempt < 20)
            {
                await writer.AcquireAsync(
                    Store.PartitionOf(partition),
                    new PartitionExtent(0, 1_000_000),
                    Cancellation
                );
            }
    }

    static EventBatch ObjectBatch(
        long from,
        IEnumerable<int> objects,
        EventAction action,
        ObjectSource source = ObjectSource.None,
        int partition = 0
    ) =>
        Batch(
            from,
            from + Large,
            objects.Select(
                (o, i) =>
                    new EventRow
                    {
                        Offset = from + i,
                        EventId = new Guid((int)(from + i), (short)partition, 0, 0, 0, 0, 0, 0, 0, 0, 0),
                        Type = EventType.Annotation,
                        OccurredAtUs = Monday + (from * 10),
                        ReceivedAtUs = Monday,
                        LoggedAtUs = Monday,
                        Tenant = "default",
                        UserId = $"u{partition}",
                        ProjectId = "p",
                        Tool = "tool",
                        AnnotationType = "box",
                        Success = true,
                        Action = action,
                        ObjectId = $"object-{o}",
                        Source = source,
                        Value = new([1]),
                    }
            )
        );

    static Task<string> TotalsAsync(Store store) =>
        store.Database.ValueAsync<string>(
            """
            SELECT concat_ws(' ', (SELECT count(*) FROM rev_1.objects), coalesce(sum(completed), 0), coalesce(sum(from_model), 0), coalesce(sum(from_model_changed), 0), coalesce(sum(objects_saved), 0), coalesce(sum(objects_reworked), 0))
            FROM rev_1.activity
            """
        );
}
