using System.Runtime.CompilerServices;
using Pipeline.Contracts.Labels;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>A valid event, ready to be written to PostgreSQL. Timestamps are Unix microseconds.</summary>
/// <remarks>Its segments may refer to pooled memory. Copy them to keep them after the batch has been written.</remarks>
sealed class EventRow
{
    ArraySegment<byte> _value;
    DigestBytes _digest;

    public required long Offset { get; init; }

    /// <summary>The partition's id in table <c>offsets</c>. Set when the row is written.</summary>
    public int LogId { get; set; }

    public required Guid EventId { get; init; }
    public required EventType Type { get; init; }
    public required long OccurredAtUs { get; init; }
    public required long ReceivedAtUs { get; init; }

    /// <summary>
    /// The broker's append time, or the consumer's time if the topic uses CreateTime. The ledger and retention use it.
    /// </summary>
    public required long LoggedAtUs { get; set; }

    public required string Tenant { get; init; }
    public required string UserId { get; init; }
    public required string ProjectId { get; init; }
    public string? Tool { get; init; }
    public string? AnnotationType { get; init; }

    /// <summary>The duration as sent or as derived from a running total, or NaN if the event has none.</summary>
    public double DurationMs { get; set; } = double.NaN;

    /// <summary>The total time spent on the object so far, if the event reports it instead of a duration.</summary>
    public long? TotalUs { get; init; }

    /// <summary>The increase of <see cref="TotalUs"/> over the previous total. It is used as the duration.</summary>
    public long? IncreaseUs { get; private set; }

    /// <summary>
    /// Whether the increase comes from a stored row. It isn't recomputed, because earlier events may have been erased.
    /// </summary>
    public bool HasStoredIncrease { get; set; }

    /// <summary>
    /// Whether the duration excludes idle time. The start of such an event is unknown, so it occupies only the time
    /// slot in which it ends.
    /// </summary>
    public bool ExcludesIdleTime { get; init; }

    /// <summary>Whether the sender marked an interaction or a tool's action as happening without the user.</summary>
    public bool IsUnattended { get; init; }

    public TimeKind TimeKind { get; init; }

    /// <summary>The payable time that ends at this event. 0 for a measured event.</summary>
    public int StatedUs { get; init; }

    /// <summary>Additional payable time that isn't tied to a time interval.</summary>
    public int StatedExtraMs { get; init; }

    public bool Success { get; init; }

    public EventAction Action { get; init; }

    /// <summary><c>data.objectId</c> of an annotation event.</summary>
    public string? ObjectId { get; init; }

    public ObjectSource Source { get; init; }

    /// <summary><c>data.taskId</c> of a task_status event.</summary>
    public string? TaskId { get; init; }

    /// <summary>The annotation task that an event of any type belongs to.</summary>
    public string? AnnotationTaskId { get; init; }

    /// <summary><c>data.submissionId</c> of a task_status event.</summary>
    public string? SubmissionId { get; init; }

    /// <summary>The data of a label event; null after <see cref="DropValue"/>.</summary>
    public Label? Label { get; set; }

    /// <summary>Whether this is a label event. Labels are excluded from all work metrics.</summary>
    public bool IsLabel => Type == EventType.Label;

    /// <summary>Null for labels and heartbeats, which can't be queried, and after <see cref="DropValue"/>.</summary>
    public EventData? Data { get; set; }

    /// <summary>The frame rate of a performance event, or NaN if the event has none.</summary>
    public double Fps { get; init; } = double.NaN;

    /// <summary>When the batch was sent, according to the sender's clock.</summary>
    public long? SentAtUs { get; set; }

    /// <summary>Whether <see cref="OccurredAtUs"/> was corrected for the sender's clock skew.</summary>
    public bool IsTimeCorrected { get; set; }

    /// <summary>The value of the <c>attempt-sent-at</c> header.</summary>
    public long? AttemptSentAtMs { get; set; }

