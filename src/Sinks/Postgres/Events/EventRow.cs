using System.Runtime.CompilerServices;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Contracts.Ids;
using Pipeline.Contracts.Labels;
using Pipeline.Metrics;
using Pipeline.Sinks.TrafficRules;

namespace Pipeline.Sinks.Postgres.Events;

/// <summary>One valid event on its way into PostgreSQL. Times are unix microseconds.</summary>
/// <remarks>Its segments may refer to pooled memory. Copy them to keep them after the batch has been written.</remarks>
sealed class EventRow
{
    ArraySegment<byte> _value;
    DigestBytes _digest;

    public required long Offset { get; init; }
    public required Guid EventId { get; init; }
    public required EventType Type { get; init; }
    public required long OccurredAtUs { get; init; }
    public required long ReceivedAtUs { get; init; }

    /// <summary>The broker's own time of the record: what the ledger and retention go by.</summary>
    public required long LoggedAtUs { get; init; }

    public required string Tenant { get; init; }
    public required string UserId { get; init; }
    public required string ProjectId { get; init; }
    public string? Tool { get; init; }
    public string? AnnotationType { get; init; }

    /// <summary>In ms as sent; NaN where there is none.</summary>
    public double DurationMs { get; set; } = double.NaN;

    /// <summary>
    /// How long the object has taken since it was begun, where the event says that instead of a duration.
    /// </summary>
    public long? TotalUs { get; init; }

    /// <summary>What <see cref="TotalUs"/> grew by: the duration that counts.</summary>
    public long? GrownUs { get; private set; }

    /// <summary>
    /// Whether that was found out before: what it grew from may have been erased since.
    /// </summary>
    public bool IsGrown { get; set; }

    /// <summary>
    /// Whether the duration leaves out a part in which nobody worked. It lies somewhere before the end, so that the
    /// event occupies the slot of its end alone.
    /// </summary>
    public bool IsWithoutIdle { get; init; }

    public TimeKind TimeKind { get; init; }

    /// <summary>The payable time that ends at this event. 0 for a measured event.</summary>
    public int StatedUs { get; init; }

    /// <summary>Further payable time, which covers no clock time.</summary>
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

    /// <summary>A label counts in no work metric.</summary>
    public bool IsLabel => Type == EventType.Label;

    /// <summary>Of a performance event; NaN where there is none.</summary>
    public double Fps { get; init; } = double.NaN;

    /// <summary>When the sender said it sent the batch, by its own clock.</summary>
    public long? SentAtUs { get; set; }

    /// <summary>
    /// Whether <see cref="OccurredAtUs"/> is not the event's own timestamp, because the sender's clock was off.
    /// </summary>
    public bool Corrected { get; set; }

    /// <summary>What the header <c>attempt-sent-at</c> says.</summary>
    public long? AttemptSentAtMs { get; set; }

    /// <summary>The <c>ingest</c> header as it came.</summary>
    public ArraySegment<byte> Header { get; init; }

    public bool HasHeader => Header.Array is not null;

    /// <summary>
    /// The record's key and its headers other than <see cref="Header"/>, for the dead letter that this event may
    /// become.
    /// </summary>
    public ArraySegment<byte> RecordKey { get; set; }

    public IReadOnlyList<KeyValuePair<string, byte[]?>> OtherHeaders { get; set; } = [];

    /// <summary>Which dead letter the event was; null for most.</summary>
    public RedriveHeader? Redriven { get; set; }

    /// <summary>What of it was read otherwise than it was written; null for nothing.</summary>
    public IReadOnlyList<ReadingNote>? Notes { get; set; }

    /// <summary>The event's bytes; empty after <see cref="DropValue"/>.</summary>
    public required ArraySegment<byte> Value
    {
        get => _value;
        init => EventIdentity.Digest(_value = value, _digest);
    }

    /// <summary>Of the bytes as they were sent.</summary>
    public ReadOnlySpan<byte> Digest => _digest;

    /// <summary>
    /// The record's value if the event came in an envelope, otherwise null. Only a dead letter keeps the envelope.
    /// </summary>
    public byte[]? WrappedValue { get; set; }

    /// <summary>
    /// Whether it takes somebody's time: not a task that is made or given to somebody, and not what no person did.
    /// </summary>
    public bool TakesTime => Action != EventAction.Prepare && !SourceIds.IsNobody(UserId);

    /// <summary>Whether it added, changed or deleted an object.</summary>
    public bool IsChange =>
        Type == EventType.Annotation
        && Action
            is EventAction.Create
                or EventAction.Complete
                or EventAction.Update
                or EventAction.Modify
                or EventAction.Delete;

