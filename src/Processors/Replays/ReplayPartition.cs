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
/// One partition of a replay. In this order it reads the logs that the topic had before it was made anew and what Kafka
/// has lost of today's, both from PostgreSQL's rows, and then Kafka. All of it goes through the same processor,
/// as live records do.
/// </summary>
/// <param name="open">Opens the processor for this partition, or for one that no consumer is assigned any more.</param>
/// <param name="topics">The topics that are consumed.</param>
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
        // Live waits as well.
        LookWhenAwaited = TimeSpan.FromMilliseconds(10),
        LookWhenDone = TimeSpan.FromSeconds(5);

    /// <summary>How often it looks for records of topics that are not configured any more.</summary>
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
        // Before anything is read, so that live's rows of this log stay.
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

    /// <summary>Live needs the processor when a replay has taken its place. A session is opened afterwards.</summary>
    async Task WhileOverAsync(CancellationToken stop)
    {
        while (await positions.IsStoppedAsync(replay, stop))
            await Task.Delay(Look, clock, stop);
    }

    /// <summary>Where the replay ends, is held or has all that live has, it waits for as long as that lasts.</summary>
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
                // Without its first rows it would look whole: what is left out keeps the replay from being promoted.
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
    /// A topic's first partition also reads partitions that the topic had before it was made anew with fewer: nobody is
    /// given them. The first of all reads the topics that are not configured any more; live goes on with none of them.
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

    /// <param name="partitions">How many of the topic's are given to somebody.</param>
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

    /// <summary>What Kafka has no more. Where live has not decided about a loss itself, the replay waits for it.</summary>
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

    /// <summary>Also notices a new generation, whose lost records the replay must read from their rows.</summary>
    public async Task CheckAsync(long nextOffset, CancellationToken cancellationToken)
    {
        await verifier.CheckPositionAsync(nextOffset, cancellationToken);
        await _events.CheckAsync(nextOffset, cancellationToken);
    }

    /// <summary>At its pace, which may be part after part.</summary>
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
    /// Never past live, which is mostly about to store the same records, and no further than the replay is held. A log that
    /// live does not go on with is looked at anew after a while.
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
    /// While hosts are replaced, an older one may consume a topic for a while that this one does not know any more.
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
