using Pipeline.Sinks.Offsets;

namespace Pipeline.Operations.Retention;

/// <summary>Reads how long the event topics keep records.</summary>
static class TopicRetentionReader
{
    /// <summary>A longer retention counts as unlimited.</summary>
    const long CenturyMs = 36_500 * TimeSpan.MillisecondsPerDay;

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <param name="stored">
    /// The topics that have open partitions in PostgreSQL, which other processes may consume. One that no longer exists
    /// can't deliver duplicates, so it is left out.
    /// </param>
    /// <exception cref="TopicUnavailableException">
    /// The cluster is down or denies access, a configured topic is missing, or this is the embedded broker.
    /// </exception>
    public static async Task<IReadOnlyList<TopicRetention>> ReadRetentionAsync(
        this IConfiguredTopics topics,
        IEnumerable<string> stored,
        CancellationToken cancellationToken
    )
    {
        var settings = await topics.ReadSettingsAsync(topics.EventTopics.Union(stored), Timeout, cancellationToken);
        return [.. settings.Where(t => !t.IsMissing || topics.EventTopics.Contains(t.Topic)).Select(Of)];
    }

    static TopicRetention Of(TopicSettings topic)
    {
        long Milliseconds(string name) =>
            topic.Milliseconds(name)
            ?? throw new TopicUnavailableException(topic.Error ?? $"Kafka reported no {name} for {topic.Topic}.");
        var retention = topic.Managed?.Period ?? AsPeriod(Milliseconds("retention.ms"));
        return new TopicRetention(
            topic.Topic,
            topic.DeletesByAge ? retention : null,
            TimeSpan.FromMilliseconds(Math.Clamp(Milliseconds("segment.ms"), 0, CenturyMs)),
            topic.UsesLogAppendTime,
            topic.Managed?.OldestRecordAt
        );

        static TimeSpan? AsPeriod(long ms) => ms is >= 0 and <= CenturyMs ? TimeSpan.FromMilliseconds(ms) : null;
    }
}
