using System.Net.Sockets;
using System.Text;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Support;

/// <summary>
/// A record that a test publishes. Without a partition, the key selects one, as in Kafka clients for other languages.
/// </summary>
public sealed record TopicRecord(byte[]? Key, byte[]? Value, int? Partition = null, Headers? Headers = null);

/// <summary>One test's topic.</summary>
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

    /// <param name="servers">Brokers other than the shared one.</param>
    /// <param name="isEmbedded">Whether <paramref name="servers"/> is an embedded broker.</param>
    /// <param name="settings">Topic settings in addition to the defaults for tests.</param>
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
            await topic.CreateOnKafkaAsync(partitions);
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

    /// <summary>Refers to a topic that the product is expected to create.</summary>
    public static TestTopic Expect(string name, string servers) => new(name, servers);

    public async Task WaitUntilCreatedAsync(int partitions)
    {
        using var adminWithoutAutoCreate = new AdminClientBuilder(
            new AdminClientConfig { BootstrapServers = _servers, AllowAutoCreateTopics = false }
        )
            .SetLogHandler((_, _) => { })
            .Build();
        await Until.TrueAsync($"topic {Name} is created", Deadline, () =>
            adminWithoutAutoCreate
                .GetMetadata(TimeSpan.FromSeconds(10))
                .Topics.Exists(t => t.Topic == Name && t.Partitions.Count == partitions)
        );
        Partitions = partitions;
    }

    /// <summary>Reads a topic setting that is a duration in milliseconds.</summary>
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

    async Task CreateOnKafkaAsync(int partitions)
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
        // A topic that was just deleted blocks its name for a moment.
        await Until.TrueAsync($"topic {Name} is created", Deadline, async () =>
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
        await WaitUntilReadyAsync(partitions);
    }

    async Task WaitUntilReadyAsync(int partitions)
    {
        await Until.TrueAsync($"topic {Name} is in the metadata", Deadline, () => CountPartitions() == partitions);
        Partitions = partitions;
        // A broker may know of a partition before it leads it.
        await Until.TrueAsync($"every partition of {Name} responds", Deadline, async () =>
        {
            try
            {
                await EndOffsetsAsync();
                return true;
            }
            catch (KafkaException)
            {
                await RefreshAsync();
                return false;
            }
        });
    }

    /// <summary>Deletes the topic and recreates it with the same name, which gives it a new topic id.</summary>
    public async Task RecreateAsync()
    {
        SkipOnEmbeddedBroker("deleting topics");
        _producer?.Dispose();
        _producer = null;
        var before = await IdAsync();
        await _admin.DeleteTopicsAsync([Name]).WaitAsync(WaitLimits.Default.WithoutProgress);
        await CreateOnKafkaAsync(Partitions);
        // A broker learns of the deletion and the creation a moment after the controller.
        await Until.TrueAsync($"topic {Name} has a new topic id", Deadline, async () =>
        {
            var now = await IdAsync();
            return now is not null && now != before;
        });
    }

    public async Task IncreasePartitionsAsync(int partitions)
    {
        SkipOnEmbeddedBroker("adding partitions");
        CloseProducer();
        await _admin.CreatePartitionsAsync([new PartitionsSpecification { Topic = Name, IncreaseTo = partitions }]);
        await WaitUntilReadyAsync(partitions);
    }

    /// <summary>Leaves the name without a topic until the result is disposed.</summary>
    public async Task<IAsyncDisposable> DeleteAsync()
    {
        SkipOnEmbeddedBroker("deleting topics");
        CloseProducer();
        await _admin.DeleteTopicsAsync([Name]).WaitAsync(WaitLimits.Default.WithoutProgress);
        return new Recreation(this);
    }

    sealed class Recreation(TestTopic topic) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => new(topic.CreateOnKafkaAsync(topic.Partitions));
    }

    async Task<string?> IdAsync()
    {
        try
        {
            var response = await _admin
                .DescribeTopicsAsync(TopicCollection.OfTopicNames([Name]))
                .WaitAsync(WaitLimits.Default.WithoutProgress);
            return response.TopicDescriptions[0].TopicId.ToString();
        }
        catch (DescribeTopicsException)
        {
            return null;
        }
    }

    /// <summary>Deletes the records before these offsets, as retention would.</summary>
    public Task DeleteRecordsBeforeAsync(IEnumerable<KeyValuePair<int, long>> starts)
    {
        SkipOnEmbeddedBroker("deleting records");
        return _admin.DeleteRecordsAsync(starts.Select(s => new TopicPartitionOffset(Name, s.Key, s.Value)));
    }

    /// <summary>Returns the end offset of each partition. Transaction markers count too.</summary>
    public Task<Dictionary<int, long>> EndOffsetsAsync() =>
        OffsetsAsync(OffsetSpec.Latest(), IsolationLevel.ReadUncommitted);

    /// <summary>Returns the earliest offset of each partition.</summary>
    public Task<Dictionary<int, long>> StartOffsetsAsync() =>
        OffsetsAsync(OffsetSpec.Earliest(), IsolationLevel.ReadUncommitted);

    /// <summary>
    /// Waits for the transaction markers. A producer's commit or abort returns before every partition has its marker.
    /// </summary>
    public Task WaitForTransactionMarkersAsync() =>
        Until.TrueAsync("every transaction has its markers", Deadline, async () =>
        {
            var committed = await OffsetsAsync(OffsetSpec.Latest(), IsolationLevel.ReadCommitted);
            return (await EndOffsetsAsync()).All(e => committed[e.Key] == e.Value);
        });

    async Task<Dictionary<int, long>> OffsetsAsync(OffsetSpec offset, IsolationLevel isolation)
    {
        var specs = Enumerable
            .Range(0, Partitions)
            .Select(p => new TopicPartitionOffsetSpec
            {
                TopicPartition = new TopicPartition(Name, p),
                OffsetSpec = offset,
            });
        var response = await _admin.ListOffsetsAsync(
            specs,
            new ListOffsetsOptions { IsolationLevel = isolation, RequestTimeout = Deadline }
        );
        return response.ResultInfos.ToDictionary(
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
            await _admin.DeleteTopicsAsync([Name]).WaitAsync(WaitLimits.Default.WithoutProgress);
        _admin.Dispose();
    }
}