    /// <summary>The raw <c>ingest</c> header.</summary>
    public ArraySegment<byte> Header { get; init; }

    public bool HasHeader => Header.Array is not null;

    /// <summary>The Kafka key, which is kept with the headers in case the event becomes a dead letter.</summary>
    public ArraySegment<byte> RecordKey { get; set; }

    public IReadOnlyList<KeyValuePair<string, byte[]?>> OtherHeaders { get; set; } = [];

    /// <summary>The dead letter that this event was redriven from, if any.</summary>
    public RedriveHeader? RedrivenFrom { get; set; }

    /// <summary>The parser's notes on fields that it normalized or didn't recognize, if any.</summary>
    public IReadOnlyList<ReadingNote>? Notes { get; set; }

    /// <summary>The event's bytes; empty after <see cref="DropValue"/>.</summary>
    public required ArraySegment<byte> Value
    {
        get => _value;
        init => EventIdentity.Digest(_value = value, _digest);
    }

    /// <summary>The hash of the event's original bytes.</summary>
    public ReadOnlySpan<byte> Digest => _digest;

    /// <summary>The record's value with its envelope, or null if it had none. Only dead letters store it.</summary>
    public byte[]? WrappedValue { get; set; }

    /// <summary>False for creating or assigning a task, for unattended events and for system users.</summary>
    public bool CountsAsActiveTime => Action != EventAction.Prepare && !IsUnattended && !SourceIds.IsNobody(UserId);

    /// <summary>Whether the event added, changed or deleted an object.</summary>
    public bool ChangesObject =>
        Type == EventType.Annotation
        && Action
            is EventAction.Create
                or EventAction.Complete
                or EventAction.Update
                or EventAction.Modify
                or EventAction.Delete;

    /// <summary>Uses the running total's increase as the duration. Zero means an unknown duration.</summary>
    public void SetIncrease(long us) => (IncreaseUs, DurationMs) = (us, us > 0 ? us / 1000.0 : double.NaN);

    /// <summary>Restores the increase that was computed when the event was first stored.</summary>
    public void RestoreIncrease(long us)
    {
        SetIncrease(us);
        HasStoredIncrease = true;
    }

    /// <summary>Whether an erasure covers the event. If so, only its id is stored, with an empty digest.</summary>
    public bool IsErased { get; set; }

    /// <summary>Whether an undo covers the event. If so, it is dropped, and its id isn't added to the ledger.</summary>
    public bool IsUndone { get; set; }

    /// <summary>Whether an erased assignee was removed. If so, the ledger gets an empty digest.</summary>
    public bool IsRedacted { get; private set; }

    public void Redact(ArraySegment<byte> value) => (_value, IsRedacted) = (value, true);

    /// <summary>Whether a repair has changed the event. If so, the ledger gets a marker instead of its digest.</summary>
    public bool IsRepaired { get; set; }

    /// <inheritdoc cref="IngestHeader.IsMapped"/>
    public bool IsMapped { get; set; }

    /// <summary>Whether a copy with other content is a duplicate and not a conflict.</summary>
    public bool IsIdentifiedById => IsMapped || EventIdentity.IsOfSource(EventId);

    /// <summary>Releases the event's bytes and contents, to save memory when many rows are held.</summary>
    public void DropValue() => (_value, Label, Data) = (ArraySegment<byte>.Empty, null, null);

    /// <summary>Whether a replay treats this as a duplicate because the live revision kept another copy.</summary>
    public bool IsLaterCopy { get; set; }

    internal LedgerKey Key => new(EventId, Tenant);

    internal DeadLetter ToDeadLetter(EventFault fault, string? message = null, int? ruleId = null) =>
        new()
        {
            RuleId = ruleId,
            Offset = Offset,
            Tenant = Tenant,
            Fault = fault,
            Message = message,
            Key = RecordKey.AsArray(),
            Headers = HasHeader ? [new(Topics.IngestHeaderName, Header.AsArray()), .. OtherHeaders] : OtherHeaders,
            HeadersTrusted =
                HasHeader ? true
                : OtherHeaders.Any(h => h.Key == Topics.IngestHeaderName) ? false
                : null,
            Value = IsRedacted || WrappedValue is null ? Value.AsArray() : WrappedValue,
            RedrivenFrom = RedrivenFrom,
            LoggedAtUs = RedrivenFrom is null ? LoggedAtUs : ReceivedAtUs,
        };

