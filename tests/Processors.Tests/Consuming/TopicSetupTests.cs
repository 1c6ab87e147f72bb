using Confluent.Kafka;
using Pipeline.Processors.Consuming;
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

    Task EnsureAsync(string topic, CancellationToken cancellationToken) =>
        new TopicSetup(
            new(_admin),
            _describer,
            new RequiredTopics(_options, [topic]),
            TimeProvider.System,
            _log
        ).EnsureAsync(cancellationToken);

    public void Dispose()
    {
        _describer.Dispose();
        _admin.Dispose();
    }
}
