using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Offsets;

/// <summary>Records that disappear before they are read stop their partition or open an incident.</summary>
public sealed class UnreadLossTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_partition_that_was_added_later_must_start_at_offset_0(bool isKnownFromEarlierRelease)
    {
        await using var store = await Store.MigratedAsync();
        Assert.Equal(5, await AcquireAsync(store, partition: 1, of: 2, start: 5));
        if (isKnownFromEarlierRelease)
        {
            await store.Database.StoreAsEarlierReleaseAsync("DELETE FROM control.known_topics");
            await store.Database.UpgradeAsync();
        }

        var stopped = await Assert.ThrowsAsync<PartitionMismatchException>(() =>
            AcquireAsync(store, 2, of: 4, start: 25)
        );
        Assert.Equal("records_expired", stopped.Code);
        Assert.Equal(0, await AcquireAsync(store, 3, of: 4, start: 0));
        Assert.Equal(7, await AcquireAsync(store, 0, of: 4, start: 7));
        Assert.Empty(await IncidentsAsync(store));

        await AcceptAsync(store, "loss", partition: 2);
        Assert.Equal(25, await AcquireAsync(store, 2, of: 4, start: 25));
        Assert.Equal(25, (await store.Database.OutcomesAsync()).Expired);
        Assert.Equal(["expiry topic-id 2 0 25"], await IncidentsAsync(store));
        await store.AssertConservedAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_first_start_opens_one_incident_for_each_partition_that_lost_accepted_events(bool isIngestFirst)
    {
        await using var store = await Store.MigratedAsync();
        AcceptedRange[] ranges = [new(0, 10, 100), new(1, 40, 100)];
        if (isIngestFirst)
            await RecordAsync(store, ranges);
        for (var partition = 0; partition < 3; partition++)
            Assert.Equal(40, await AcquireAsync(store, partition, of: 3, start: 40));
        if (!isIngestFirst)
            await RecordAsync(store, ranges);
        Assert.Equal(["first_start topic-id 0 10 40"], await IncidentsAsync(store));

        await store.ExecuteAsync("UPDATE control.incidents SET acknowledged_at = now()");
        await RecordAsync(store, new AcceptedRange(0, 10, 200));
        Assert.Equal(1, await store.CountAsync("control.incidents"));
    }

    [Theory]
    [InlineData(false, 2, "recreation topic-id 0 2 2 2024-01-01")]
    [InlineData(false, 9, "recreation topic-id 0 2 9 2024-01-01")]
    [InlineData(true, 9, "recreation topic-id 0 2 9 2024-01-01")]
    [InlineData(true, 2, null)]
    public async Task A_recreated_topic_is_an_incident_unless_it_is_expected_and_no_loss_is_known(
        bool isAutomatic,
        long acceptedUntil,
        string? incident
    )
    {
        await using var store = await Store.MigratedAsync();
        await (await store.AcquireWriterAsync()).WriteAsync(Batch(0, 2, Row(0), Row(1)), Cancellation);
        await RecordAsync(store, new AcceptedRange(0, 0, acceptedUntil));
        if (!isAutomatic)
            await AcceptAsync(store, "new_log", partition: 0);

        var recreated = Store.PartitionOf(topicId: "new-id") with { ReplacesTopicId = "topic-id", PartitionCount = 1 };
        await store.Writer("two", acceptNewLogs: isAutomatic).AcquireAsync(recreated, new(0, 0), Cancellation);

        Assert.Equal(incident, (await IncidentsAsync(store)).SingleOrDefault());
    }

    [Fact]
    public async Task A_topic_that_was_replaced_before_it_was_ever_read_is_one_incident()
    {
        await using var store = await Store.MigratedAsync();
        await RecordAsync(store, new AcceptedRange(0, 0, 100));

        foreach (var (topicId, replaced) in new[] { ("second-id", null), ("third-id", "second-id") })
        {
            var source = Store.PartitionOf(topicId: topicId) with { ReplacesTopicId = replaced, PartitionCount = 1 };
            await store.Writer(acceptNewLogs: true).AcquireAsync(source, new(0, 0), Cancellation);
        }

        Assert.Equal(["recreation topic-id 0 0 100"], await IncidentsAsync(store));
    }

    [Fact]
    public async Task Unread_events_of_a_partition_that_the_new_topic_lacks_are_an_incident()
    {
        await using var store = await Store.MigratedAsync();
        for (var partition = 0; partition < 3; partition++)
            await AcquireAsync(store, partition, of: 3, start: 0);
        await RecordAsync(store, new AcceptedRange(2, 0, 9));

        var recreated = Store.PartitionOf(topicId: "new-id") with { ReplacesTopicId = "topic-id", PartitionCount = 1 };
        await store.Writer(acceptNewLogs: true).AcquireAsync(recreated, new(0, 0), Cancellation);

        Assert.Equal(["recreation topic-id 2 0 9"], await IncidentsAsync(store));
    }

    static async Task<long> AcquireAsync(Store store, int partition, int of, long start)
    {
        var source = Store.PartitionOf(partition) with { PartitionCount = of };
        return (await store.Writer().AcquireAsync(source, new PartitionExtent(start, 100), Cancellation)).NextOffset;
    }

    static Task RecordAsync(Store store, params AcceptedRange[] ranges) =>
        PartitionBounds.RecordAcceptedAsync(
            store.Pool,
            Store.PartitionOf().Topic,
            Store.PartitionOf().TopicId,
            ranges,
            Cancellation
        );

    static Task AcceptAsync(Store store, string kind, int partition) =>
        store.ExecuteAsync(
            "INSERT INTO control.acceptances (consumer, topic, partition, kind) VALUES ('events-postgres', $1, $2, $3)",
            Store.PartitionOf().Topic,
            partition,
            kind
        );

    static Task<List<string>> IncidentsAsync(Store store) =>
        store.Database.RowsAsync(
            """
            SELECT concat_ws(' ', kind, topic_id, partition, from_offset, to_offset,
                to_char(lost_after AT TIME ZONE 'UTC', 'YYYY-MM-DD'))
            FROM control.incidents WHERE is_event_topic AND acknowledged_at IS NULL ORDER BY id
            """,
            row => row.GetString(0)
        );
}