    [InlineArray(EventIdentity.DigestBytes)]
    struct DigestBytes
    {
        byte _first;
    }
}

readonly record struct LedgerKey(Guid EventId, string Tenant)
{
    /// <summary>Hashes only the well-distributed id. Adding the tenant costs 5% of the consumer's CPU.</summary>
    public override int GetHashCode() => EventId.GetHashCode();
}

/// <summary>
/// A contiguous range of offsets in one partition. Every offset from <see cref="FirstOffset"/> up to <see cref="NextOffset"/> is a
/// valid event, a dead letter, dropped by a traffic rule, or absent.
/// </summary>
sealed class EventBatch(long firstOffset, string topicTenant)
{
    /// <summary>The tenant under which offsets without a record are counted.</summary>
    public string TopicTenant { get; } = topicTenant;

    public long FirstOffset { get; } = firstOffset;

    /// <summary>The offset after the last one in the batch.</summary>
    public long NextOffset { get; set; } = firstOffset;

    public List<EventRow> Events { get; } = [];
    public List<DeadLetter> DeadLetters { get; } = [];

    /// <summary>The events that a traffic rule discards.</summary>
    public List<DroppedEvent> Dropped { get; } = [];

    /// <summary>The traffic rules in effect, with the offsets that they apply to.</summary>
    public IReadOnlyList<TrafficRuleRange> Rules { get; set; } = [];

    /// <summary>
    /// The events that became dead letters because their id is already stored with different content. Set after the
    /// batch is written.
    /// </summary>
    public IReadOnlyList<EventRow> Conflicting { get; internal set; } = [];

    /// <summary>The number of offsets that hold transaction markers, or aborted or compacted records.</summary>
    public long Absent => NextOffset - FirstOffset - Events.Count - DeadLetters.Count - Dropped.Count;

    /// <summary>Splits the batch at its middle offset. Returns false if it has only one offset.</summary>
    public bool TrySplit(out EventBatch first, out EventBatch second)
    {
        var middle = FirstOffset + ((NextOffset - FirstOffset) / 2);
        first = Slice(FirstOffset, middle);
        second = Slice(middle, NextOffset);
        return middle > FirstOffset;
    }

    /// <summary>Returns a copy of this single-event batch in which the event is a dead letter.</summary>
    public EventBatch WithEventDeadLettered(EventFault fault, string message)
    {
        var row = Events.Single();
        var batch = new EventBatch(FirstOffset, TopicTenant) { NextOffset = NextOffset };
        batch.DeadLetters.Add(row.ToDeadLetter(fault, message));
        batch.Dropped.AddRange(Dropped);
        batch.Rules = Rules;
        return batch;
    }

    EventBatch Slice(long firstOffset, long nextOffset)
    {
        var slice = new EventBatch(firstOffset, TopicTenant) { NextOffset = nextOffset };
        slice.Events.AddRange(Events.Where(e => e.Offset >= firstOffset && e.Offset < nextOffset));
        slice.DeadLetters.AddRange(DeadLetters.Where(d => d.Offset >= firstOffset && d.Offset < nextOffset));
        slice.Dropped.AddRange(Dropped.Where(d => d.Offset >= firstOffset && d.Offset < nextOffset));
        slice.Rules = [.. Rules.Select(r => r.Intersect(firstOffset, nextOffset)).Where(r => r.From < r.To)];
        return slice;
    }
}

/// <summary>The number of offsets with each outcome in a committed batch.</summary>
readonly record struct BatchOutcome(int Stored, int Duplicates, int DeadLettered, int Dropped, long Absent);
