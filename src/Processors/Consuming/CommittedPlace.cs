using System.Collections.Concurrent;
using Confluent.Kafka;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.Consuming;

/// <summary>The position at which a consumer starts to read a partition.</summary>
/// <param name="TopicId">The id of the partition's generation at the start offset.</param>
/// <param name="Offset">The first offset to consume.</param>
/// <param name="End">The partition's end offset at the time of the lookup.</param>
/// <param name="Lost">The number of offsets that Kafka deleted before the group read them.</param>
readonly record struct FoundPlace(string TopicId, long Offset, long End, long Lost);

/// <summary>
/// Finds the start offset for a consumer that commits its offsets to Kafka. That is the group's committed offset, or
/// the earliest offset for a new group. Kafka deletes the offsets of a group that has had no members for a week, so
/// they are also saved in PostgreSQL. An offset that is out of range is logged and counted.
/// </summary>
/// <param name="consumer">The consumer's role.</param>
sealed class CommittedPlace(
    [ServiceKey] string consumer,
    KafkaOptions kafka,
    ITopicLogs logs,
    GroupOffsetStore kept,
    ProcessorMetrics metrics,
    ILogger<CommittedPlace> log
)
{
    readonly ConcurrentDictionary<TopicPartition, (ConsumerPartition Place, int Generation)> _found = new();

    /// <param name="followsDatabase">Whether to rewind if PostgreSQL has lost data in a restore or failover.</param>
    public async Task<FoundPlace> FindAsync(
        TopicPartition partition,
        IRecordSource source,
        PartitionVerifier verifier,
        CancellationToken stop,
        bool followsDatabase = false
    )
    {
        var topicId = await logs.ReadIdAsync(partition.Topic);
        // Read the committed offset before the history, so that the history isn't older than the offset.
        var committed = await source.CommittedAsync(partition, stop);
        var (history, extent) = await verifier.OpenAsync(topicId, stop);
        var place = new ConsumerPartition(kafka.GroupOf(consumer), partition.Topic, topicId, partition.Partition.Value);
        var saved = await kept.ReadAsync(place, stop);
        _found[partition] = (place, history.Generation);
        var offset = history.ResumeGroup(committed ?? saved?.AfterExpiry ?? extent.Start, saved, verifier.FinishedId);
        if (followsDatabase && offset > history.Head)
            offset = Math.Min(offset, Math.Max(extent.Start, saved?.NextOffset ?? 0));
        if (offset >= extent.Start && offset <= extent.End)
            return new FoundPlace(history.IdAt(offset), offset, extent.End, 0);
        // An offset past the end belongs to an earlier topic with this name, so its lost records can't be counted.
        var lost = Math.Max(0, extent.Start - offset);
        metrics.PlaceLost(consumer, lost);
        log.PlaceLost(consumer, partition.ToString(), offset, extent.Start, extent.End);
        return new FoundPlace(history.IdAt(extent.Start), extent.Start, extent.End, lost);
    }

    /// <summary>Saves a partition's progress in PostgreSQL. Does nothing before <see cref="FindAsync"/>.</summary>
    public Task KeepAsync(TopicPartition partition, long nextOffset, CancellationToken stop) =>
        _found.TryGetValue(partition, out var found)
            ? kept.SaveAsync(found.Place, found.Generation, nextOffset, stop)
            : Task.CompletedTask;
}
