using System.Diagnostics.Metrics;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Helpers.Samples;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Events;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Events;

/// <summary>
/// An owner stalls between reading the topic id and acquiring the partition. Meanwhile the topic is recreated, and
/// another owner acquires the new partition. The simulator found (seed 467135820) that the old partition then replaced
/// the new one, whose events could no longer be stored.
/// </summary>
public sealed class SlowOwnerTests
{
    static readonly TopicPartition EventsPartition = new("efficiency.events", 0);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_owner_with_the_id_of_a_deleted_topic_does_not_close_the_new_partition()
    {
        await using var store = await Store.MigratedAsync();
        await store.Writer().AcquireAsync(Store.PartitionOf(topicId: "new"), new PartitionExtent(0, 10), Cancellation);
        await using var slow = Consumer(store, "old", "old", "new");
        Assert.Contains(
            "was just recreated",
            (await Assert.ThrowsAsync<TopicUnavailableException>(() => slow.AcquireAsync(Cancellation))).Message,
            StringComparison.Ordinal
        );
        Assert.Equal(["new open"], await PartitionStatesAsync(store));
    }

    [Fact]
    public async Task Acquiring_a_recreated_topic_closes_the_partition_of_the_old_one()
    {
        await using var store = await Store.MigratedAsync();
        await store.Writer().AcquireAsync(Store.PartitionOf(topicId: "old"), new PartitionExtent(0, 10), Cancellation);
        await using var consumer = Consumer(store, "new", "new", "new");
        Assert.Equal(0, await consumer.AcquireAsync(Cancellation));
        Assert.Equal(["new open", "old closed"], await PartitionStatesAsync(store));
    }

    static Task<List<string>> PartitionStatesAsync(Store store) =>
        store.Database.RowsAsync(
            "SELECT topic_id || CASE WHEN closed_at IS NULL THEN ' open' ELSE ' closed' END FROM rev_1.offsets ORDER BY 1",
            r => r.GetString(0)
        );

    static IPartitionProcessor Consumer(Store store, params string[] ids)
    {
        var options = new ProcessorsOptions { BatchEventsMax = 1_000 };
        return new EventsPostgresProcessor(
            new KafkaOptions { EventTopics = [new TopicOptions { Name = EventsPartition.Topic }] },
            new ScriptedMetadata(ids),
            _ => new PostgresEventStore(
                store.Sessions,
                new PartitionOwnership(new OwnershipRules("slow", AcceptRecreatedTopics: true, "tenant"))
            ),
            TestBreaker.New(Dependencies.Postgres, new BreakerOptions(), FailureClassifier.IsDependencyFailure),
            Records.NewParseGuard(),
            options,
            TimeProvider.System,
            NullLogger<EventsPostgresProcessor>.Instance,
            (partition, metadata) => new UnverifiedMode(partition, metadata)
        ).Open(EventsPartition, null!);
    }

    sealed class UnverifiedMode(TopicPartition partition, ITopicMetadata metadata) : IPartitionMode
    {
        public async Task<(PartitionHistory?, PartitionExtent)> OpenAsync(
            string topicId,
            CancellationToken cancellationToken
        ) => (null, await metadata.ReadExtentAsync(partition));

        public Task ApplyOutcomesAsync(
            ConsumerPartition source,
            EventBatch batch,
            CancellationToken cancellationToken
        ) => Task.CompletedTask;
    }

    /// <summary>Returns the given topic ids, one per call.</summary>
    sealed class ScriptedMetadata(string[] ids) : ITopicMetadata
    {
        int _next;

        public Task<string> ReadIdAsync(string topic) => Task.FromResult(ids[_next++]);

        public Task<PartitionExtent> ReadExtentAsync(TopicPartition partition) =>
            Task.FromResult(new PartitionExtent(0, 10));

        public Task<int> CountPartitionsAsync(string topic) => Task.FromResult(1);
    }
}