    /// <summary>Counts what the total grew by; nothing says that no time is known.</summary>
    public void Grow(long us) => (GrownUs, DurationMs) = (us, us > 0 ? us / 1000.0 : double.NaN);

    /// <summary>What the total grew by when the event was stored first.</summary>
    public void KeepGrowth(long us)
    {
        Grow(us);
        IsGrown = true;
    }

    /// <summary>
    /// A tombstone covers it: its id is entered, with an empty digest, and nothing else of it is kept.
    /// </summary>
    public bool IsErased { get; set; }

    /// <summary>An undo took this copy back. It is dropped, and its id stays free.</summary>
    public bool IsUndone { get; set; }

    /// <summary>An erased assignee was removed from <see cref="Value"/>. The ledger gets an empty digest.</summary>
    public bool IsRedacted { get; private set; }

    public void Redact(ArraySegment<byte> value) => (_value, IsRedacted) = (value, true);

    /// <summary>For callers that hold many events and don't need their bytes.</summary>
    public void DropValue() => (_value, Label) = (ArraySegment<byte>.Empty, null);

    /// <summary>In a replay: the live revision stored another copy of this event, so this one is a duplicate.</summary>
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
            Redriven = Redriven,
            LoggedAtUs = Redriven is null ? LoggedAtUs : ReceivedAtUs,
        };

    [InlineArray(EventIdentity.DigestBytes)]
    struct DigestBytes
    {
        byte _first;
    }
}

readonly record struct LedgerKey(Guid EventId, string Tenant)
{
    /// <summary>
    /// The id alone spreads well; hashing the tenant's text for each event cost 5 % of the consumer's CPU.
    /// </summary>
    public override int GetHashCode() => EventId.GetHashCode();
}

/// <summary>
/// A stretch of one log: every offset from <see cref="From"/> up to <see cref="Next"/> is a valid event, a dead letter,
/// dropped by a switch, or absent.
/// </summary>
sealed class EventBatch(long from, string topicTenant)
{
    /// <summary>Whose the offsets are that hold no record.</summary>
    public string TopicTenant { get; } = topicTenant;

    public long From { get; } = from;

    /// <summary>One past the last offset of the stretch.</summary>
    public long Next { get; set; } = from;

    public List<EventRow> Events { get; } = [];
    public List<DeadLetter> DeadLetters { get; } = [];

    /// <summary>Events that a switch keeps from being stored, and of which nothing is kept.</summary>
    public List<DroppedEvent> Dropped { get; } = [];

    /// <summary>Where in the stretch which switches are in force.</summary>
    public IReadOnlyList<TrafficRuleRange> Rules { get; set; } = [];

    /// <summary>
    /// After the batch was written: those of <see cref="Events"/> that became dead letters because their id was taken.
    /// </summary>
    public IReadOnlyList<EventRow> Conflicting { get; internal set; } = [];

    /// <summary>
    /// Offsets that hold no record a consumer can see: transaction markers, aborted or compacted records.
    /// </summary>
    public long Absent => Next - From - Events.Count - DeadLetters.Count - Dropped.Count;

    /// <summary>Cuts the stretch in two at its middle offset; false when it is a single offset.</summary>
    public bool TrySplit(out EventBatch first, out EventBatch second)
    {
        var middle = From + ((Next - From) / 2);
        first = Part(From, middle);
        second = Part(middle, Next);
        return middle > From;
    }

    /// <summary>The stretch with its one event as a dead letter.</summary>
    public EventBatch Refused(EventFault fault, string message)
    {
        var row = Events.Single();
        var refused = new EventBatch(From, TopicTenant) { Next = Next };
        refused.DeadLetters.Add(row.ToDeadLetter(fault, message));
        refused.Dropped.AddRange(Dropped);
        refused.Rules = Rules;
        return refused;
    }

    EventBatch Part(long from, long next)
    {
        var part = new EventBatch(from, TopicTenant) { Next = next };
        part.Events.AddRange(Events.Where(e => e.Offset >= from && e.Offset < next));
        part.DeadLetters.AddRange(DeadLetters.Where(d => d.Offset >= from && d.Offset < next));
        part.Dropped.AddRange(Dropped.Where(d => d.Offset >= from && d.Offset < next));
        part.Rules = [.. Rules.Select(s => s.Within(from, next)).Where(s => s.From < s.To)];
        return part;
    }
}

/// <summary>What one committed batch became.</summary>
readonly record struct BatchOutcome(int Stored, int Duplicates, int DeadLettered, int Dropped, long Absent);
