using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Sinks.Offsets;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Consuming;

public sealed class KafkaTopicMetadataTests
{
    static IAdminClient Admin(string servers) =>
        new AdminClientBuilder(new AdminClientConfig { BootstrapServers = servers })
            .SetLogHandler((_, _) => { })
            .SetErrorHandler((_, _) => { })
            .Build();

    [Fact]
    public async Task Calls_during_a_pending_request_share_the_next_request()
    {
        await using var topic = await TestTopic.CreateAsync($"logs-share-{Environment.ProcessId}", 1);
        // The relay holds the broker's response until all calls have started.
        var (relay, address) = TcpProxy.InFrontOf($"kafka://{TestServers.Kafka.Split(',')[0]}");
        await using var _ = relay;
        relay.Pause();
        var servers = new Uri(address).Authority;
        using var admin = Admin(servers);
        using var describer = new TopicDescriber(new KafkaOptions { BootstrapServers = servers }.CreateAdminConfig());
        var metadata = new KafkaTopicMetadata(
            new(admin),
            describer,
            Breaker.NeverOpen(Dependencies.Kafka),
            TimeProvider.System
        );
        var first = metadata.ReadIdAsync(topic.Name);
        var others = Enumerable.Range(0, 100).Select(_ => metadata.ReadIdAsync(topic.Name)).ToList();
        // These calls started after the first request was sent, so its response could be stale. They share the next
        // request.
        Assert.All(others, o => Assert.NotSame(first, o));
        Assert.All(others, o => Assert.Same(others[0], o));
        relay.Resume();
        Assert.Single((await Task.WhenAll([first, .. others])).Distinct());
        var later = metadata.ReadIdAsync(topic.Name);
        Assert.NotSame(others[0], later);
        Assert.Equal(await first, await later);
    }

    [Fact]
    public async Task Concurrent_requests_survive_the_replacement_of_a_client_that_finds_no_broker()
    {
        await using var topic = await TestTopic.CreateAsync($"logs-again-{Environment.ProcessId}", 1);
        await using var relay = new TcpProxy("127.0.0.1", 1);
        using var describer = new TopicDescriber(
            new KafkaOptions { BootstrapServers = $"127.0.0.1:{relay.Port}" }.CreateAdminConfig()
        );
        Task<IReadOnlyDictionary<string, string>> ReadAsync(int timeoutMs) =>
            describer.ReadIdsAsync([topic.Name], TimeSpan.FromMilliseconds(timeoutMs), CancellationToken.None);

        await Task.WhenAll(
            Enumerable.Range(0, 24).Select(_ => Assert.ThrowsAsync<KafkaException>(() => ReadAsync(100)))
        );
        relay.RedirectTo(new Uri($"kafka://{TestServers.Kafka.Split(',')[0]}").Port);

        Assert.Equal([topic.Name], (await ReadAsync(60_000)).Keys);
    }

    [Fact]
    public async Task A_recreated_topic_has_a_new_id_immediately()
    {
        TestServers.NeedsRealKafka("deleting a topic");
        await using var topic = await TestTopic.CreateAsync($"logs-anew-{Environment.ProcessId}", 2);
        using var admin = Admin(TestServers.Kafka);
        using var describer = new TopicDescriber(
            new KafkaOptions { BootstrapServers = TestServers.Kafka }.CreateAdminConfig()
        );
        var metadata = new KafkaTopicMetadata(
            new(admin),
            describer,
            Breaker.NeverOpen(Dependencies.Kafka),
            TimeProvider.System
        );
        var before = await metadata.ReadIdAsync(topic.Name);
        await topic.RecreateAsync();
        Assert.NotEqual(before, await metadata.ReadIdAsync(topic.Name));
    }

