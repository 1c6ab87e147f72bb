using Npgsql;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Offsets;

/// <summary>A partition that doesn't continue the stored offsets stops until an operator accepts it.</summary>
public sealed class PartitionMismatchTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_recreated_topic_stops_the_partition_until_it_is_accepted()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(Batch(0, 2, Row(0), Row(1)), Cancellation);
        var recreated = Store.PartitionOf(topicId: "another-id");
        await AssertStopsAsync(
            store,
            "topic_changed",
            recreated with
            {
                ReplacesTopicId = Store.PartitionOf().TopicId,
            },
            new PartitionExtent(0, 10)
        );
        await AcceptAsync(store, "new_log");
        // It replaces only the id that was checked, because a slow owner may hold the older of the two ids.
        await AssertStopsAsync(store, "topic_changed", recreated, new PartitionExtent(0, 10));
        await AssertStopsAsync(
            store,
            "topic_changed",
            recreated with
            {
                ReplacesTopicId = "an-earlier-id",
            },
            new PartitionExtent(0, 10)
        );
        Assert.Equal(1, await store.CountAsync("control.acceptances WHERE used_at IS NULL"));
        recreated = recreated with { ReplacesTopicId = Store.PartitionOf().TopicId };
        Assert.Equal(
            3,
            (await store.Writer("two").AcquireAsync(recreated, new PartitionExtent(3, 10), Cancellation)).NextOffset
        );
        await store.AssertConservedAsync();
        Assert.Equal(
            ["another-id 3 3 open", "topic-id 0 2 closed"],
            await Rows(
                store,
                "SELECT topic_id || ' ' || first_offset || ' ' || next_offset || ' ' || CASE WHEN closed_at IS NULL THEN 'open' ELSE 'closed' END FROM rev_1.offsets ORDER BY 1"
            )
        );
        // The old owner is fenced, and the old topic id can't be reopened.
        await Assert.ThrowsAsync<PostgresException>(() => writer.WriteAsync(Batch(2, 3, Row(2)), Cancellation));
        await AcceptAsync(store, "new_log");
        await AssertStopsAsync(store, "topic_changed", Store.PartitionOf(), new PartitionExtent(0, 10));
        Assert.Equal(1, await store.CountAsync("control.acceptances WHERE used_at IS NULL"));
    }

    [Fact]
    public async Task A_recreated_topic_on_the_embedded_broker_is_accepted_automatically()
    {
        await using var store = await Store.MigratedAsync();
        await store.AcquireWriterAsync();
        Assert.Equal(
            0,
            (
                await store
                    .Writer("two", acceptNewLogs: true)
                    .AcquireAsync(
                        Store.PartitionOf(topicId: "another-id") with
                        {
                            ReplacesTopicId = Store.PartitionOf().TopicId,
                        },
                        new PartitionExtent(0, 0),
                        Cancellation
                    )
            ).NextOffset
        );
    }

    [Fact]
    public async Task Expired_unread_records_stop_the_partition_until_the_loss_is_accepted()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(Batch(0, 2, Row(0), Row(1)), Cancellation);
        await AssertStopsAsync(store, "records_expired", Store.PartitionOf(), new PartitionExtent(7, 10));
        await AcceptAsync(store, "loss", partition: 1);
        await AssertStopsAsync(store, "records_expired", Store.PartitionOf(), new PartitionExtent(7, 10));
        await AcceptAsync(store, "loss");
        Assert.Equal(
            7,
            (
                await store.Writer("two").AcquireAsync(Store.PartitionOf(), new PartitionExtent(7, 10), Cancellation)
            ).NextOffset
        );
        Assert.Equal(
            ["topic-tenant 5"],
            await Rows(store, "SELECT tenant || ' ' || n FROM pipeline.outcomes WHERE outcome = 'expired'")
        );
        await store.AssertConservedAsync();
        // An acceptance covers only one loss.
        await AssertStopsAsync(store, "records_expired", Store.PartitionOf(), new PartitionExtent(8, 10));
        await AcceptAsync(store, "loss");
        Assert.Equal(
            9,
            (
                await store.Writer("three").AcquireAsync(Store.PartitionOf(), new PartitionExtent(9, 10), Cancellation)
            ).NextOffset
        );
        Assert.Equal(
            ["topic-tenant 7"],
            await Rows(store, "SELECT tenant || ' ' || n FROM pipeline.outcomes WHERE outcome = 'expired'")
        );
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task A_partition_that_ends_before_the_stored_offset_stops()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        await writer.WriteAsync(Batch(0, 2, Row(0), Row(1)), Cancellation);
        await AssertStopsAsync(store, "offset_beyond_end", Store.PartitionOf(), new PartitionExtent(0, 1));
        Assert.Equal(
            2,
            (
                await store.Writer("two").AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 2), Cancellation)
            ).NextOffset
        );
    }

    [Fact]
    public async Task An_accepted_loss_that_reaches_into_the_next_generation_continues_in_that_one()
    {
        await using var store = await Store.MigratedAsync();
        await (await store.AcquireWriterAsync()).WriteAsync(Batch(0, 2, Row(0), Row(1)), Cancellation);
        var source = Store.PartitionOf();
        source = source with
        {
            History = new(source.Topic, source.TopicId, source.Partition, [new LostTail(5, 9, false)]),
        };
        await AcceptAsync(store, "loss");
        var fence = await store.Writer("two").AcquireAsync(source, new PartitionExtent(7, 10), Cancellation);
        Assert.Equal(($"{source.TopicId}~1", 7), (fence.Source.TopicId, fence.NextOffset));
        await store.AssertConservedAsync();
    }

    static async Task AssertStopsAsync(Store store, string code, ConsumerPartition source, PartitionExtent extent)
    {
        var before = await Rows(store, "SELECT o::text FROM rev_1.offsets o ORDER BY 1");
        var mismatch = await Assert.ThrowsAsync<PartitionMismatchException>(() =>
            store.Writer("other").AcquireAsync(source, extent, Cancellation)
        );
        Assert.Equal((code, source), (mismatch.Code, mismatch.Partition));
        Assert.Contains(source.Topic, mismatch.Message, StringComparison.Ordinal);
        Assert.Equal(before, await Rows(store, "SELECT o::text FROM rev_1.offsets o ORDER BY 1"));
    }

    static Task AcceptAsync(Store store, string kind, int partition = 0) =>
        store.ExecuteAsync(
            "INSERT INTO control.acceptances (consumer, topic, partition, kind) VALUES ('events-postgres', 'efficiency.events', $1, $2)",
            partition,
            kind
        );

    static Task<List<string>> Rows(Store store, string sql) => store.Database.RowsAsync(sql, r => r.GetString(0));
}
