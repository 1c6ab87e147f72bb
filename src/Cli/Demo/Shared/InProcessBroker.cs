using System.Runtime.InteropServices;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>The embedded broker: librdkafka's mock cluster, on a free loopback port, with its data in memory.</summary>
sealed partial class InProcessBroker : IDisposable
{
    const int ProducerClientType = 0;
    const int FirstBrokerId = 1;

    readonly nint _cluster;

    static InProcessBroker() => RdKafkaLibrary.Resolve(typeof(InProcessBroker).Assembly);

    /// <param name="isQuiet">Hides librdkafka's log, which reports every unsupported request.</param>
    public InProcessBroker(IEnumerable<(string Name, int Partitions)> topics, bool isQuiet = false)
    {
        var error = new byte[512];
        var configuration = rd_kafka_conf_new();
        if (isQuiet)
            _ = rd_kafka_conf_set(configuration, "log_level", "2", error, (nuint)error.Length);
        // The client only hosts the cluster's thread; it connects to nothing itself.
        var client = rd_kafka_new(ProducerClientType, configuration, error, (nuint)error.Length);
        if (client == 0)
            throw new FailureException($"librdkafka: {System.Text.Encoding.UTF8.GetString(error).TrimEnd('\0')}");
        _cluster = rd_kafka_mock_cluster_new(client, brokers: 1);
        if (_cluster == 0)
            throw new FailureException("librdkafka could not open the embedded broker's sockets");
        // Admin requests, such as a topic id lookup, go to the controller. A mock cluster has none by default.
        rd_kafka_mock_set_controller_id(_cluster, FirstBrokerId);
        foreach (var (name, partitions) in topics)
            if (CreateTopic(name, partitions) is not 0 and var code)
                throw new FailureException($"the embedded broker could not create topic {name} (code {code})");
        Address = Marshal.PtrToStringUTF8(rd_kafka_mock_cluster_bootstraps(_cluster))!;
    }

    public string Address { get; }

    /// <returns>librdkafka's error code, which is 0 on success.</returns>
    public int CreateTopic(string name, int partitions) =>
        rd_kafka_mock_topic_create(_cluster, name, partitions, replicas: 1);

    public void Dispose() => rd_kafka_mock_cluster_destroy(_cluster);

    [LibraryImport(RdKafkaLibrary.Name, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int rd_kafka_conf_set(
        nint configuration,
        string name,
        string value,
        [Out] byte[] error,
        nuint errorSize
    );

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_conf_new();

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_new(int type, nint configuration, [Out] byte[] error, nuint errorSize);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_mock_cluster_new(nint client, int brokers);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial nint rd_kafka_mock_cluster_bootstraps(nint cluster);

    [LibraryImport(RdKafkaLibrary.Name, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int rd_kafka_mock_topic_create(nint cluster, string topic, int partitions, int replicas);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial void rd_kafka_mock_set_controller_id(nint cluster, int broker);

    [LibraryImport(RdKafkaLibrary.Name)]
    private static partial void rd_kafka_mock_cluster_destroy(nint cluster);
}
