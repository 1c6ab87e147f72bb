using System.Collections.Concurrent;
using Confluent.Kafka;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.Consuming.Polling;

/// <summary>The position at which a consumer starts to read a partition.</summary>
/// <param name="TopicId">The id of the partition's generation at the start offset.</param>
/// <param name="Offset">The first offset to consume.</param>
/// <param name="End">The partition's end offset at the time of the lookup.</param>
/// <param name="LostOffsets">The number of offsets that Kafka deleted before the group read them.</param>
readonly record struct StartPosition(string TopicId, long Offset, long End, long LostOffsets);

/// <summary>
/// Finds the start offset for a consumer that commits its offsets to Kafka. That is the group's committed offset, or
/// the earliest offset for a new group. Kafka deletes the offsets of a group that has had no members for a week, so
/// they are also saved in PostgreSQL. An offset that is out of range is logged and counted.
/// </summary>
/// <param name="consumer">The consumer's role.</param>
sealed class GroupOffsets(
    [ServiceKey] string consumer,
    KafkaOptions kafka,
    ITopicMetadata metadata,
    GroupOffsetStore store,
    ProcessorMetrics metrics,
    ILogger<GroupOffsets> log
)
{
    readonly ConcurrentDictionary<TopicPartition, (ConsumerPartition Key, int Generation)> _partitions = new();

    /// <param name="rewindAfterRestore">Whether to rewind if PostgreSQL has lost data in a restore or failover.</param>
    public async Task<StartPosition> FindStartAsync(
        TopicPartition partition,
        IRecordSource source,
        PartitionVerifier verifier,
        CancellationToken cancellationToken,
        bool rewindAfterRestore = false
    )
    {
        var topicId = await metadata.ReadIdAsync(partition.Topic);
        // Read the committed offset before the history, so that the history's head is at least this offset, unless
        // PostgreSQL has lost data.
        var committed = await source.ReadCommittedOffsetAsync(partition, cancellationToken);
        var (history, extent) = await verifier.OpenAsync(topicId, cancellationToken);
        var key = new ConsumerPartition(kafka.GroupOf(consumer), partition.Topic, topicId, partition.Partition.Value);
        var saved = await store.ReadAsync(key, cancellationToken);
        _partitions[partition] = (key, history.Generation);
        var offset = history.GetGroupResumeOffset(
            committed ?? saved?.FallbackOffset ?? extent.Start,
            saved,
            verifier.FinishedGenerationId
        );
        if (rewindAfterRestore && offset > history.Head)
            offset = Math.Min(offset, Math.Max(extent.Start, saved?.NextOffset ?? 0));
        if (offset >= extent.Start && offset <= extent.End)
            return new StartPosition(history.GetGenerationId(offset), offset, extent.End, 0);
        // An offset past the end belongs to an earlier topic with this name, so its lost records can't be counted.
        var lost = Math.Max(0, extent.Start - offset);
        metrics.CountLostOffsets(consumer, lost);
        log.OffsetOutOfRange(consumer, partition.ToString(), offset, extent.Start, extent.End);
        return new StartPosition(history.GetGenerationId(extent.Start), extent.Start, extent.End, lost);
    }

    /// <summary>Saves a partition's progress in PostgreSQL. Does nothing before <see cref="FindStartAsync"/>.</summary>
    public Task SaveAsync(TopicPartition partition, long nextOffset, CancellationToken cancellationToken) =>
        _partitions.TryGetValue(partition, out var entry)
            ? store.SaveAsync(entry.Key, entry.Generation, nextOffset, cancellationToken)
            : Task.CompletedTask;
}
