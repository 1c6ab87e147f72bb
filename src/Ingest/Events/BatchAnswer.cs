using System.Text.Json.Serialization;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Limits;

namespace Pipeline.Ingest.Events;

/// <summary>The result for one event that was not accepted.</summary>
/// <param name="Index">The event's zero-based position in the batch.</param>
/// <param name="EventId">
/// The client's event id, or an id derived from the batch and the position. Null for a rejected event without a
/// readable id.
/// </param>
/// <param name="Verdict"><c>rejected</c> if the event is invalid, or <c>retry</c> if the client must resend it.</param>
/// <param name="Reason">A machine-readable error code from a fixed list.</param>
/// <param name="Detail">An error message that explains what was sent and what is expected.</param>
/// <param name="Field">The invalid field's name in the event schema, or null if the whole event is affected.</param>
sealed record EventVerdict(
    int Index,
    Guid? EventId,
    string Verdict,
    string Reason,
    string Detail,
    string? Field = null
);

/// <summary>The response body for a batch. <c>results</c> lists only the events that were not accepted.</summary>
/// <param name="Warnings">Warnings about values that were converted or ignored during parsing.</param>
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
    /// <summary>The ids in the query parameter <c>other_keys</c> whose keys belong to the caller's tenant.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? SameTenantKeys { get; init; }

    /// <summary>Events without an id are deduplicated only if they are resent in the same batch.</summary>
    const string DerivedIdsHint = ". Some have no event_id; they count once if the same body is sent again";

    internal static BatchAnswer Create(EventBatch batch, DateTimeOffset now, string? deliveryError)
    {
        var accepted = batch.CountWithVerdict(Verdict.Accepted);
        var allAccepted = accepted == batch.Count;
        var message = allAccepted ? $"{accepted} events accepted" : $"{accepted} of {batch.Count} events accepted";
        return new BatchAnswer(
            allAccepted ? "success" : "partial",
            HasDerivedIds(batch) ? message + DerivedIdsHint : message,
            batch.BatchId,
            now.UtcDateTime,
            accepted,
            batch.Count,
            allAccepted ? [] : ListUnaccepted(batch, deliveryError),
            batch.Warnings.Items
        );
    }

    static bool HasDerivedIds(EventBatch batch)
    {
        for (var i = 0; i < batch.Count; i++)
            if (batch[i].Verdict == Verdict.Accepted && batch[i].EventId == Guid.Empty)
                return true;
        return false;
    }

    static List<EventVerdict> ListUnaccepted(EventBatch batch, string? deliveryError)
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
                        GetEventId(slot, batch, i),
                        "rejected",
                        slot.Fault.Code,
                        slot.ExceededTopicLimit
                            ? $"The event has {batch.GetRecordValue(i).Length} bytes and exceeds {batch.TopicLimitDescription}."
                            : FaultDetail.Of(slot.Fault, batch.GetOriginalBytes(i)),
                        slot.Fault.Field
                    )
                : slot.Verdict == Verdict.BacklogFull
                    ? new EventVerdict(i, GetEventId(slot, batch, i), "retry", BacklogFilter.Code, BacklogFilter.Detail)
                : slot.Verdict == Verdict.RateLimited
                    ? new EventVerdict(
                        i,
                        GetEventId(slot, batch, i),
                        "retry",
                        KeyRateLimiter.Code,
                        KeyRateLimiter.Detail
                    )
                : slot.Verdict == Verdict.Overloaded
                    ? new EventVerdict(
                        i,
                        GetEventId(slot, batch, i),
                        "retry",
                        TenantByteLimiter.Code,
                        TenantByteLimiter.Detail
                    )
                : new EventVerdict(
                    i,
                    GetEventId(slot, batch, i),
                    "retry",
                    "not_acknowledged",
                    deliveryError ?? "The broker did not acknowledge the event."
                )
            );
        }
        return verdicts;
    }

    static Guid? GetEventId(in EventSlot slot, EventBatch batch, int index) =>
        slot.EventId != Guid.Empty ? slot.EventId
        : slot.Fault.Exists || batch.BatchId is null ? null
        : EventIdentity.FromBatch(batch.BatchId, index, batch.GetRecordValue(index));
}
