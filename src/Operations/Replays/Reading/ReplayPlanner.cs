using Pipeline.Operations.Replays.History;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Operations.Replays.Reading;

/// <summary>The replay can't be run as requested. The message becomes the replay's error.</summary>
sealed class ReplayRejectedException(string message) : Exception(message);

/// <summary>
/// Determines the offsets that a partial replay reads, or the first day that a full replay can recompute.
/// </summary>
sealed class ReplayPlanner(IConfiguredTopics topics, ITopicCatalog catalog, StoredRecords records)
{
    /// <summary>
    /// A topic filter that excludes nothing must not make the replay partial, or it couldn't be promoted.
    /// </summary>
    /// <exception cref="ReplayRejectedException">The filter names an unknown topic.</exception>
    public async Task<bool> NamesAllTopicsAsync(Replay replay, CancellationToken cancellationToken)
    {
        if (replay.Topics is not { } named)
            return false;
        if (named.Except(topics.EventTopics).FirstOrDefault() is { } unknown)
            throw new ReplayRejectedException(
                $"{unknown} is not an event topic. The event topics are {string.Join(", ", topics.EventTopics)}."
            );
        return topics.EventTopics.All(named.Contains)
            && (await records.OtherTopicsAsync(named, cancellationToken)).Count == 0;
    }

    /// <exception cref="ReplayRejectedException">The range isn't stored, or no day has all its rows.</exception>
    public async Task<ReplayScope> PlanAsync(Replay replay, CancellationToken cancellationToken)
    {
        var rowsFrom = await records.RowsFromAsync(cancellationToken);
        if (replay.Repair?.CheckRange(rowsFrom) is { } error)
            throw new ReplayRejectedException(error);
        var current = new List<(string Topic, StoredPartition Stored)>();
        foreach (var topic in topics.EventTopics)
        foreach (var stored in await records.PartitionsByIdAsync(await catalog.ReadIdAsync(topic), cancellationToken))
            current.Add((topic, stored));
        if (replay.IsPartial)
            return new ReplayScope(await RangesAsync(replay, current, cancellationToken), rowsFrom);
        if (rowsFrom is null || !await MayLackRowsAsync(replay, current, rowsFrom.Value, cancellationToken))
            return new ReplayScope(null, rowsFrom);
        var restatedFrom = EarlierDays.RestatedFrom(rowsFrom.Value);
        return restatedFrom < replay.RequestedAt
            ? new ReplayScope(null, rowsFrom, restatedFrom)
            : throw new ReplayRejectedException(
                $"Retention dropped the events from before {rowsFrom:u}, so no day is complete yet. Start the replay after {restatedFrom:u}."
            );
    }

    /// <summary>Whether retention may have dropped rows of records that the replay can't read from Kafka.</summary>
    async Task<bool> MayLackRowsAsync(
        Replay replay,
        List<(string Topic, StoredPartition Stored)> current,
        DateTime rowsFrom,
        CancellationToken cancellationToken
    )
    {
        // Records from before a topic was recreated, or from topics that are no longer configured, exist only as rows.
        foreach (
            var topic in topics.EventTopics.Concat(
                await records.OtherTopicsAsync(topics.EventTopics, cancellationToken)
            )
        )
        foreach (var stored in await records.PartitionsAsync(topic, cancellationToken))
            if (
                !current.Exists(c => c.Stored.TopicId == stored.TopicId && c.Stored.Partition == stored.Partition)
                && stored.NextOffset > stored.FirstOffset
                && await records.MayLackRowsAsync(stored, rowsFrom, cancellationToken)
            )
                return true;
        foreach (var (topic, stored) in current)
            if (
                (
                    replay.Repair is not null && stored.FirstOffset < stored.NextOffset
                    || stored.FirstOffset < await records.Repairs.ReadEndAsync("pipeline", stored, cancellationToken)
                    || stored.FirstOffset < (await catalog.ReadExtentAsync(topic, stored.Partition)).Start
                ) && await records.MayLackRowsAsync(stored, rowsFrom, cancellationToken)
            )
                return true;
        return false;
    }

