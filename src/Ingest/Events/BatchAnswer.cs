using Pipeline.Contracts.Events;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Limits;

namespace Pipeline.Ingest.Events;

/// <summary>The verdict of one event that was not accepted.</summary>
/// <param name="Index">Its position in the batch, from 0.</param>
/// <param name="EventId">
/// The sender's id, or the one derived from batch and position; null where the event could not be read.
/// </param>
/// <param name="Verdict"><c>rejected</c>: it can never be stored. <c>retry</c>: send it again.</param>
/// <param name="Reason">A code from a closed list.</param>
/// <param name="Detail">Which field it is about, what was sent and what is wanted.</param>
/// <param name="Field">That field, as the contract names it; null where it is about the whole event.</param>
sealed record EventVerdict(
    int Index,
    Guid? EventId,
    string Verdict,
    string Reason,
    string Detail,
    string? Field = null
);

/// <summary>The answer to a batch. <c>results</c> lists only events that were not accepted.</summary>
/// <param name="Warnings">What was read otherwise than it was written, or left out.</param>
sealed record BatchAnswer(
    string Status,
    string Message,
    string? BatchId,
    DateTime Timestamp,
    int ProcessedCount,
    int TotalCount,
    IReadOnlyList<EventVerdict> Results,
    IReadOnlyCollection<BatchWarning> Warnings
)
{
    /// <summary>Two events that say the same are told apart by their batches alone.</summary>
    const string DerivedIds = ". Some have no event_id; they count once if the same body is sent again";

    internal static BatchAnswer Of(EventBatch batch, DateTimeOffset now, string? deliveryError)
    {
        var accepted = batch.CountOf(Verdict.Accepted);
        var all = accepted == batch.Count;
        var message = all ? $"{accepted} events accepted" : $"{accepted} of {batch.Count} events accepted";
        return new BatchAnswer(
            all ? "success" : "partial",
            HasDerivedIds(batch) ? message + DerivedIds : message,
            batch.BatchId,
            now.UtcDateTime,
            accepted,
            batch.Count,
            all ? [] : Verdicts(batch, deliveryError),
            batch.Notes.Warnings
        );
    }

    static bool HasDerivedIds(EventBatch batch)
    {
        for (var i = 0; i < batch.Count; i++)
            if (batch[i].Verdict == Verdict.Accepted && batch[i].EventId == Guid.Empty)
                return true;
        return false;
    }

    static List<EventVerdict> Verdicts(EventBatch batch, string? deliveryError)
    {
        var verdicts = new List<EventVerdict>();
        for (var i = 0; i < batch.Count; i++)
        {
            ref var slot = ref batch[i];
            if (slot.Verdict == Verdict.Accepted)
                continue;
            verdicts.Add(
                slot.Fault.Exists
                    ? new EventVerdict(
                        i,
                        IdOf(slot, batch, i),
                        "rejected",
                        slot.Fault.Code,
                        slot.ExceededTopicLimit
                            ? $"The event has {batch.Outgoing(i).Length} bytes and exceeds {batch.TopicLimit}."
                            : FaultDetail.Of(slot.Fault, batch.Bytes(i)),
                        slot.Fault.Field
                    )
                : slot.Verdict == Verdict.NoRoom
                    ? new EventVerdict(i, IdOf(slot, batch, i), "retry", BacklogFilter.Code, BacklogFilter.Why)
                : slot.Verdict == Verdict.OverLimit
                    ? new EventVerdict(i, IdOf(slot, batch, i), "retry", KeyLimits.Code, KeyLimits.Why)
                : slot.Verdict == Verdict.AfterWork
                    ? new EventVerdict(i, IdOf(slot, batch, i), "retry", TenantShares.Code, TenantShares.Why)
                : new EventVerdict(
                    i,
                    IdOf(slot, batch, i),
                    "retry",
                    "not_acknowledged",
                    deliveryError ?? "The broker did not acknowledge the event."
                )
            );
        }
        return verdicts;
    }

    static Guid? IdOf(in EventSlot slot, EventBatch batch, int index) =>
        slot.EventId != Guid.Empty ? slot.EventId
        : slot.Fault.Exists || batch.BatchId is null ? null
        : EventIdentity.FromBatch(batch.BatchId, index, batch.Outgoing(index));
}
