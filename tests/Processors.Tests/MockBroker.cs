using System.Reflection;
using System.Runtime.InteropServices;
using System.Text;
using Confluent.Kafka;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Processors.Tests;

/// <summary>librdkafka's mock cluster, for responses that a real broker can't be made to give.</summary>
sealed class MockBroker : IDisposable
{
    const short MetadataApi = 3,
        OffsetFetchApi = 9;

    readonly nint _cluster;
    readonly IProducer<Null, Null> _owner = new ProducerBuilder<Null, Null>([new("test.mock.num.brokers", "1")])
        .SetLogHandler((_, _) => { })
        .Build();

    static MockBroker() => RdKafkaLibrary.Resolve(typeof(MockBroker).Assembly);

    public MockBroker(string topic)
    {
        var client = (SafeHandle)
            typeof(Handle)
                .GetProperty("LibrdkafkaHandle", BindingFlags.Instance | BindingFlags.NonPublic)!
                .GetValue(_owner.Handle)!;
        _cluster = Cluster(client.DangerousGetHandle());
        SetController(_cluster, 1);
        Assert.Equal(ErrorCode.NoError, CreateTopic(_cluster, Encoding.UTF8.GetBytes($"{topic}\0"), 1, 1));
        Servers = Marshal.PtrToStringUTF8(Bootstraps(_cluster))!;
    }

    public string Servers { get; }

    /// <summary>Offers only the Metadata versions of Kafka 2.7. Version 10 added topic ids.</summary>
    public MockBroker WithoutTopicIds()
    {
        Assert.Equal(ErrorCode.NoError, SetApiVersions(_cluster, MetadataApi, 0, 9));
        return this;
    }

    public void FailOffsetFetches(ErrorCode[] errors) =>
        PushErrors(_cluster, OffsetFetchApi, (nuint)errors.Length, errors);

    public void Dispose() => _owner.Dispose();

    [DllImport(RdKafkaLibrary.Name, EntryPoint = "rd_kafka_handle_mock_cluster")]
    static extern nint Cluster(nint client);

    [DllImport(RdKafkaLibrary.Name, EntryPoint = "rd_kafka_mock_cluster_bootstraps")]
    static extern nint Bootstraps(nint cluster);

    [DllImport(RdKafkaLibrary.Name, EntryPoint = "rd_kafka_mock_set_controller_id")]
    static extern void SetController(nint cluster, int broker);

    [DllImport(RdKafkaLibrary.Name, EntryPoint = "rd_kafka_mock_set_apiversion")]
    static extern ErrorCode SetApiVersions(nint cluster, short api, short min, short max);

    [DllImport(RdKafkaLibrary.Name, EntryPoint = "rd_kafka_mock_topic_create")]
    static extern ErrorCode CreateTopic(nint cluster, byte[] topic, int partitions, int replicas);

    [DllImport(RdKafkaLibrary.Name, EntryPoint = "rd_kafka_mock_push_request_errors_array")]
    static extern void PushErrors(nint cluster, short api, nuint count, ErrorCode[] errors);
}
