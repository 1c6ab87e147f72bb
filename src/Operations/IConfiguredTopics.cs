using Pipeline.Sinks.Offsets;

namespace Pipeline.Operations;

/// <summary>The Kafka topics that the host is configured with, and their settings on the broker.</summary>
interface IConfiguredTopics
{
    IReadOnlyList<string> EventTopics { get; }

    /// <summary>The topics of analysis jobs and of their results.</summary>
    IReadOnlyList<string> JobTopics { get; }

    /// <exception cref="TopicUnavailableException">The broker doesn't respond.</exception>
    Task<bool> IsEmbeddedBrokerAsync(CancellationToken cancellationToken);

    /// <returns>One result per topic, which may be an error.</returns>
    /// <exception cref="TopicUnavailableException">The broker doesn't respond, or has no admin API.</exception>
    Task<IReadOnlyList<TopicSettings>> ReadSettingsAsync(
        IEnumerable<string> topics,
        TimeSpan timeout,
        CancellationToken cancellationToken
    );
}

/// <param name="Error">Why the broker returned no settings for this topic.</param>
/// <param name="IsMissing">The error is that the topic doesn't exist.</param>
sealed record TopicSettings(
    string Topic,
    IReadOnlyDictionary<string, string> Values,
    string? Error = null,
    bool IsMissing = false
)
{
    /// <summary>False for a topic that is only compacted.</summary>
    public bool DeletesByAge =>
        Values.GetValueOrDefault("cleanup.policy", "delete").Contains("delete", StringComparison.Ordinal);

    public string? TimestampType => Values.GetValueOrDefault("message.timestamp.type");

    public bool UsesLogAppendTime => TimestampType == "LogAppendTime";

    /// <summary>
    /// Only for a managed topic: how long a record stays after it was stored, and a time before which none is left.
    /// </summary>
    public (TimeSpan Period, DateTime OldestRecordAt)? Managed { get; init; }

    public long? Milliseconds(string name) =>
        long.TryParse(Values.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var ms) ? ms : null;
}
