using System.Collections.Concurrent;
using Confluent.Kafka;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.Consuming;

/// <param name="TopicId">The id of the generation at that offset.</param>
/// <param name="Offset">From where to consume.</param>
/// <param name="End">The log's end when it was asked.</param>
/// <param name="Lost">Offsets between the group's place and the log's start.</param>
readonly record struct FoundPlace(string TopicId, long Offset, long End, long Lost);

/// <summary>
/// Where a consumer goes on whose offsets live in Kafka: where its group stopped, or at the log's start where it never
/// was. Kafka forgets the offsets of a group that was without members for a week, so that they are noted in PostgreSQL
/// too. A place that is no longer in the log is logged and counted.
/// </summary>
/// <param name="consumer">Its role.</param>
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

    /// <param name="followsDatabase">Whether to read again what PostgreSQL has lost by going back in time.</param>
    public async Task<FoundPlace> FindAsync(
        TopicPartition partition,
        IRecordSource source,
        PartitionVerifier verifier,
        CancellationToken stop,
        bool followsDatabase = false
    )
    {
        var topicId = await logs.ReadIdAsync(partition.Topic);
        // Before the history, whose head is then at least this offset.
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
        // Of another log nobody can count what is missing.
        var lost = Math.Max(0, extent.Start - offset);
        metrics.PlaceLost(consumer, lost);
        log.PlaceLost(consumer, partition.ToString(), offset, extent.Start, extent.End);
        return new FoundPlace(history.IdAt(extent.Start), extent.Start, extent.End, lost);
    }

    /// <summary>Notes how far a partition is processed that was found here.</summary>
    public Task KeepAsync(TopicPartition partition, long nextOffset, CancellationToken stop) =>
        _found.TryGetValue(partition, out var found)
            ? kept.SaveAsync(found.Place, found.Generation, nextOffset, stop)
            : Task.CompletedTask;
}