    async Task<List<PartitionRange>> RangesAsync(
        Replay replay,
        List<(string Topic, StoredPartition Stored)> current,
        CancellationToken cancellationToken
    )
    {
        TopicOffset[] named = [.. replay.FromOffsets ?? [], .. replay.ToOffsets ?? []];
        foreach (var offset in named)
            if (!current.Exists(c => c.Topic == offset.Topic && c.Stored.Partition == offset.Partition))
                throw new ReplayRejectedException($"{offset} is not in a stored partition of an event topic.");
        if (named.Length > 0)
            return [.. current.Select(c => RangeOfOffsets(replay, c.Topic, c.Stored))];
        await RejectRangeBeforeRestartAsync(
            replay,
            [.. current.Select(c => PartitionHistory.GetKafkaId(c.Stored.TopicId))],
            cancellationToken
        );
        var ranges = new List<PartitionRange>();
        foreach (var (topic, stored) in current)
        {
            var extent = await catalog.ReadExtentAsync(topic, stored.Partition);
            // The rows come first, because they reach back further than Kafka does.
            async Task<long> OffsetAtAsync(DateTime time) =>
                await records.FindOffsetAsync(stored, time, extent.Start, cancellationToken)
                ?? (await catalog.FindOffsetAsync(topic, stored.Partition, time))?.Offset
                ?? extent.End;
            var start = replay.From is { } from ? await OffsetAtAsync(from) : stored.FirstOffset;
            var end = replay.To is { } to ? await OffsetAtAsync(to) : stored.NextOffset;
            if (PartitionHistory.ParseGeneration(stored.TopicId) > 0)
            {
                start = Math.Max(start, stored.FirstOffset);
                ranges.AddRange(await EarlierGenerationsAsync(replay, topic, stored, cancellationToken));
            }
            ranges.Add(new PartitionRange(stored.TopicId, stored.Partition, start, Math.Max(start, end)));
        }
        return ranges;
    }

    /// <summary>The ranges from before Kafka lost records of the partition. They are read from their rows.</summary>
    async Task<List<PartitionRange>> EarlierGenerationsAsync(
        Replay replay,
        string topic,
        StoredPartition current,
        CancellationToken cancellationToken
    )
    {
        var ranges = new List<PartitionRange>();
        foreach (var stored in await records.PartitionsAsync(topic, cancellationToken))
        {
            if (
                stored.Partition != current.Partition
                || stored.TopicId == current.TopicId
                || PartitionHistory.GetKafkaId(stored.TopicId) != PartitionHistory.GetKafkaId(current.TopicId)
            )
                continue;
            async Task<long> OffsetAtAsync(DateTime time) =>
                await records.FindOffsetAsync(stored, time, stored.NextOffset, cancellationToken) ?? stored.NextOffset;
            var start = replay.From is { } from ? await OffsetAtAsync(from) : stored.FirstOffset;
            var end = replay.To is { } to ? await OffsetAtAsync(to) : stored.NextOffset;
            if (start < end)
                ranges.Add(new PartitionRange(stored.TopicId, stored.Partition, start, end));
        }
        return ranges;
    }

    /// <summary>A partition that no offset names gets an empty range.</summary>
    static PartitionRange RangeOfOffsets(Replay replay, string topic, StoredPartition stored)
    {
        long? Find(IReadOnlyList<TopicOffset>? offsets) =>
            offsets
                ?.Where(o => o.Topic == topic && o.Partition == stored.Partition)
                .Select(o => (long?)o.Offset)
                .SingleOrDefault();
        var (from, to) = (Find(replay.FromOffsets), Find(replay.ToOffsets));
        var (start, end) = (from ?? stored.FirstOffset, to ?? (from is null ? stored.FirstOffset : stored.NextOffset));
        return start >= stored.FirstOffset && start <= end && end <= stored.NextOffset
            ? new PartitionRange(stored.TopicId, stored.Partition, start, end)
            : throw new ReplayRejectedException(
                $"{topic}[{stored.Partition}] is stored from offset {stored.FirstOffset} up to {stored.NextOffset}, but the requested range is {start} to {end}."
            );
    }

    /// <summary>
    /// A partial replay reads only the current topic, and the embedded broker recreates its topics at every start.
    /// Without this check, a replay of yesterday's events would skip them and report no difference.
    /// </summary>
    async Task RejectRangeBeforeRestartAsync(
        Replay replay,
        HashSet<string> currentTopicIds,
        CancellationToken cancellationToken
    )
    {
        foreach (var topic in replay.Topics ?? topics.EventTopics)
        foreach (var stored in await records.PartitionsAsync(topic, cancellationToken))
        {
            if (currentTopicIds.Contains(PartitionHistory.GetKafkaId(stored.TopicId)))
                continue;
            var end = replay.To is { } to
                ? await records.FindOffsetAsync(stored, to, stored.NextOffset, cancellationToken)
                : null;
            var from = replay.From ?? DateTime.UnixEpoch;
            if (await records.FindOffsetAsync(stored, from, end ?? stored.NextOffset, cancellationToken) is null)
                continue;
            if (!await topics.IsEmbeddedBrokerAsync(cancellationToken))
                return;
            throw new ReplayRejectedException(
                $"The range includes events of {topic} from before the embedded broker was restarted, which a partial replay cannot read. Set --from to a time after the restart, or replay everything."
            );
        }
    }
}
