using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Hosting;
using Pipeline.Hosting.Resilience;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Consuming;

public sealed class RecordPollerTests
{
    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_group_error_without_a_topic_does_not_stop_the_poller()
    {
        TestServers.NeedsRealKafka("a group that rejects a member");
        await using var topic = await TestTopic.CreateAsync($"poller-{Environment.ProcessId}", 1);
        var consumer = new CountingProcessor(topic.Name);
        var kafka = new KafkaOptions
        {
            BootstrapServers = TestServers.Kafka,
            GroupPrefix = $"t{Guid.NewGuid():N}.",
        }.CreateConsumerConfig(consumer.Name);
        // The first member uses an assignment strategy that ours doesn't support, so the group rejects ours until the
        // first one leaves.
        using var other = new ConsumerBuilder<byte[], byte[]>(
            new ConsumerConfig
            {
                BootstrapServers = TestServers.Kafka,
                GroupId = kafka.GroupId,
                PartitionAssignmentStrategy = PartitionAssignmentStrategy.Range,
            }
        ).SetLogHandler((_, _) => { }).Build();
        other.Subscribe(topic.Name);
        await Until.TrueAsync("the other member has the partition", Within, () =>
            other.Consume(TimeSpan.FromMilliseconds(100)) is null && other.Assignment.Count == 1
        );

        await using var member = new Member(consumer, kafka);
        await Until.TrueAsync("the group rejects the member", Within, () =>
            member.Polling.IsCompleted
            || member.Log.Lines.Any(l =>
                l.Contains(nameof(ErrorCode.InconsistentGroupProtocol), StringComparison.Ordinal)
            )
        );
        Assert.False(member.Polling.IsCompleted, member.Polling.Exception?.Message);

        await Task.Run(other.Close).WaitAsync(Within);
        await topic.PublishAsync([new TopicRecord([1], [1], 0), new TopicRecord([1], [2], 0)]);
        await Until.TrueAsync("both records are processed", Within, () => consumer.Records == 2);
    }

    [Fact]
    public async Task The_poller_uses_the_classic_group_protocol_even_if_the_newer_one_is_configured()
    {
        await using var topic = await TestTopic.CreateAsync($"poller-protocol-{Environment.ProcessId}", 1);
        var consumer = new CountingProcessor(topic.Name);
        // This is the client's future default.
        var options = new KafkaOptions
        {
            BootstrapServers = TestServers.Kafka,
            GroupPrefix = $"t{Guid.NewGuid():N}.",
            Client = { ["group.protocol"] = "consumer" },
        };
        await using var member = new Member(consumer, options.CreateConsumerConfig(consumer.Name));
        await topic.PublishAsync([new TopicRecord([1], [1], 0)]);
        await Until.TrueAsync("the record is processed", Within, () =>
            member.Polling.IsCompleted || consumer.Records == 1
        );
        Assert.False(member.Polling.IsCompleted, member.Polling.Exception?.Message);
    }

    [Fact]
    public async Task A_partition_that_was_never_acquired_keeps_its_committed_offset()
    {
        await using var topic = await TestTopic.CreateAsync($"poller-place-{Environment.ProcessId}", 1);
        await topic.PublishAsync(Enumerable.Range(0, 5).Select(i => new TopicRecord([1], [(byte)i], 0)));
        var consumer = new CountingProcessor(topic.Name) { BlocksOnAcquire = true };
        var kafka = new KafkaOptions
        {
            BootstrapServers = TestServers.Kafka,
            GroupPrefix = $"t{Guid.NewGuid():N}.",
        }.CreateConsumerConfig(consumer.Name);
        var topicPartition = new TopicPartition(topic.Name, 0);
        using var group = new ConsumerBuilder<byte[], byte[]>(
            new ConsumerConfig { BootstrapServers = TestServers.Kafka, GroupId = kafka.GroupId }
        ).Build();
        group.Commit([new TopicPartitionOffset(topicPartition, 5)]);
        await using (new Member(consumer, kafka))
            await Until.TrueAsync("the partition is being acquired", Within, () => consumer.IsAcquiring);
        Assert.Equal(5, group.Committed([topicPartition], Within)[0].Offset.Value);
    }

