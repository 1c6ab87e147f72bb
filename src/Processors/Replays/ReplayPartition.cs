using Confluent.Kafka;
using Pipeline.Hosting;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Events;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Processors.Replays;

/// <summary>
/// Replays one partition. It first reads the partition's earlier generations from PostgreSQL's rows, followed by the
/// records that have expired in Kafka. It then continues from Kafka. All records go through the same processor as live
/// records.
/// </summary>
/// <param name="open">Opens the processor for this partition, or for a partition that is no longer consumed.</param>
/// <param name="topics">The configured event topics.</param>
/// <param name="rowBatches">Limits the batches of rows in flight, across the replay's partitions.</param>
sealed class ReplayPartition(
    TopicPartition partition,
    ReplayedLogs logs,
    Func<TopicPartition, IPartitionProcessor> open,
    Replay replay,
    IReadOnlyList<string> topics,
    StoredRecords rows,
    ReplayPositions positions,
    ReplayPace pace,
    Turns rowBatches,
    TimeProvider clock,
    PartitionVerifier verifier
) : IPartitionProcessor
{
    static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50),
        // Used while the live consumer is waiting for the replay.
        LookWhenAwaited = TimeSpan.FromMilliseconds(10),
        LookWhenDone = TimeSpan.FromSeconds(5);

    /// <summary>How often to check for new rows from topics that are no longer configured.</summary>
    public static readonly TimeSpan LookForLate = TimeSpan.FromMinutes(1);

    readonly IPartitionProcessor _events = open(partition);
    string _topicId = "";
    long _startsAt;

    public PartitionCounts Counts => _events.Counts;

    public bool IsAwaited => pace.IsAwaited;

    public PartitionVerifier Verifier => verifier;

    public async Task<long> AcquireAsync(CancellationToken stop)
    {
        await WhileOverAsync(stop);
        var kafkaId = await logs.Kafka.ReadIdAsync(partition.Topic);
        var stored = (await rows.PartitionsAsync(partition.Topic, stop))
            .Where(l => l.Partition == partition.Partition.Value)
            .ToList();
        // Earlier generations are read from their rows, which include the records that Kafka has lost.
        var log = stored.FindLast(l => PartitionHistory.KafkaIdOf(l.TopicId) == kafkaId);
        // Register the partition before reading anything, so that retention keeps its rows in the live revision.
        var span = log is null ? default : await positions.ReadAsync(replay, log, stop);
        await ReadEarlierAsync(_events, partition.Topic, stored.TakeWhile(l => l != log), stop);
        await ReadAbandonedAsync(stop);
        if (log is null)
            throw new TopicUnavailableException(
                $"The replay is waiting for the live consumer to start storing {partition}."
            );
        (_topicId, _startsAt) = (log.TopicId, span.StartsAt ?? log.FirstOffset);
        logs.ReadKafkas(_topicId, _startsAt);
        var next = await _events.AcquireAsync(stop);
        next = await ReadLostAsync(log, next, span.EndsAt ?? long.MaxValue, stop);
        await UntilMoreAsync(log, next, stop);
        var (history, _) = await verifier.OpenAsync(kafkaId, stop);
        return history.IdAt(next) == _topicId
            ? next
            : throw new TopicUnavailableException(
                $"The replay is waiting for the live consumer to recover {partition}."
            );
    }

    /// <summary>
    /// Waits without opening a session if the replay has been promoted or discarded, so that it doesn't compete with
    /// the live consumer.
    /// </summary>
    async Task WhileOverAsync(CancellationToken stop)
    {
        while (await positions.IsStoppedAsync(replay, stop))
            await Task.Delay(Look, clock, stop);
    }

    /// <summary>
    /// Waits while the replay has reached its end, is on hold, or has caught up with the live consumer.
    /// </summary>
    async Task UntilMoreAsync(StoredPartition log, long next, CancellationToken stop)
    {
        var looked = clock.GetTimestamp();
        while (true)
        {
            var span = await positions.ReadAsync(replay, log, stop);
            if (span.IsClosed)
                throw new TopicUnavailableException($"Topic {partition.Topic} was recreated or has lost records.");
            if (span.Limit > next)
                return;
            await Task.Delay(next >= span.EndsAt ? LookWhenDone : Look, clock, stop);
            if (clock.GetElapsedTime(looked) < LookForLate)
                continue;
            await _events.CheckAsync(next, stop);
            await ReadLateAsync(stop);
            looked = clock.GetTimestamp();
        }
    }

    async Task ReadEarlierAsync(
        IPartitionProcessor to,
        string topic,
        IEnumerable<StoredPartition> earlier,
        CancellationToken stop
    )
    {
        foreach (var log in earlier)
        {
            if (
                await positions.FindUnreadAsync(replay, log, stop) is { } lacking
                // Skip a generation whose first rows were dropped. Reading the rest would make it look complete, while
                // skipping it prevents the replay's promotion.
                && await positions.TryPinRowsAsync(replay, log, stop)
            )
            {
                logs.ReadEarlier(lacking);
                await ReadRowsAsync(to, topic, lacking, await to.AcquireAsync(stop), lacking.NextOffset, stop);
            }
            await positions.UnpinRowsAsync(replay, log, stop);
        }
    }

    /// <summary>
    /// Replays the partitions that Kafka assigns to no consumer. Partition 0 of each topic handles those that
    /// disappeared when the topic was recreated with fewer partitions. Partition 0 of the first topic also handles the
    /// topics that are no longer configured.
    /// </summary>
    async Task ReadAbandonedAsync(CancellationToken stop)
    {
        if (partition.Partition.Value != 0)
            return;
        await ReadAbandonedAsync(partition.Topic, await logs.Kafka.CountPartitionsAsync(partition.Topic), stop);
        if (partition.Topic == topics[0] && !replay.IsPartial)
            foreach (var topic in await rows.OtherTopicsAsync(topics, stop))
                await ReadAbandonedAsync(topic, 0, stop);
    }

    /// <param name="partitions">The number of the topic's partitions that are still consumed.</param>
    async Task ReadAbandonedAsync(string topic, int partitions, CancellationToken stop)
    {
        var all = await rows.PartitionsAsync(topic, stop);
        foreach (var abandoned in all.Where(l => l.Partition >= partitions).GroupBy(l => l.Partition))
        {
            await using var other = open(new TopicPartition(topic, abandoned.Key));
            await ReadEarlierAsync(other, topic, abandoned, stop);
            await other.ReleaseAsync(stop);
        }
    }

    /// <summary>
    /// Replays the records that have expired in Kafka from their rows. If the live consumer hasn't passed them yet, it
    /// throws so that the worker retries.
    /// </summary>
    async Task<long> ReadLostAsync(StoredPartition log, long next, long end, CancellationToken stop)
    {
        var start = Math.Min(end, (await logs.Kafka.ReadExtentAsync(partition.Topic, partition.Partition)).Start);
        if (next < start)
        {
            if (!await positions.TryPinRowsAsync(replay, log, stop))
            {
                await positions.UnpinRowsAsync(replay, log, stop);
                throw new TopicUnavailableException(
                    $"The replay needs {partition} from offset {next}, but it has expired in both Kafka and PostgreSQL."
                );
            }
            next = await ReadRowsAsync(_events, partition.Topic, log, next, Math.Min(start, log.NextOffset), stop);
            if (next < start)
                throw new TopicUnavailableException(
                    $"The replay is waiting for the live consumer to reach the first offset that Kafka has of {partition}."
                );
        }
        await positions.UnpinRowsAsync(replay, log, stop);
        return next;
    }

    async Task<long> ReadRowsAsync(
        IPartitionProcessor to,
        string topic,
        StoredPartition log,
        long next,
        long end,
        CancellationToken stop
    )
    {
        var (place, isConfigured) = (new TopicPartition(topic, log.Partition), topics.Contains(topic));
        while (next < end)
        {
            using var turn = await rowBatches.TakeAsync(alone: false, stop);
            var (records, upTo) = await ReadAsync(log, next, end, stop);
            next = await StoreAsync(
                to,
                new RecordBatch([.. records.Select(r => StoredResult.Of(place, r, isConfigured))], next, upTo)
                {
                    IsComplete = true,
                },
                stop
            );
        }
        return next;
    }

    async Task<(IReadOnlyList<StoredRecord> Records, long Next)> ReadAsync(
        StoredPartition log,
        long next,
        long end,
        CancellationToken stop
    )
    {
        try
        {
            return await rows.ReadAsync(log, next, end, stop);
        }
        catch (DecryptionException e)
        {
            // The replay waits for the key.
            throw new TopicUnavailableException(e.Message, e);
        }
    }

    public async Task<long> ProcessAsync(RecordBatch batch, CancellationToken stop)
    {
        await verifier.VerifyAsync(batch, stop);
        return await StoreAsync(_events, batch, stop);
    }

    /// <summary>
    /// Checks the stored offset and detects a new generation, whose lost records the replay must read from their rows.
    /// </summary>
    public async Task CheckAsync(long nextOffset, CancellationToken cancellationToken)
    {
        await verifier.CheckPositionAsync(nextOffset, cancellationToken);
        await _events.CheckAsync(nextOffset, cancellationToken);
    }

    /// <summary>Stores a batch through the throttle, which may split it into parts.</summary>
    async Task<long> StoreAsync(IPartitionProcessor to, RecordBatch batch, CancellationToken stop)
    {
        var next = batch.From;
        for (var rest = batch; next == rest.From && rest.From < rest.Next; )
            await pace.StoreAsync(
                rest.Records.Count,
                async count =>
                {
                    (var part, rest) = rest.Split(count);
                    next = await to.ProcessAsync(part, stop);
                },
                stop
            );
        return next;
    }

    /// <summary>
    /// Waits until the live consumer has passed this offset, which is usually imminent, and until no hold blocks it. If
    /// the live consumer makes no progress for a while, the method returns so that the partition is reacquired.
    /// </summary>
    public async Task<long> LimitAsync(long from, CancellationToken stop)
    {
        for (var began = clock.GetTimestamp(); ; )
        {
            var limit = await positions.LimitAsync(replay, _topicId, partition.Partition.Value, stop);
            pace.IsAwaited = limit.IsAwaited;
            if (limit.Offset > from || !limit.IsHeld && clock.GetElapsedTime(began) > LookWhenDone)
                return limit.Offset;
            await Task.Delay(limit.IsAwaited && !limit.IsHeld ? LookWhenAwaited : Look, clock, stop);
        }
    }

    public async Task TendAsync(CancellationToken stop)
    {
        await ReadLateAsync(stop);
        await _events.TendAsync(stop);
    }

    /// <summary>
    /// Replays rows that were added to orphaned partitions since the last check. During a rolling update, an older host
    /// may still consume a topic that this host isn't configured with.
    /// </summary>
    async Task ReadLateAsync(CancellationToken stop)
    {
        if (replay.IsPartial)
            return;
        await ReadAbandonedAsync(stop);
        logs.ReadKafkas(_topicId, _startsAt);
    }

    public Task ReleaseAsync(CancellationToken stop) => _events.ReleaseAsync(stop);

    public ValueTask DisposeAsync() => _events.DisposeAsync();
}
