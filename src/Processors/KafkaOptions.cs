using System.ComponentModel.DataAnnotations;
using Confluent.Kafka;
using Pipeline.Hosting.Kafka;
using Pipeline.Processors.AnalysisJobs;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Mapping;

namespace Pipeline.Processors;

/// <summary>
/// The settings of a consumed topic. They specify the tenant and whether headers are trusted, because Kafka doesn't
/// identify a record's producer.
/// </summary>
sealed class TopicOptions
{
    [Required]
    public string Name { get; set; } = "";

    /// <summary>The tenant of records that have no trusted header. Default <c>default</c>.</summary>
    [Required]
    public string Tenant { get; set; } = Topics.DefaultTenant;

    /// <summary>
    /// Whether to trust the <c>ingest</c> header. This is safe only if the broker's ACLs let only Ingest write to the
    /// topic. Default true.
    /// </summary>
    public bool TrustHeaders { get; set; } = true;
}

/// <summary>The processors' Kafka settings. Section <c>Pipeline:Kafka</c>.</summary>
sealed class KafkaOptions : IValidatableObject
{
    public const string Section = "Pipeline:Kafka";

    /// <summary>How long the broker holds a fetch if it has no record. It responds as soon as one arrives.</summary>
    internal const int FetchWaitMs = 400;

    /// <summary>Kafka brokers as comma-separated host:port pairs. Required.</summary>
    [Required]
    public string BootstrapServers { get; set; } = "";

    /// <summary>The topics to consume events from. Default: only <c>efficiency.events</c>.</summary>
    public List<TopicOptions> EventTopics { get; set; } = [];

    /// <summary>
    /// Topics of your own, which the analysis role maps to events. They go to the first event topic with trusted
    /// headers. Default none.
    /// </summary>
    public List<MappedTopicOptions> MappedTopics { get; set; } = [];

    /// <summary>
    /// The topics of analysis jobs, which the analysis role consumes and the schedules role writes to. Default: only
    /// <c>analysis.requests</c>.
    /// </summary>
    public List<TopicOptions> RequestTopics { get; set; } = [];

    /// <summary>
    /// The topic of analysis results, which the analysis role writes to and the results-postgres role consumes. Default
    /// <c>analysis.results</c>.
    /// </summary>
    [Required]
    public string ResultsTopic { get; set; } = Topics.AnalysisResults;

    /// <summary>
    /// The prefix of consumer group names, as in <c>pipeline.events-postgres</c>. Default <c>pipeline.</c>.
    /// </summary>
    public string GroupPrefix { get; set; } = "pipeline.";

    /// <summary>Whether to create missing topics at startup. Default true.</summary>
    public bool CreateTopics { get; set; } = true;

    /// <summary>The number of partitions of topics created at startup. Default 12.</summary>
    [Range(1, 1000)]
    public int Partitions { get; set; } = 12;

    /// <summary>
    /// The replication factor of topics created at startup. Default: 3, or the number of brokers if that is lower. With
    /// 3 or more, two replicas must have a record before it is accepted.
    /// </summary>
    [Range(1, 100)]
    public short? ReplicationFactor { get; set; }

    /// <summary>
    /// Whether to continue automatically when a topic has been recreated. Use it with the embedded broker, which loses
    /// its topics when it exits. An incident opens only if Ingest is known to have accepted unstored events. Default
    /// false.
    /// </summary>
    public bool AcceptNewLogs { get; set; }

    /// <summary>
    /// How long the consumer group waits for a heartbeat before it reassigns a process's partitions. Default 10 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:06", "00:05:00")]
    public TimeSpan SessionTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Further librdkafka settings by their own names, such as <c>security.protocol</c>, also written
    /// <c>security_protocol</c>. Default none. Tuning settings such as <c>compression.type</c> replace Pipeline's
    /// defaults. Changing one that the delivery guarantees need, such as <c>acks</c> or <c>auto.offset.reset</c>, is an
    /// error.
    /// </summary>
    public Dictionary<string, string> Client { get; set; } = [];

    public IReadOnlyList<TopicOptions> Events =>
        EventTopics.Count > 0 ? EventTopics : [new TopicOptions { Name = Topics.EfficiencyEvents }];

