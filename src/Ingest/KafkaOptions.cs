using System.ComponentModel.DataAnnotations;
using Confluent.Kafka;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Ingest;

/// <summary>The settings of Ingest's Kafka clients. Section <c>Pipeline:Kafka</c>.</summary>
sealed class KafkaOptions : IValidatableObject
{
    public const string Section = "Pipeline:Kafka";

    /// <summary>Kafka brokers as comma-separated host:port pairs. Required.</summary>
    [Required]
    public string BootstrapServers { get; set; } = "";

    /// <summary>The topic for accepted events. Default <c>efficiency.events</c>.</summary>
    [Required]
    public string EventsTopic { get; set; } = Topics.EfficiencyEvents;

    /// <summary>The topic for analysis jobs. Default <c>analysis.requests</c>.</summary>
    [Required]
    public string RequestsTopic { get; set; } = Topics.AnalysisRequests;

    /// <summary>
    /// How long Ingest waits for the broker's acknowledgement before it asks the client to retry. Default 10 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:05:00")]
    public TimeSpan DeliveryTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long the producer waits to fill a batch. Default 5 ms. A higher value delays responses, and a lower value
    /// reduces throughput.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:00:01")]
    public TimeSpan Linger { get; set; } = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// The minimum number of bytes that each partition of the events topic retains. Ingest rejects events before the
    /// uncompressed backlog exceeds three quarters of this. Default: the topic's <c>retention.bytes</c>; 5 MiB on the
    /// embedded broker. Set it if Ingest can't read the topic's configuration, or if your events compress well.
    /// </summary>
    [Range(1024 * 1024, long.MaxValue)]
    public long? KeptBytesMin { get; set; }

    /// <summary>
    /// Further librdkafka settings by their own names, such as <c>security.protocol</c>, also written
    /// <c>security_protocol</c>. Default none. Tuning settings such as <c>compression.type</c> replace Pipeline's
    /// defaults. Changing one that the delivery guarantees need, such as <c>acks</c> or <c>auto.offset.reset</c>, is an
    /// error.
    /// </summary>
    public Dictionary<string, string> Client { get; set; } = [];

    /// <summary>Creates the configuration of a read-only client, which never auto-creates a topic.</summary>
    public AdminClientConfig CreateAdminConfig() =>
        new AdminClientConfig(ClientSettings.Asking(Client))
        {
            BootstrapServers = BootstrapServers,
            ClientId = "pipeline-ingest-backlog",
            AllowAutoCreateTopics = false,
        }.WithOverrides(Client);

    public ProducerConfig CreateProducerConfig(long maxInFlightBytes) =>
        new ProducerConfig(ClientSettings.Named(Client))
        {
            BootstrapServers = BootstrapServers,
            ClientId = "pipeline-ingest",
            // Off by default, because an auto-created topic permanently gets the broker's defaults, such as a single
            // replica. The processors create the topic with safe settings.
            AllowAutoCreateTopics =
                ClientSettings.Named(Client).TryGetValue("allow.auto.create.topics", out var allowed)
                && bool.TryParse(allowed, out var isAllowed)
                && isAllowed,
            // "Accepted" means that all in-sync replicas have the event, and that producer retries added no duplicate.
            EnableIdempotence = true,
            Acks = Acks.All,
            CompressionType = CompressionType.Lz4,
            LingerMs = Linger.TotalMilliseconds,
            BatchSize = 256 * 1024,
            MessageTimeoutMs = (int)DeliveryTimeout.TotalMilliseconds,
            QueueBufferingMaxKbytes = (int)(maxInFlightBytes / 1024),
            QueueBufferingMaxMessages = 1_000_000,
            // Use the Java client's partitioner, so that other producers map a user to the same partition.
            Partitioner = Partitioner.Murmur2Random,
            DeliveryReportFields = "key",
            SocketNagleDisable = true,
        }.WithOverrides(Client);

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Client.Count == 0)
            yield break;
        var producer = CreateProducerConfig(1024 * 1024);
        foreach (var conflict in ClientOverrides.GetErrors(Client, producer))
            yield return new ValidationResult(conflict, [nameof(Client)]);
        if (ClientSettings.Error(producer) is { } error)
            yield return new ValidationResult($"The Kafka client rejects these settings: {error}", [nameof(Client)]);
    }
}