    [Fact]
    public async Task The_extent_is_the_current_offset_range_of_the_partition()
    {
        TestServers.NeedsRealKafka("removing records");
        await using var topic = await TestTopic.CreateAsync($"logs-extent-{Environment.ProcessId}", 2);
        using var admin = Admin(TestServers.Kafka);
        using var describer = new TopicDescriber(
            new KafkaOptions { BootstrapServers = TestServers.Kafka }.CreateAdminConfig()
        );
        var metadata = new KafkaTopicMetadata(
            new(admin),
            describer,
            Breaker.NeverOpen(Dependencies.Kafka),
            TimeProvider.System
        );
        var partition = new TopicPartition(topic.Name, 1);
        Assert.Equal(new PartitionExtent(0, 0), await metadata.ReadExtentAsync(partition));
        await topic.PublishAsync(Enumerable.Range(0, 5).Select(i => new TopicRecord([1], [(byte)i], 1)));
        Assert.Equal(new PartitionExtent(0, 5), await metadata.ReadExtentAsync(partition));
        await topic.DeleteRecordsBeforeAsync([new(1, 3)]);
        Assert.Equal(new PartitionExtent(3, 5), await metadata.ReadExtentAsync(partition));
    }

    [Fact]
    public async Task Topic_ids_match_those_of_the_admin_client_and_a_request_creates_no_topic()
    {
        await using var topic = await TestTopic.CreateAsync($"logs-ids-{Environment.ProcessId}", 2);
        using var admin = Admin(TestServers.Kafka);
        using var describer = new TopicDescriber(
            new KafkaOptions
            {
                BootstrapServers = TestServers.Kafka,
                Client = { ["dotnet.cancellation.delay.max.ms"] = "50" },
            }.CreateAdminConfig()
        );
        var described = (
            await admin
                .DescribeTopicsAsync(TopicCollection.OfTopicNames([topic.Name]))
                .WaitAsync(TimeSpan.FromMinutes(1))
        ).TopicDescriptions[0];
        var requests = Enumerable
            .Range(0, 20)
            .Select(_ =>
                describer.ReadIdsAsync([topic.Name], TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken)
            )
            .ToList();
        foreach (var ids in requests)
            Assert.Equal([new(topic.Name, described.TopicId.ToString())], await ids);
        var missing = $"{topic.Name}-missing";
        for (var i = 0; i < 2; i++)
            await Assert.ThrowsAsync<KafkaException>(() =>
                describer.ReadIdsAsync(
                    [topic.Name, missing],
                    TimeSpan.FromSeconds(10),
                    TestContext.Current.CancellationToken
                )
            );
    }

    [Fact]
    public async Task A_missing_topic_or_broker_is_reported_as_unavailable_and_the_failure_is_not_cached()
    {
        using (var admin = Admin(TestServers.Kafka))
        using (
            var describer = new TopicDescriber(
                new KafkaOptions { BootstrapServers = TestServers.Kafka }.CreateAdminConfig()
            )
        )
        {
            var metadata = new KafkaTopicMetadata(
                new(admin),
                describer,
                Breaker.NeverOpen(Dependencies.Kafka),
                TimeProvider.System
            );
            var name = $"logs-missing-{Environment.ProcessId}";
            if (!TestServers.IsEmbedded)
            {
                await Assert.ThrowsAsync<TopicUnavailableException>(() => metadata.ReadIdAsync(name));
                await using var topic = await TestTopic.CreateAsync(name, 1);
                Assert.NotEmpty(await metadata.ReadIdAsync(name));
            }
        }
        using var unreachableAdmin = Admin("127.0.0.1:1");
        var unreachable = new KafkaTopicMetadata(
            new(unreachableAdmin),
            new TopicDescriber(new KafkaOptions { BootstrapServers = "127.0.0.1:1" }.CreateAdminConfig()),
            Breaker.NeverOpen(Dependencies.Kafka),
            TimeProvider.System
        );
        var requests = Enumerable.Range(0, 3).Select(_ => unreachable.ReadIdAsync("any")).ToList();
        foreach (var request in requests)
            await Assert.ThrowsAsync<TopicUnavailableException>(() => request);
    }
}