    public IReadOnlyList<TopicOptions> Requests =>
        RequestTopics.Count > 0 ? RequestTopics : [new TopicOptions { Name = Topics.AnalysisRequests }];

    /// <summary>
    /// Returns the topics that a process with these roles creates and monitors. The names are distinct, because
    /// librdkafka crashes the process if a request creates the same topic twice.
    /// </summary>
    public IReadOnlyList<string> GetRequiredTopics(IReadOnlySet<string> roles) =>
        [
            .. Events
                .Select(t => t.Name)
                .Concat(
                    roles.Contains(Roles.Analysis) || roles.Contains(Roles.Schedules)
                        ? Requests.Select(t => t.Name)
                        : []
                )
                .Concat(roles.Contains(Roles.Analysis) || roles.Contains(Roles.ResultsPostgres) ? [ResultsTopic] : [])
                .Distinct(),
        ];

    /// <summary>Returns the admin client's configuration. Its metadata requests must not auto-create topics.</summary>
    public AdminClientConfig CreateAdminConfig() =>
        new AdminClientConfig(ClientSettings.Asking(Client))
        {
            BootstrapServers = BootstrapServers,
            ClientId = "pipeline-processors",
            AllowAutoCreateTopics = false,
        }.WithOverrides(Client);

    public string GroupOf(string consumer) => GroupPrefix + consumer;

    /// <summary>Returns the configuration of a consumer.</summary>
    /// <param name="consumer">The consumer's role.</param>
    public ConsumerConfig CreateConsumerConfig(string consumer) =>
        new ConsumerConfig(ClientSettings.Named(Client))
        {
            BootstrapServers = BootstrapServers,
            ClientId = $"pipeline-{consumer}",
            GroupId = GroupOf(consumer),
            // Set explicitly, because librdkafka's default will change, and the newer protocol rejects the assignment
            // strategy, session timeout and heartbeat interval below.
            GroupProtocol = GroupProtocol.Classic,
            PartitionAssignmentStrategy = PartitionAssignmentStrategy.CooperativeSticky,
            // Never reset an out-of-range offset silently. The partition's worker finds and reports the cause.
            AutoOffsetReset = AutoOffsetReset.Error,
            EnableAutoOffsetStore = false,
            EnableAutoCommit = true,
            AutoCommitIntervalMs = 1000,
            IsolationLevel = IsolationLevel.ReadCommitted,
            EnablePartitionEof = true,
            SessionTimeoutMs = (int)SessionTimeout.TotalMilliseconds,
            HeartbeatIntervalMs = (int)SessionTimeout.TotalMilliseconds / 4,
            // The statistics supply the group's state for /health and the metrics.
            StatisticsIntervalMs = GroupState.ReportIntervalMs,
            // Limits the client's prefetch queue. The partitions' own queues are bounded too.
            QueuedMinMessages = 5000,
            QueuedMaxMessagesKbytes = 1024,
            // How soon the client fetches again after its queue was full. The default of 1 s is three times slower.
            FetchQueueBackoffMs = 5,
            // Pausing a partition discards its fetched data, so a decompressed fetch should fit the partition's queue.
            // The client limits a whole fetch to the size of its prefetch queue. A larger record is still fetched.
            MaxPartitionFetchBytes = 256 * 1024,
            FetchWaitMaxMs = FetchWaitMs,
            // Detect recreated topics and new partitions quickly.
            TopicMetadataRefreshIntervalMs = 10_000,
        }.WithOverrides(Client);

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        foreach (var problem in MappedTopics.SelectMany(topic => topic.GetErrors(this)).Distinct())
            yield return new ValidationResult(problem, [nameof(MappedTopics)]);
        if (Client.Count == 0)
            yield break;
        var consumer = CreateConsumerConfig(Roles.EventsPostgres);
        foreach (var conflict in ClientOverrides.GetErrors(Client, consumer, TopicProducer.CreateConfig(this)))
            yield return new ValidationResult(conflict, [nameof(Client)]);
        if ((ClientSettings.Error(CreateAdminConfig()) ?? ClientSettings.Error(consumer)) is { } error)
            yield return new ValidationResult($"The Kafka client rejects these settings: {error}", [nameof(Client)]);
    }
}
