using System.Collections.Concurrent;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Pipeline.Hosting.Kafka;

namespace Pipeline.Processors.Servers;

/// <summary>Reads the settings of topics. A broker that denies the request, or doesn't support it, gives none.</summary>
sealed class TopicConfigReader(SharedClient<IAdminClient> admin, TimeProvider clock)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3),
        CacheTime = TimeSpan.FromSeconds(10);

    readonly ConcurrentDictionary<string, (TopicConfig Config, long ReadAt)> _cache = new();
    readonly ConcurrentDictionary<string, long> _compactedAtMs = new();

    /// <summary>Whether this process has seen the topic compacted since a record with this timestamp was written.</summary>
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
        try
        {
            var config = await DescribeAsync(topic).WaitAsync(Timeout * 3, clock, cancellationToken);
            _cache[topic] = (config, clock.GetTimestamp());
            if (config.IsCompacted)
                _compactedAtMs[topic] = clock.GetUtcNow().ToUnixTimeMilliseconds();
            return config;
        }
        catch (Exception e) when (e is TimeoutException or ObjectDisposedException)
        {
            throw new KafkaException(ErrorCode.Local_TimedOut);
        }
    }

    async Task<TopicConfig> DescribeAsync(string topic)
    {
        if (await admin.Use(client => client.IsEmbeddedBrokerAsync(Timeout)))
            return TopicConfig.Empty;
        try
        {
            var resource = new ConfigResource { Type = ResourceType.Topic, Name = topic };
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
