using Confluent.Kafka;
using Pipeline.Processors.Consuming;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Consuming;

/// <summary>
/// On one broker. What three of them hold, and what they do while one is away, the fault suite shows.
/// </summary>
public sealed class TopicSetupTests : IDisposable
{
    readonly KafkaOptions _options = new() { BootstrapServers = TestServers.Kafka, Partitions = 3 };
    readonly CollectingLog<TopicSetup> _log = new();
    readonly IAdminClient _admin;
    readonly TopicDescriber _describer;

    public TopicSetupTests()
    {
        _admin = new AdminClientBuilder(_options.CreateAdminConfig()).SetLogHandler((_, _) => { }).Build();
        _describer = new TopicDescriber(_options.CreateAdminConfig());
    }

    static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task One_broker_gets_topics_with_one_replica_and_that_is_nothing_to_warn_of()
    {
        TestServers.NeedsRealKafka("making topics");
        var name = $"setup-one-{Environment.ProcessId}";
        try
        {
            await EnsureAsync(name, Stop);
            await EnsureAsync(name, Stop);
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
    public async Task A_topic_with_fewer_replicas_than_are_wanted_is_used_and_named()
    {
        await using var topic = await TestTopic.CreateAsync($"setup-few-{Environment.ProcessId}", 3);
        _options.ReplicationFactor = 2;
        await EnsureAsync(topic.Name, Stop);
        Assert.Contains(_log.Lines, l =>
            l.StartsWith($"{topic.Name} has 1 replicas but needs 2", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task More_replicas_than_the_cluster_can_hold_are_waited_for_and_no_lesser_topic_is_made()
    {
        TestServers.NeedsRealKafka("making topics");
        var name = $"setup-more-{Environment.ProcessId}";
        _options.ReplicationFactor = 2;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var ensuring = EnsureAsync(name, stop.Token);
        await Until.TrueAsync("it says why it waits", TimeSpan.FromSeconds(30), () =>
            _log.Lines.Any(l => l.Contains("replication factor", StringComparison.OrdinalIgnoreCase))
        );
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => ensuring);
        Assert.Equal(
            ErrorCode.UnknownTopicOrPart,
            _admin.GetMetadata(name, TimeSpan.FromSeconds(10)).Topics[0].Error.Code
        );
    }

    Task EnsureAsync(string topic, CancellationToken stop) =>
        new TopicSetup(
            new(_admin),
            _describer,
            new RequiredTopics(_options, [topic]),
            TimeProvider.System,
            _log
        ).EnsureAsync(stop);

    public void Dispose()
    {
        _describer.Dispose();
        _admin.Dispose();
    }
}