    [Fact]
    public async Task An_assignment_that_arrives_after_the_last_poll_starts_no_worker()
    {
        TestServers.NeedsRealKafka("describing a consumer group");
        await using var topic = await TestTopic.CreateAsync($"poller-late-{Environment.ProcessId}", 1);
        var consumer = new CountingProcessor(topic.Name);
        var kafka = new KafkaOptions
        {
            BootstrapServers = TestServers.Kafka,
            GroupPrefix = $"t{Guid.NewGuid():N}.",
        }.CreateConsumerConfig(consumer.Name);
        using var admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = TestServers.Kafka }
        ).Build();

        var member = new Member(consumer, kafka, isStopped: true);
        await using (member)
            await Until.TrueAsync("the client has joined in the background", Within, () =>
                admin.ListGroup(kafka.GroupId, Within) is { State: "Stable" }
            );

        Assert.Equal(0, member.WorkersCreated);
    }

    [Fact]
    public async Task A_partition_is_read_even_if_the_client_never_gets_its_committed_offset()
    {
        const string topic = "events";
        using var broker = new MockBroker(topic);
        broker.FailOffsetFetches([.. Enumerable.Repeat(ErrorCode.UnstableOffsetCommit, 10_000)]);
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = broker.Servers }
        ).Build();
        await producer.ProduceAsync(topic, new() { Value = "first" });
        var consumer = new CountingProcessor(topic);
        var kafka = new KafkaOptions { BootstrapServers = broker.Servers };

        await using var member = new Member(consumer, kafka.CreateConsumerConfig(consumer.Name));

        await Until.TrueAsync("the record is processed", Within, () => consumer.Records == 1);
    }

    /// <summary>A consumer group member, set up as in the host.</summary>
    sealed class Member : IAsyncDisposable
    {
        readonly ServiceProvider _services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        readonly CancellationTokenSource _stop = new();
        readonly RecordPoller _poller;

        public Member(CountingProcessor consumer, ConsumerConfig kafka, bool isStopped = false)
        {
            if (isStopped)
                _stop.Cancel();
            var metrics = ActivatorUtilities.CreateInstance<ProcessorMetrics>(_services, TimeProvider.System);
            var settings = new WorkerSettings(
                consumer.Name,
                new ProcessorsOptions(),
                new ConcurrencyLimiter(1),
                TimeProvider.System,
                metrics,
                Log,
                CancellationToken.None,
                _ => { }
            );
            _poller = new RecordPoller(
                consumer,
                kafka,
                (partition, owner) =>
                {
                    WorkersCreated++;
                    return new PartitionWorker(partition, consumer, owner, settings);
                },
                metrics,
                Log
            );
            Polling = Task.Run(() => _poller.Run(_stop.Token));
        }

        public CollectingLogger<RecordPoller> Log { get; } = new();

        public Task Polling { get; }

        public int WorkersCreated { get; private set; }

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync();
            await Polling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _poller.WaitForWorkersAsync();
            // The client can block forever while it leaves a group, so the host doesn't wait for that either.
            var leaving = Task.Run(() =>
            {
                using (_poller)
                    _poller.Close();
            });
            try
            {
                await leaving.WaitAsync(Within);
            }
            catch (TimeoutException)
            {
                CurrentTest.Log("The consumer did not leave its group.");
            }
            _stop.Dispose();
            await _services.DisposeAsync();
        }
    }

    /// <summary>Counts records from the start of the partition.</summary>
    sealed class CountingProcessor(string topic) : IProcessor, IPartitionProcessor
    {
        public string Name => "counting";

        public IReadOnlyList<string> TopicNames => [topic];

        public int Records { get; private set; }

        public PartitionCounts Counts => PartitionCounts.None;

        public IPartitionProcessor Open(TopicPartition partition, IRecordSource source) => this;

        /// <summary>Whether <see cref="AcquireAsync"/> blocks until it is canceled.</summary>
        public bool BlocksOnAcquire { get; init; }

        public bool IsAcquiring { get; private set; }

        public async Task<long> AcquireAsync(CancellationToken cancellationToken)
        {
            IsAcquiring = true;
            if (BlocksOnAcquire)
                await Task.Delay(Timeout.Infinite, cancellationToken);
            return 0;
        }

        public Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken)
        {
            Records += batch.Records.Count;
            return Task.FromResult(batch.Next);
        }

        public Task ReleaseAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
