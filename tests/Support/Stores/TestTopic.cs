using System.Net.Sockets;
using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Support;

/// <summary>
/// A record as a test publishes it. Without a partition its key decides, as the clients of other languages do it.
/// </summary>
public sealed record TopicRecord(byte[]? Key, byte[]? Value, int? Partition = null, Headers? Headers = null);

/// <summary>A topic of one test.</summary>
public sealed class TestTopic : IAsyncDisposable
{
    static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    readonly IAdminClient _admin;
    readonly string _servers;
    readonly bool _isEmbedded;
    (string Name, string Value)[] _settings = [];
    IProducer<byte[], byte[]>? _producer;

    TestTopic(string name, string? servers, bool isEmbedded = false)
    {
        (Name, _servers, _isEmbedded) = (
            name,
            servers ?? TestServers.Kafka,
            isEmbedded || (servers is null && TestServers.IsEmbedded)
        );
        _admin = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = _servers, AllowAutoCreateTopics = !_isEmbedded }
        )
            .SetLogHandler((_, _) => { })
            .Build();
    }

    public string Name { get; }

    public string Servers => _servers;

    public bool IsEmbedded => _isEmbedded;

    public int Partitions { get; private set; }

    /// <param name="servers">Other brokers than the run's.</param>
    /// <param name="isEmbedded">Whether those are an embedded broker.</param>
    /// <param name="settings">Of the topic, beside those that every one has here.</param>
    public static async Task<TestTopic> CreateAsync(
        string name,
        int partitions,
        string? servers = null,
        bool isEmbedded = false,
        params (string Name, string Value)[] settings
    )
    {
        var topic = new TestTopic(name, servers, isEmbedded) { _settings = settings };
        if (topic._isEmbedded)
            await topic.CreateOnEmbeddedBrokerAsync(partitions);
        else
            await topic.MakeAsync(partitions);
        topic.Partitions = topic.CountPartitions();
        return topic;
    }

    /// <summary>The embedded broker has no CreateTopics API, so its process takes requests on a socket.</summary>
    async Task CreateOnEmbeddedBrokerAsync(int partitions)
    {
        if (_settings.Length > 0)
            SkipOnEmbeddedBroker("topic settings");
        using var control = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        await control.ConnectAsync(new UnixDomainSocketEndPoint($"\0pipeline-embedded-broker-{_servers}"));
        if (CountPartitions() == 0)
            await control.SendAsync(Encoding.UTF8.GetBytes($"{Name}:{partitions}"));
        await Until.TrueAsync($"topic {Name} has {partitions} partitions", Deadline, () =>
            CountPartitions() == partitions
        );
    }

    void SkipOnEmbeddedBroker(string feature)
    {
        if (_isEmbedded)
            TestServers.SkipForEmbeddedBroker(feature);
    }

    /// <summary>A topic that the product is to make.</summary>
    public static TestTopic Awaited(string name, string servers) => new(name, servers);

    public async Task MadeAsync(int partitions)
    {
        using var quiet = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = _servers, AllowAutoCreateTopics = false }
        )
            .SetLogHandler((_, _) => { })
            .Build();
        await Until.TrueAsync($"topic {Name} is made", Deadline, () =>
            quiet
                .GetMetadata(TimeSpan.FromSeconds(10))
                .Topics.Exists(t => t.Topic == Name && t.Partitions.Count == partitions)
        );
        Partitions = partitions;
    }

    /// <summary>A setting of the topic that is a time.</summary>
    public async Task<long> SettingMsAsync(string name)
    {
        SkipOnEmbeddedBroker("topic settings");
        return long.Parse(
            (await _admin.DescribeConfigsAsync([new ConfigResource { Type = ResourceType.Topic, Name = Name }]))[0]
                .Entries[name]
                .Value,
            System.Globalization.CultureInfo.InvariantCulture
        );
    }

    /// <summary>Refreshes the cached partition leaders after a broker restart, if any broker responds.</summary>
    public async Task RefreshAsync()
    {
        try
        {
            await Task.Run(CountPartitions);
        }
        catch (KafkaException)
        {
            // The caller's next request fails too, and refreshes again.
        }
    }

    int CountPartitions()
    {
        var topic = _admin.GetMetadata(Name, TimeSpan.FromSeconds(10)).Topics.Single();
        return topic.Error.IsError ? 0 : topic.Partitions.Count;
    }

    async Task MakeAsync(int partitions)
    {
        var specification = new TopicSpecification
        {
            Name = Name,
            NumPartitions = partitions,
            ReplicationFactor = -1,
            Configs = new() { ["message.timestamp.type"] = "LogAppendTime" },
        };
        foreach (var (name, value) in _settings)
            specification.Configs[name] = value;
        // A topic that was deleted just now is in the way for a moment.
        await Until.TrueAsync($"topic {Name} is made", Deadline, async () =>
        {
            try
            {
                await _admin.CreateTopicsAsync([specification]);
                return true;
            }
            catch (CreateTopicsException e) when (e.Results[0].Error.Code == ErrorCode.TopicAlreadyExists)
            {
                return false;
            }
        });
        await ReadyAsync(partitions);
    }

    async Task ReadyAsync(int partitions)
    {
        await Until.TrueAsync($"topic {Name} is known", Deadline, () => CountPartitions() == partitions);
        Partitions = partitions;
        // A broker may know of a partition before it leads it.
        await Until.TrueAsync($"every partition of {Name} answers", Deadline, async () =>
        {
            try
            {
                await EndsAsync();
                return true;
            }
            catch (KafkaException)
            {
                await RefreshAsync();
                return false;
            }
        });
    }

    /// <summary>Deletes the topic and makes it again under the same name: another log.</summary>
    public async Task MakeAnewAsync()
    {
        SkipOnEmbeddedBroker("deleting topics");
        _producer?.Dispose();
        _producer = null;
        var before = await IdAsync();
        await _admin.DeleteTopicsAsync([Name]);
        await MakeAsync(Partitions);
        // A broker learns of both a moment after the controller.
        await Until.TrueAsync($"topic {Name} is known as another one", Deadline, async () =>
        {
            var now = await IdAsync();
            return now is not null && now != before;
        });
    }

    public async Task GrowAsync(int partitions)
    {
        SkipOnEmbeddedBroker("adding partitions");
        CloseProducer();
        await _admin.CreatePartitionsAsync([new PartitionsSpecification { Topic = Name, IncreaseTo = partitions }]);
        await ReadyAsync(partitions);
    }

    /// <summary>Leaves the name without a topic until the result is disposed.</summary>
    public async Task<IAsyncDisposable> DeleteAsync()
    {
        SkipOnEmbeddedBroker("deleting topics");
        CloseProducer();
        await _admin.DeleteTopicsAsync([Name]);
        return new Recreation(this);
    }

    sealed class Recreation(TestTopic topic) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => new(topic.MakeAsync(topic.Partitions));
    }

    async Task<string?> IdAsync()
    {
        try
        {
            var answer = await _admin.DescribeTopicsAsync(TopicCollection.OfTopicNames([Name]));
            return answer.TopicDescriptions[0].TopicId.ToString();
        }
        catch (DescribeTopicsException)
        {
            return null;
        }
    }

    /// <summary>What retention does: records before these offsets are gone.</summary>
    public Task RemoveBeforeAsync(IEnumerable<KeyValuePair<int, long>> starts)
    {
        SkipOnEmbeddedBroker("deleting records");
        return _admin.DeleteRecordsAsync(starts.Select(s => new TopicPartitionOffset(Name, s.Key, s.Value)));
    }

    /// <summary>One past the last offset of each partition, markers of transactions included.</summary>
    public Task<Dictionary<int, long>> EndsAsync() => OffsetsAsync(OffsetSpec.Latest(), IsolationLevel.ReadUncommitted);

    /// <summary>The first offset that each partition still has.</summary>
    public Task<Dictionary<int, long>> StartsAsync() =>
        OffsetsAsync(OffsetSpec.Earliest(), IsolationLevel.ReadUncommitted);

    /// <summary>A producer is told that its transaction has ended before every partition has its marker.</summary>
    public Task TransactionsEndedAsync() => Until.TrueAsync("every transaction has its markers", Deadline, async () =>
        {
            var committed = await OffsetsAsync(OffsetSpec.Latest(), IsolationLevel.ReadCommitted);
            return (await EndsAsync()).All(e => committed[e.Key] == e.Value);
        });

    async Task<Dictionary<int, long>> OffsetsAsync(OffsetSpec offset, IsolationLevel isolation)
    {
        var asked = Enumerable
            .Range(0, Partitions)
            .Select(p => new TopicPartitionOffsetSpec
            {
                TopicPartition = new TopicPartition(Name, p),
                OffsetSpec = offset,
            });
        var answer = await _admin.ListOffsetsAsync(
            asked,
            new ListOffsetsOptions { IsolationLevel = isolation, RequestTimeout = Deadline }
        );
        return answer.ResultInfos.ToDictionary(
            r => r.TopicPartitionOffsetError.Partition.Value,
            r => r.TopicPartitionOffsetError.Offset.Value
        );
    }

    /// <summary>Publishes in this order and returns when the broker has acknowledged every record.</summary>
    public async Task PublishAsync(IEnumerable<TopicRecord> records)
    {
        var producer = _producer ??= new ProducerBuilder<byte[], byte[]>(ProducerSettings(_servers))
            .SetLogHandler((_, _) => { })
            .Build();
        var pending = 1L;
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Error? failed = null;
        void CountDown()
        {
            if (Interlocked.Decrement(ref pending) == 0)
                done.SetResult();
        }
        foreach (var record in records)
        {
            Interlocked.Increment(ref pending);
            producer.Produce(
                new TopicPartition(Name, record.Partition ?? Partition.Any),
                new Message<byte[], byte[]>
                {
                    Key = record.Key!,
                    Value = record.Value!,
                    Headers = record.Headers,
                },
                report =>
                {
                    if (Acknowledgement.ErrorOf(report) is { IsError: true } error)
                        failed = error;
                    CountDown();
                }
            );
        }
        CountDown();
        await done.Task.WaitAsync(Deadline);
        Assert.Null(failed);
    }

    /// <summary>The next records are published by a new producer.</summary>
    public void CloseProducer() => Interlocked.Exchange(ref _producer, null)?.Dispose();

    public static ProducerConfig ProducerSettings(string? servers = null) =>
        new()
        {
            BootstrapServers = servers ?? TestServers.Kafka,
            Acks = Acks.All,
            EnableIdempotence = true,
            LingerMs = 5,
            CompressionType = CompressionType.Lz4,
            Partitioner = Partitioner.Murmur2Random,
            QueueBufferingMaxMessages = 1_000_000,
            QueueBufferingMaxKbytes = 1024 * 1024,
        };

    public async ValueTask DisposeAsync()
    {
        _producer?.Dispose();
        if (!_isEmbedded)
            await _admin.DeleteTopicsAsync([Name]);
        _admin.Dispose();
    }
}
