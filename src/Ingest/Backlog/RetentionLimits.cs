using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Ingest.Backlog;

/// <summary>The retention settings of a topic, which limit how large and how old its backlog may get.</summary>
/// <param name="Bytes">The minimum number of bytes that a partition retains, or null without a size limit.</param>
/// <param name="TimeMs">The minimum time that a record is retained, or null without a time limit.</param>
/// <param name="InMemory">True for the embedded broker, which loses all records when its process exits.</param>
/// <param name="IsCompacted">Whether Kafka removes a key's older records, even if they haven't been consumed.</param>
/// <param name="ReadError">The broker's error if the topic's configuration couldn't be read, otherwise null.</param>
sealed record RetentionLimits(
    long? Bytes,
    long? TimeMs,
    bool InMemory = false,
    bool IsCompacted = false,
    string? ReadError = null
)
{
    public static readonly RetentionLimits None = new(null, null);

    public static readonly RetentionLimits Embedded = new(MockCluster.PartitionBytesMax, null, InMemory: true);

    /// <inheritdoc cref="TopicConfig.MaxBatchBytes"/>
    public long? MaxBatchBytes { get; init; }

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>The reason why accepted events may be lost despite back-pressure, or null.</summary>
    public string? Warning =>
        IsCompacted
            ? "its cleanup.policy is compact, so Kafka deletes a user's older events even if they are not stored yet. Set it to delete once the processors have caught up"
        : ReadError is { } error
            ? $"Ingest cannot read its configuration ({error}). Allow DescribeConfigs, or set Pipeline__Kafka__KeptBytesMin to the topic's retention.bytes"
        : null;

    /// <summary>
    /// Reads the topic's retention settings from the broker. If the topic doesn't exist or access is denied, the result
    /// has no limits and <see cref="ReadError"/> is set.
    /// </summary>
    /// <exception cref="KafkaException">The broker doesn't respond.</exception>
    public static async Task<RetentionLimits> ReadAsync(SharedClient<IAdminClient> admin, string topic)
    {
        // The embedded broker doesn't support DescribeConfigs, and the client reports that only after it has connected.
        if (await admin.Use(client => client.IsEmbeddedBrokerAsync(Timeout)))
            return Embedded;
        try
        {
            var resource = new ConfigResource { Type = ResourceType.Topic, Name = topic };
            var response = await admin.Use(client =>
                client.DescribeConfigsAsync([resource], new DescribeConfigsOptions { RequestTimeout = Timeout })
            );
            return FromConfig(response[0].Entries.ToDictionary(e => e.Key, e => e.Value.Value));
        }
        catch (DescribeConfigsException e)
        {
            return None with { ReadError = e.Results[0].Error.Reason };
        }
    }

    /// <summary>
    /// Parses a topic's configuration. <c>retention.bytes</c> is a minimum, because Kafka deletes a segment only if
    /// that many bytes remain, and never deletes the active segment.
    /// </summary>
    internal static RetentionLimits FromConfig(IReadOnlyDictionary<string, string> settings)
    {
        var config = new TopicConfig(settings);
        var policy = settings.GetValueOrDefault("cleanup.policy", "delete");
        var limits = policy.Contains("delete", StringComparison.Ordinal)
            ? new RetentionLimits(config.GetLimit("retention.bytes"), config.GetLimit("retention.ms"))
            : None;
        return limits with { IsCompacted = config.IsCompacted, MaxBatchBytes = config.MaxBatchBytes };
    }
}
