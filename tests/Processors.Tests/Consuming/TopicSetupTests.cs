using Confluent.Kafka;
using Pipeline.Operations.Retention;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Consuming;

/// <summary>Topic creation with one broker. The fault tests cover three brokers, including the loss of one.</summary>
public sealed class TopicSetupTests : IDisposable
{
    readonly KafkaOptions _options = new() { BootstrapServers = TestServers.Kafka, Partitions = 3 };
    readonly CollectingLogger<TopicSetup> _log = new();
    readonly IAdminClient _admin;
    readonly TopicDescriber _describer;

    public TopicSetupTests()
    {
        _admin = new AdminClientBuilder(_options.CreateAdminConfig()).SetLogHandler((_, _) => { }).Build();
        _describer = new TopicDescriber(_options.CreateAdminConfig());
    }

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task With_one_broker_topics_get_one_replica_without_a_warning()
    {
        TestServers.NeedsRealKafka("creating topics");
        var name = $"setup-one-{Environment.ProcessId}";
        try
        {
            await EnsureAsync(name, Cancellation);
            await EnsureAsync(name, Cancellation);
            await Until.TrueAsync("the broker knows the topic", TimeSpan.FromSeconds(20), () =>
                _admin.GetMetadata(name, TimeSpan.FromSeconds(10)).Topics[0].Partitions.Count == 3
            );
            Assert.Equal(
                [1, 1, 1],
                _admin.GetMetadata(name, TimeSpan.FromSeconds(10)).Topics[0].Partitions.Select(p => p.Replicas.Length)
            );
            Assert.Empty(_log.Lines);
        }
        finally
        {
            await _admin.DeleteTopicsAsync([name]);
        }
    }

    [Fact]
    public async Task A_topic_with_too_few_replicas_is_used_with_a_warning()
    {
        await using var topic = await TestTopic.CreateAsync($"setup-few-{Environment.ProcessId}", 3);
        _options.ReplicationFactor = 2;
        await EnsureAsync(topic.Name, Cancellation);
        Assert.Contains(_log.Lines, l =>
            l.StartsWith($"{topic.Name} has 1 replicas but needs 2", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Setup_waits_for_enough_brokers_instead_of_creating_a_topic_with_fewer_replicas()
    {
        TestServers.NeedsRealKafka("creating topics");
        var name = $"setup-more-{Environment.ProcessId}";
        _options.ReplicationFactor = 2;
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var ensuring = EnsureAsync(name, cancellation.Token);
        await Until.TrueAsync("the reason for waiting is logged", TimeSpan.FromSeconds(30), () =>
            _log.Lines.Any(l => l.Contains("replication factor", StringComparison.OrdinalIgnoreCase))
        );
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => ensuring);
        Assert.Equal(
            ErrorCode.UnknownTopicOrPart,
            _admin.GetMetadata(name, TimeSpan.FromSeconds(10)).Topics[0].Error.Code
        );
    }

    [Fact]
    public async Task Only_an_event_topic_that_this_setup_created_becomes_managed()
    {
        TestServers.NeedsRealKafka("creating topics");
        var prefix = $"setup-managed-{Environment.ProcessId}";
        await using var existing = await TestTopic.CreateAsync($"{prefix}.old", 1, settings: ("retention.ms", "-1"));
        await using var events = TestTopic.Expect($"{prefix}.new", TestServers.Kafka);
        await using var jobs = TestTopic.Expect($"{prefix}.jobs", TestServers.Kafka);
        _options.EventTopics = [new() { Name = existing.Name }, new() { Name = events.Name }];

        var managed = await EnsureAsync([existing.Name, events.Name, jobs.Name], Cancellation);

        Assert.Equal(events.Name, Assert.Single(managed).Topic);
        await jobs.WaitUntilCreatedAsync(3);
        foreach (
            var (name, value) in ((string, long)[])
                [("retention.ms", -1), ("retention.bytes", -1), ("flush.messages", 1)]
        )
            Assert.Equal((name, value), (name, await events.SettingMsAsync(name)));
        Assert.Equal(7 * TimeSpan.MillisecondsPerDay, await jobs.SettingMsAsync("retention.ms"));
    }

    Task EnsureAsync(string topic, CancellationToken cancellationToken) => EnsureAsync([topic], cancellationToken);

    async Task<List<ManagedTopic>> EnsureAsync(string[] topics, CancellationToken cancellationToken)
    {
        await using var store = await Store.MigratedAsync();
        var managed = new ManagedTopics(store.Pool, new(), TimeProvider.System);
        await new TopicSetup(
            new(_admin),
            _describer,
            new RequiredTopics(_options, topics),
            managed,
            TimeProvider.System,
            _log
        ).EnsureAsync(cancellationToken);
        return await managed.ListAsync(cancellationToken);
    }

    public void Dispose()
    {
        _describer.Dispose();
        _admin.Dispose();
    }
}
