using Confluent.Kafka;

namespace Pipeline.Processors.Consuming.Cluster;

/// <summary>
/// Thrown if the broker doesn't support topic ids. Without them, a recreated topic looks like the old one, and its
/// first records would be skipped.
/// </summary>
sealed class NoTopicIdsException(string topic)
    : KafkaException(
        new Error(
            ErrorCode.Local_UnsupportedFeature,
            $"The broker reports no id for topic {topic}. Processors need a broker with topic ids, such as Kafka 2.8 or "
                + "later with inter.broker.protocol.version 2.8 or later, or a Redpanda newer than 25.2. "
                + "Check Pipeline:Kafka:BootstrapServers, and see docs/install/servers.md#managed-services."
        )
    );
