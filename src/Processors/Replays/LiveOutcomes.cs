using Pipeline.Operations.Replays.History;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Processors.Replays;

/// <summary>Reads the outcomes that a replay's records had in the live revision.</summary>
sealed class LiveOutcomes(
    StoredRecords records,
    PoisonRecords poisonRecords,
    TrafficRuleReader trafficRules,
    LiveCopies copies
)
{
    /// <summary>Applies the outcomes that can't be derived from the records themselves.</summary>
    public async Task ApplyAsync(ConsumerPartition partition, EventBatch batch, CancellationToken cancellationToken)
    {
        await DropErasedAsync(partition, batch, cancellationToken);
        await copies.ApplyAsync(partition, batch, cancellationToken);
        await CopyDurationsAsync(partition, batch, cancellationToken);
    }

    /// <summary>Returns the offsets of known poison records, which a replay doesn't parse again.</summary>
    public Task<IReadOnlySet<long>> ReadPoisonOffsetsAsync(
        ConsumerPartition partition,
        long from,
        CancellationToken cancellationToken
    ) => poisonRecords.ReadAsync(partition, from, cancellationToken);

    /// <summary>Returns the traffic rules that the live consumer applied when it stored the batch's offsets.</summary>
    public Task<IReadOnlyList<TrafficRuleRange>> ReadTrafficRulesAsync(
        ConsumerPartition partition,
        EventBatch batch,
        CancellationToken cancellationToken
    ) => trafficRules.ReadRangesAsync(partition, batch.FirstOffset, batch.NextOffset, cancellationToken);

    /// <summary>
    /// Copies the live revision's durations to events that report a running total. The durations can't be recomputed,
    /// because the row with the previous total may have been deleted.
    /// </summary>
    async Task CopyDurationsAsync(ConsumerPartition partition, EventBatch batch, CancellationToken cancellationToken)
    {
        var totals = batch.Events.Where(e => e.TotalUs is not null && !e.HasStoredIncrease).ToList();
        if (totals.Count == 0)
            return;
        var increases = await records.ReadGrowthAsync(partition, totals.Select(e => e.Offset), cancellationToken);
        foreach (var row in totals)
            if (increases.TryGetValue(row.Offset, out var increaseUs))
                row.RestoreIncrease(increaseUs);
    }

    /// <summary>
    /// Keeps erased dead letters erased. The user of an invalid record can't be determined, so the record counts as
    /// erased if the live revision has neither a row nor a dead letter for it.
    /// </summary>
    async Task DropErasedAsync(ConsumerPartition partition, EventBatch batch, CancellationToken cancellationToken)
    {
        if (batch.DeadLetters.Count == 0)
            return;
        var unstoredOffsets = await records.FindUnstoredAsync(
            partition,
            batch.DeadLetters.Select(d => d.Offset),
            cancellationToken
        );
        foreach (var deadLetter in batch.DeadLetters.Where(d => unstoredOffsets.Contains(d.Offset)))
            deadLetter.IsErased =
                deadLetter.RedrivenFrom is not { } original
                // If a redriven record failed again, its dead letter is stored under its original offset.
                || (
                    await records.FindUnstoredAsync(
                        partition with
                        {
                            TopicId = original.TopicId,
                            Partition = original.Partition,
                        },
                        [original.Offset],
                        cancellationToken
                    )
                ).Count > 0;
    }
}
