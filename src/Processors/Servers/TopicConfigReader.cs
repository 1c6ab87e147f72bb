using System.Collections.Concurrent;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Processors.Servers;

/// <summary>Reads topic settings. The result is empty if the broker denies or doesn't support the request.</summary>
sealed class TopicConfigReader(SharedClient<IAdminClient> admin, TimeProvider clock)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3),
        CacheTime = TimeSpan.FromSeconds(10);

    readonly ConcurrentDictionary<string, (TopicConfig Config, long ReadAt)> _cache = new();
    readonly ConcurrentDictionary<string, long> _compactedAtMs = new();

    /// <summary>Whether this process has seen compaction enabled for the topic at or after this time.</summary>
    public bool WasCompactedSince(string topic, long timestampMs) =>
        _compactedAtMs.TryGetValue(topic, out var seenMs) && timestampMs <= seenMs;

    /// <inheritdoc cref="ReadAsync"/>
    public async Task<TopicConfig> ReadCachedAsync(string topic, CancellationToken cancellationToken) =>
        _cache.TryGetValue(topic, out var cached) && clock.GetElapsedTime(cached.ReadAt) < CacheTime
            ? cached.Config
            : await ReadAsync(topic, cancellationToken);

    /// <exception cref="KafkaException">Kafka is unavailable.</exception>
    public async Task<TopicConfig> ReadAsync(string topic, CancellationToken cancellationToken)
    {
        var config = await DescribeAsync(ResourceType.Topic, topic, cancellationToken);
        // The previous policy may have applied until just now.
        if (config.IsCompacted || (_cache.TryGetValue(topic, out var previous) && previous.Config.IsCompacted))
            _compactedAtMs[topic] = clock.GetUtcNow().ToUnixTimeMilliseconds();
        _cache[topic] = (config, clock.GetTimestamp());
        return config;
    }

    /// <summary>Returns the replication factor with which this broker would create <c>__consumer_offsets</c>.</summary>
    /// <exception cref="KafkaException">Kafka is unavailable.</exception>
    public async Task<long?> ReadOffsetsReplicasAsync(int broker, CancellationToken cancellationToken) =>
        (await DescribeAsync(ResourceType.Broker, $"{broker}", cancellationToken)).GetLimit(
            "offsets.topic.replication.factor"
        );

    async Task<TopicConfig> DescribeAsync(ResourceType type, string name, CancellationToken cancellationToken)
    {
        try
        {
            return await DescribeAsync(new ConfigResource { Type = type, Name = name })
                .WaitAsync(Timeout * 3, clock, cancellationToken);
        }
        catch (Exception e) when (e is TimeoutException or ObjectDisposedException)
        {
            throw new KafkaException(ErrorCode.Local_TimedOut);
        }
    }

    async Task<TopicConfig> DescribeAsync(ConfigResource resource)
    {
        if (await admin.Use(client => client.IsEmbeddedBrokerAsync(Timeout)))
            return TopicConfig.Empty;
        try
        {
            var results = await admin.Use(client =>
                client.DescribeConfigsAsync([resource], new DescribeConfigsOptions { RequestTimeout = Timeout })
            );
            return new TopicConfig(results[0].Entries.ToDictionary(e => e.Key, e => e.Value.Value));
        }
        catch (DescribeConfigsException e)
        {
            return TopicConfig.Empty with { Error = e.Results[0].Error.Reason };
        }
        catch (KafkaException e) when (e.Error.Code == ErrorCode.Local_UnsupportedFeature)
        {
            return TopicConfig.Empty with { Error = e.Error.Reason };
        }
    }
}
