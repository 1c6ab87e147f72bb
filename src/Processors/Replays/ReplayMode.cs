using Confluent.Kafka;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Events;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Processors.Replays;

/// <summary>A replay repeats the outcomes of the live revision, and its batches don't count in any metric.</summary>
sealed class ReplayMode(TopicPartition topicPartition, ITopicMetadata metadata, LiveOutcomes live) : IPartitionMode
{
    public async Task<(PartitionHistory?, PartitionExtent)> OpenAsync(
        string topicId,
        CancellationToken cancellationToken
    ) => (null, await metadata.ReadExtentAsync(topicPartition));

    public Task<IReadOnlySet<long>> ReadPoisonOffsetsAsync(
        ConsumerPartition partition,
        long from,
        CancellationToken cancellationToken
    ) => live.ReadPoisonOffsetsAsync(partition, from, cancellationToken);

    public async Task ApplyOutcomesAsync(
        ConsumerPartition partition,
        EventBatch batch,
        CancellationToken cancellationToken
    )
    {
        TrafficRuleFilter.Apply(batch, await live.ReadTrafficRulesAsync(partition, batch, cancellationToken));
        await live.ApplyAsync(partition, batch, cancellationToken);
    }
}
