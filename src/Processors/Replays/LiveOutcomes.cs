using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.History;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Processors.Replays;

/// <summary>Reads the outcomes that a replay's records had in the live revision.</summary>
sealed class LiveOutcomes(StoredRecords records, PoisonRecords killed, TrafficRuleReader switches, LiveCopies copies)
{
    /// <summary>Applies the outcomes that can't be derived from the records themselves.</summary>
    public async Task ApplyAsync(ConsumerPartition log, EventBatch batch, CancellationToken cancellationToken)
    {
        await DropErasedAsync(log, batch, cancellationToken);
        await copies.ApplyAsync(log, batch, cancellationToken);
        await KeepGrowthAsync(log, batch, cancellationToken);
    }

    /// <summary>Returns the offsets of known poison records, which a replay doesn't parse again.</summary>
    public Task<IReadOnlySet<long>> KilledAsync(ConsumerPartition log, long from, CancellationToken stop) =>
        killed.ReadAsync(log, from, stop);

    /// <summary>Returns the traffic rules that the live consumer applied when it stored the batch's offsets.</summary>
    public Task<IReadOnlyList<TrafficRuleRange>> TrafficRulesAsync(
        ConsumerPartition log,
        EventBatch batch,
        CancellationToken stop
    ) => switches.ReadRangesAsync(log, batch.From, batch.Next, stop);

    /// <summary>
    /// Copies the live revision's durations to events that report a running total. They can't be recomputed, because
    /// the row with the previous total may have been deleted.
    /// </summary>
    async Task KeepGrowthAsync(ConsumerPartition log, EventBatch batch, CancellationToken stop)
    {
        var totals = batch.Events.Where(e => e.TotalUs is not null && !e.IsGrown).ToList();
        if (totals.Count == 0)
            return;
        var grown = await records.ReadGrowthAsync(log, totals.Select(e => e.Offset), stop);
        foreach (var row in totals)
            if (grown.TryGetValue(row.Offset, out var us))
                row.KeepGrowth(us);
    }

    /// <summary>
    /// Keeps erased dead letters erased. The user of an invalid record can't be determined, so the record counts as
    /// erased if the live revision has neither a row nor a dead letter for it.
    /// </summary>
    async Task DropErasedAsync(ConsumerPartition log, EventBatch batch, CancellationToken stop)
    {
        if (batch.DeadLetters.Count == 0)
            return;
        var gone = await records.FindUnstoredAsync(log, batch.DeadLetters.Select(d => d.Offset), stop);
        foreach (var deadLetter in batch.DeadLetters.Where(d => gone.Contains(d.Offset)))
            deadLetter.IsErased =
                deadLetter.Redriven is not { } first
                // If a redriven record failed again, its dead letter is stored under its original offset.
                || (
                    await records.FindUnstoredAsync(
                        log with
                        {
                            TopicId = first.TopicId,
                            Partition = first.Partition,
                        },
                        [first.Offset],
                        stop
                    )
                ).Count > 0;
    }
}
