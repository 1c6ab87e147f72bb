using Confluent.Kafka;
using Pipeline.Hosting.Resilience;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Events;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Processors.Replays;

/// <summary>
/// Replays one partition, with the same processor as for live records. Earlier generations, records that have
/// expired in Kafka and those before a repair's end are read from PostgreSQL first. The rest is read from Kafka.
/// </summary>
/// <param name="openProcessor">Opens the processor for this partition or for an orphaned one.</param>
/// <param name="topics">The configured event topics.</param>
/// <param name="rowBatchLimiter">Limits the batches of rows in flight, across the replay's partitions.</param>
sealed class ReplayPartition(
    TopicPartition partition,
    ReplayTopicMetadata metadata,
    Func<TopicPartition, IPartitionProcessor> openProcessor,
    Replay replay,
    IReadOnlyList<string> topics,
    StoredRecords rows,
    ReplayPositions positions,
    ReplayThrottle throttle,
    ConcurrencyLimiter rowBatchLimiter,
    TimeProvider clock,
    PartitionVerifier verifier
) : IPartitionProcessor
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50),
        // Used while the live consumer is waiting for the replay.
        UrgentPollInterval = TimeSpan.FromMilliseconds(10),
        IdlePollInterval = TimeSpan.FromSeconds(5);

    /// <summary>How often to check for new rows from topics that are no longer configured.</summary>
    public static readonly TimeSpan OrphanCheckInterval = TimeSpan.FromMinutes(1);

    readonly IPartitionProcessor _processor = openProcessor(partition);
    string _topicId = "";
    long _startOffset;

    public PartitionCounts Counts => _processor.Counts;

    public bool IsUrgent => throttle.IsUrgent;

    public PartitionVerifier Verifier => verifier;

    public async Task<long> AcquireAsync(CancellationToken cancellationToken)
    {
        await WaitWhileStoppedAsync(cancellationToken);
        var kafkaId = await metadata.Kafka.ReadIdAsync(partition.Topic);
        var generations = (await rows.PartitionsAsync(partition.Topic, cancellationToken))
            .Where(p => p.Partition == partition.Partition.Value)
            .ToList();
        // Earlier generations are read from their rows, which include the records that Kafka has lost.
        var generation = generations.FindLast(p => PartitionHistory.GetKafkaId(p.TopicId) == kafkaId);
        // Register the partition before reading anything, so that retention keeps its rows in the live revision.
        var bounds = generation is null ? default : await positions.ReadAsync(replay, generation, cancellationToken);
        await ReplayGenerationsAsync(
            _processor,
            partition.Topic,
            generations.TakeWhile(p => p != generation),
            cancellationToken
        );
        await ReplayOrphanedAsync(cancellationToken);
        if (generation is null)
            throw new TopicUnavailableException(
                $"The replay is waiting for the live consumer to start storing {partition}."
            );
        (_topicId, _startOffset) = (generation.TopicId, bounds.StartsAt ?? generation.FirstOffset);
        metadata.UseCurrentGeneration(_topicId, _startOffset);
        var next = await _processor.AcquireAsync(cancellationToken);
        next = await ReplayExpiredAsync(generation, next, bounds.EndsAt ?? long.MaxValue, cancellationToken);
        await WaitForMoreRecordsAsync(generation, next, cancellationToken);
        var (history, _) = await verifier.OpenAsync(kafkaId, cancellationToken);
        return history.GetGenerationId(next) == _topicId
            ? next
            : throw new TopicUnavailableException(
                $"The replay is waiting for the live consumer to recover {partition}."
            );
    }

    /// <summary>
    /// Waits while the replay's revision is live or being discarded. Call it before opening a PostgreSQL session, so
    /// that the replay doesn't compete with the live consumer.
    /// </summary>
    async Task WaitWhileStoppedAsync(CancellationToken cancellationToken)
    {
        while (await positions.IsStoppedAsync(replay, cancellationToken))
            await Task.Delay(PollInterval, clock, cancellationToken);
    }

    /// <summary>Waits while the replay is at its end, on hold, or caught up with the live consumer.</summary>
    async Task WaitForMoreRecordsAsync(StoredPartition generation, long next, CancellationToken cancellationToken)
    {
        var lastCheck = clock.GetTimestamp();
        for (var polls = 0; ; polls++)
        {
            var bounds = await positions.ReadAsync(replay, generation, cancellationToken);
            if (bounds.IsClosed)
                throw new TopicUnavailableException($"Topic {partition.Topic} was recreated or has lost records.");
            if (bounds.Limit > next)
                return;
            // This wait can last all night. The interval grows only a little, because a promotion may wait for it.
            var interval = PollInterval * Math.Clamp(polls / 10, 1, 5);
            await Task.Delay(next >= bounds.EndsAt ? IdlePollInterval : interval, clock, cancellationToken);
            if (clock.GetElapsedTime(lastCheck) < OrphanCheckInterval)
                continue;
            await _processor.CheckAsync(next, cancellationToken);
            await RecheckOrphanedAsync(cancellationToken);
            lastCheck = clock.GetTimestamp();
        }
    }

    async Task ReplayGenerationsAsync(
        IPartitionProcessor processor,
        string topic,
        IEnumerable<StoredPartition> generations,
        CancellationToken cancellationToken
    )
    {
        foreach (var generation in generations)
        {
            if (
                await positions.FindUnreadAsync(replay, generation, cancellationToken) is { } unread
                // Skip a generation whose first rows were dropped, which prevents the replay's promotion. Reading the
                // remaining rows would make the generation look complete.
                && await positions.TryPinRowsAsync(replay, generation, cancellationToken)
            )
            {
                metadata.UseEarlierGeneration(unread);
                await ReplayRowsAsync(
                    processor,
                    topic,
                    unread,
                    await processor.AcquireAsync(cancellationToken),
                    unread.NextOffset,
                    cancellationToken
                );
            }
            await positions.UnpinRowsAsync(replay, generation, cancellationToken);
        }
    }

    /// <summary>
    /// Replays orphaned partitions, which Kafka assigns to no consumer. If a topic was recreated with fewer partitions,
    /// the worker of its partition 0 replays the removed ones. For the first topic, that worker also replays the topics
    /// that are no longer configured.
    /// </summary>
    async Task ReplayOrphanedAsync(CancellationToken cancellationToken)
    {
        if (partition.Partition.Value != 0)
            return;
        await ReplayOrphanedAsync(
            partition.Topic,
            await metadata.Kafka.CountPartitionsAsync(partition.Topic),
            cancellationToken
        );
        if (partition.Topic == topics[0] && !replay.IsPartial)
            foreach (var topic in await rows.OtherTopicsAsync(topics, cancellationToken))
                await ReplayOrphanedAsync(topic, 0, cancellationToken);
    }

    /// <param name="consumedCount">The number of the topic's partitions that are still consumed.</param>
    async Task ReplayOrphanedAsync(string topic, int consumedCount, CancellationToken cancellationToken)
    {
        var generations = await rows.PartitionsAsync(topic, cancellationToken);
        foreach (var orphaned in generations.Where(p => p.Partition >= consumedCount).GroupBy(p => p.Partition))
        {
            await using var processor = openProcessor(new TopicPartition(topic, orphaned.Key));
            await ReplayGenerationsAsync(processor, topic, orphaned, cancellationToken);
            await processor.ReleaseAsync(cancellationToken);
        }
    }

    /// <summary>
    /// Replays from PostgreSQL the records that have expired in Kafka, or that a repair may have changed. Throws if the
    /// live consumer hasn't passed them yet, so that the worker retries.
    /// </summary>
    async Task<long> ReplayExpiredAsync(
        StoredPartition generation,
        long next,
        long end,
        CancellationToken cancellationToken
    )
    {
        var oldest = (await metadata.Kafka.ReadExtentAsync(partition.Topic, partition.Partition)).Start;
        var repairedTo = await rows.Repairs.ReadEndAsync(replay.Revision, generation, cancellationToken);
        var start = Math.Min(end, Math.Max(oldest, repairedTo));
        if (next < start)
        {
            if (!await positions.TryPinRowsAsync(replay, generation, cancellationToken))
            {
                await positions.UnpinRowsAsync(replay, generation, cancellationToken);
                throw new TopicUnavailableException(
                    $"The replay needs {partition} from offset {next}, but it has expired in both Kafka and PostgreSQL."
                );
            }
            next = await ReplayRowsAsync(
                _processor,
                partition.Topic,
                generation,
                next,
                Math.Min(start, generation.NextOffset),
                cancellationToken
            );
            if (next < start)
                throw new TopicUnavailableException(
                    $"The replay is waiting for the live consumer to reach the first offset that Kafka has of {partition}."
                );
        }
        await positions.UnpinRowsAsync(replay, generation, cancellationToken);
        return next;
    }

    async Task<long> ReplayRowsAsync(
        IPartitionProcessor processor,
        string topic,
        StoredPartition generation,
        long next,
        long end,
        CancellationToken cancellationToken
    )
    {
        var (topicPartition, isConfigured) = (new TopicPartition(topic, generation.Partition), topics.Contains(topic));
        while (next < end)
        {
            using var permit = await rowBatchLimiter.AcquireAsync(exclusive: false, cancellationToken);
            var (records, pageEnd) = await ReadPageAsync(generation, next, end, cancellationToken);
            next = await StoreAsync(
                processor,
                new RecordBatch(
                    [.. records.Select(r => StoredConsumeResult.Create(topicPartition, r, isConfigured))],
                    next,
                    pageEnd
                )
                {
                    IsComplete = true,
                },
                cancellationToken
            );
        }
        return next;
    }

    async Task<(IReadOnlyList<StoredRecord> Records, long Next)> ReadPageAsync(
        StoredPartition generation,
        long next,
        long end,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var (records, pageEnd) = await rows.ReadAsync(generation, next, end, cancellationToken);
            return (await rows.Repairs.ApplyAsync(replay, generation, records, cancellationToken), pageEnd);
        }
        catch (DecryptionException e)
        {
            // Make the worker retry until the decryption key is available.
            throw new TopicUnavailableException(e.Message, e);
        }
    }

    public async Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken)
    {
        await verifier.VerifyAsync(batch, cancellationToken);
        return await StoreAsync(_processor, batch, cancellationToken);
    }

    /// <summary>
    /// Checks the stored offset and detects a new generation, whose lost records the replay must read from their rows.
    /// </summary>
    public async Task CheckAsync(long nextOffset, CancellationToken cancellationToken)
    {
        await verifier.CheckPositionAsync(nextOffset, cancellationToken);
        await _processor.CheckAsync(nextOffset, cancellationToken);
    }

    /// <summary>Stores a batch through the throttle, which may split it into parts.</summary>
    async Task<long> StoreAsync(IPartitionProcessor processor, RecordBatch batch, CancellationToken cancellationToken)
    {
        var next = batch.From;
        for (var rest = batch; next == rest.From && rest.From < rest.Next; )
            await throttle.StoreAsync(
                rest.Records.Count,
                async count =>
                {
                    (var part, rest) = rest.Split(count);
                    next = await processor.ProcessAsync(part, cancellationToken);
                },
                cancellationToken
            );
        return next;
    }

    /// <summary>
    /// Returns the offset up to which the replay may read, which is never past the live consumer or a hold. It waits
    /// until that limit is past <paramref name="from"/>. If the live consumer makes no progress for a while, it returns
    /// anyway, so that the partition is reacquired.
    /// </summary>
    public async Task<long> WaitForOffsetLimitAsync(long from, CancellationToken cancellationToken)
    {
        for (var startedAt = clock.GetTimestamp(); ; )
        {
            var limit = await positions.LimitAsync(replay, _topicId, partition.Partition.Value, cancellationToken);
            throttle.IsUrgent = limit.IsAwaited;
            if (limit.Offset > from || !limit.IsHeld && clock.GetElapsedTime(startedAt) > IdlePollInterval)
                return limit.Offset;
            await Task.Delay(
                limit.IsAwaited && !limit.IsHeld ? UrgentPollInterval : PollInterval,
                clock,
                cancellationToken
            );
        }
    }

    public Task MaintainAsync(CancellationToken cancellationToken) => RecheckOrphanedAsync(cancellationToken);

    /// <summary>
    /// Replays rows that were added to orphaned partitions since the last check. Another host may consume a topic that
    /// this host isn't configured with.
    /// </summary>
    async Task RecheckOrphanedAsync(CancellationToken cancellationToken)
    {
        if (replay.IsPartial)
            return;
        await ReplayOrphanedAsync(cancellationToken);
        metadata.UseCurrentGeneration(_topicId, _startOffset);
    }

    public Task ReleaseAsync(CancellationToken cancellationToken) => _processor.ReleaseAsync(cancellationToken);

    public ValueTask DisposeAsync() => _processor.DisposeAsync();
}
