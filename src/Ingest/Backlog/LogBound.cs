using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Ingest.Backlog;

/// <summary>How long a topic keeps what nobody has read yet.</summary>
/// <param name="Bytes">A partition keeps at least so many; null where size ends nothing.</param>
/// <param name="TimeMs">A record is kept at least so long; null where age ends nothing.</param>
/// <param name="InMemory">The embedded broker: everything ends with its process.</param>
/// <param name="IsCompacted">Kafka removes older records of a key, whoever has read them.</param>
/// <param name="Unsaid">Why nothing is known; null where the broker said it.</param>
sealed record LogBound(
    long? Bytes,
    long? TimeMs,
    bool InMemory = false,
    bool IsCompacted = false,
    string? Unsaid = null
)
{
    public static readonly LogBound None = new(null, null);

    /// <summary>
    /// librdkafka's mock cluster (<c>rdkafka_mock.c</c>, <c>max_size</c>). It also keeps 100,000 message sets at
    /// most, but a set has
    /// 61 bytes and more, so that the size is always met first.
    /// </summary>
    public static readonly LogBound Embedded = new(5 * 1024 * 1024, null, InMemory: true);

    /// <inheritdoc cref="TopicConfig.BatchBytesMax"/>
    public long? BatchBytesMax { get; init; }

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Why accepted events may be lost all the same; null for no reason.</summary>
    public string? Warning =>
        IsCompacted
            ? "its cleanup.policy is compact, so Kafka deletes a user's older events even if they are not stored yet. Set it to delete once the processors have caught up"
        : Unsaid is { } why
            ? $"Ingest cannot read its configuration ({why}). Allow DescribeConfigs, or set Pipeline__Kafka__KeptBytesMin to the topic's retention.bytes"
        : null;

    /// <summary>
    /// Asks the broker. One that does not say, for want of the right or of the topic, bounds nothing that we know of.
    /// </summary>
    /// <exception cref="KafkaException">The broker does not answer.</exception>
    public static async Task<LogBound> ReadAsync(SharedClient<IAdminClient> admin, string topic)
    {
        // The embedded broker does not know the other question, and the client says so only for a broker that it is
        // connected to.
        if (await admin.Use(client => client.IsEmbeddedBrokerAsync(Timeout)))
            return Embedded;
        try
        {
            var resource = new ConfigResource { Type = ResourceType.Topic, Name = topic };
            var answer = await admin.Use(client =>
                client.DescribeConfigsAsync([resource], new DescribeConfigsOptions { RequestTimeout = Timeout })
            );
            return Of(answer[0].Entries.ToDictionary(e => e.Key, e => e.Value.Value));
        }
        catch (DescribeConfigsException e)
        {
            return None with { Unsaid = e.Results[0].Error.Reason };
        }
    }

    /// <summary>
    /// Kafka deletes whole segments, and only while at least <c>retention.bytes</c> stay; the active one never.
    /// </summary>
    internal static LogBound Of(IReadOnlyDictionary<string, string> settings)
    {
        var config = new TopicConfig(settings);
        var policy = settings.GetValueOrDefault("cleanup.policy", "delete");
        var bound = policy.Contains("delete", StringComparison.Ordinal)
            ? new LogBound(config.Limit("retention.bytes"), config.Limit("retention.ms"))
            : None;
        return bound with { IsCompacted = config.IsCompacted, BatchBytesMax = config.BatchBytesMax };
    }
}
