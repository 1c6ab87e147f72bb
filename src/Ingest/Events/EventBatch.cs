using System.Buffers;
using System.Security.Cryptography;
using Pipeline.Hosting.Telemetry;
using Pipeline.Ingest.Backlog;

namespace Pipeline.Ingest.Events;

/// <summary>The outcome for one event of a batch.</summary>
enum Verdict : byte
{
    Pending,
    Accepted,
    Rejected,
    Retry,

    /// <summary>The client must retry, because producing the event would make Kafka delete unstored events.</summary>
    BacklogFull,

    /// <summary>The client must retry, because its API key exceeded its rate limit.</summary>
    RateLimited,

    /// <summary>The client must retry, because Ingest is overloaded and sheds performance samples first.</summary>
    Overloaded,
}

/// <summary>The position of one event in the request body, its parsed fields and its verdict.</summary>
struct EventSlot
{
    public int Start,
        Length;
    public Token UserId;

    /// <summary>
    /// The event's normalized JSON, or null if the parser converted nothing. When set, <see cref="UserId"/> points into
    /// this array instead of the body.
    /// </summary>
    public byte[]? NormalizedJson;

    /// <summary>The record's value and key after privacy rules. Null if the original bytes are produced.</summary>
    public byte[]? RedactedValue,
        RedactedKey;
    public Guid EventId;
    public long TimestampUs;
    public EventType Type;
    public EventFault Fault;
    public Verdict Verdict;

    /// <summary>Whether this event was in a Kafka record batch that the broker rejected as too large.</summary>
    public bool ExceededTopicLimit;
    public CapacityReservation Reservation;
}

/// <summary>
/// The state of a batch while its request is handled. Events are not copied: each <see cref="EventSlot"/> points into
/// the request body.
/// </summary>
sealed class EventBatch(RequestBody body) : IDisposable
{
    /// <summary>Larger counts are ignored as implausible, because a few of them could overflow the totals.</summary>
    public const long MaxClientDropCount = 1_000_000_000;

    EventSlot[] _slots = ArrayPool<EventSlot>.Shared.Rent(128);

    public int Count { get; private set; }
    public string? BatchId { get; set; }

    /// <summary>Whether the batch id is a hash of the body, because the client sent no id.</summary>
    public bool IsIdDerived { get; private set; }
    public string? Tool { get; set; }
    public string? Version { get; set; }

    /// <summary>The number of events that the client reports having dropped since its previous batch.</summary>
    public long ClientDropCount { get; set; }

    /// <summary>When the batch was created or sent, in Unix microseconds on the client's clock.</summary>
    public long? SentAtUs { get; set; }

    /// <summary>When the client sent this attempt. Unlike <see cref="SentAtUs"/>, it changes on a retry.</summary>
    public long? AttemptSentAtUs { get; set; }

    public BatchWarningCollector Warnings { get; private set; } = new();

    /// <summary>A description of the topic's message size limit. Set only if an event exceeded it.</summary>
    public string? TopicLimitDescription { get; set; }

    public ReadOnlySpan<byte> Body => body.Span;

    /// <inheritdoc cref="RequestBody.Reserved"/>
    public long ReservedBytes => body.Reserved;

    /// <inheritdoc cref="RequestBody.Writable"/>
    public Span<byte> WritableBody => body.Writable;

    /// <summary>Clears the events and warnings, so that the body can be parsed again.</summary>
    public void Reset()
    {
        Array.Clear(_slots, 0, Count);
        (Count, Warnings) = (0, new BatchWarningCollector());
    }

    public ref EventSlot this[int index] => ref _slots[index];

    public ReadOnlySpan<byte> GetOriginalBytes(int index) => body.Span.Slice(_slots[index].Start, _slots[index].Length);

    /// <summary>Returns the Kafka record's value: the redacted bytes if any, or else the original bytes.</summary>
    public ReadOnlySpan<byte> GetRecordValue(int index) => _slots[index].RedactedValue ?? GetOriginalBytes(index);

    /// <summary>One Kafka key for the whole batch, if order matters across users. Null to key by user.</summary>
    public byte[]? CommonKey { get; set; }

    /// <summary>Returns the key of the event's Kafka record, which is normally the user id or its pseudonym.</summary>
    /// <inheritdoc cref="GetUserId" path="/param"/>
    public ReadOnlySpan<byte> GetRecordKey(int index, Span<byte> scratch) =>
        CommonKey ?? _slots[index].RedactedKey ?? GetUserId(index, scratch);

    /// <summary>Returns the event's <c>user_id</c> before privacy rules are applied.</summary>
    /// <param name="scratch">A buffer of at least <see cref="JsonStrings.DecodedKeyBytesMax"/> bytes.</param>
    public ReadOnlySpan<byte> GetUserId(int index, Span<byte> scratch)
    {
        JsonStrings.TryDecodeKey(_slots[index].UserId, _slots[index].NormalizedJson ?? Body, scratch, out var key);
        return key;
    }

    /// <summary>Sets the batch id to a hash of the body, so that a resent batch gets the same id.</summary>
    public void DeriveId() => (BatchId, IsIdDerived) = (BatchFields.DeriveBatchId(Body), true);

    /// <summary>The SHA-256 hash of the redacted body. Null if no privacy rules were applied.</summary>
    public byte[]? RedactedDigest { get; private set; }

    /// <summary>
    /// Hashes the redacted body. A derived batch id is replaced with this hash, because a hash of the original body
    /// would let someone recover the redacted values by brute force.
    /// </summary>
    public void ComputeRedactedDigest()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var end = 0;
        for (var i = 0; i < Count; i++)
        {
            hash.AppendData(Body[end.._slots[i].Start]);
            hash.AppendData(_slots[i].RedactedValue ?? []);
            end = _slots[i].Start + _slots[i].Length;
        }
        hash.AppendData(Body[end..]);
        RedactedDigest = hash.GetHashAndReset();
        if (IsIdDerived)
            BatchId = BatchFields.FormatBatchId(RedactedDigest);
    }

    /// <param name="offset">The start of the parser's input within the body.</param>
    public void Add(in ParsedEvent parsed, EventFault fault, int offset = 0)
    {
        Add(
            new EventSlot
            {
                Start = offset + parsed.Start,
                Length = parsed.Length,
                UserId = parsed.Rewritten is null
                    ? parsed.UserId with
                    {
                        Start = offset + parsed.UserId.Start,
                    }
                    : parsed.UserId,
                NormalizedJson = parsed.Rewritten,
                EventId = parsed.EventId,
                TimestampUs = parsed.TimestampUs,
                Type = parsed.Type,
                Fault = fault,
            }
        );
        if (!fault.Exists && parsed.Notes is { } notes)
            foreach (var note in notes)
                Warnings.Add(note);
    }

    void Add(in EventSlot slot)
    {
        if (Count == _slots.Length)
        {
            var larger = ArrayPool<EventSlot>.Shared.Rent(Count * 2);
            _slots.AsSpan(0, Count).CopyTo(larger);
            ReturnSlotsToPool();
            _slots = larger;
        }
        _slots[Count++] = slot;
    }

    /// <summary>Rejects the events that contain NaN or Infinity. Such values outside the events are ignored.</summary>
    public void RejectNonFinite(List<NonFinitePlace> positions)
    {
        // The events and the positions are both in body order, so one pass is enough.
        var i = 0;
        foreach (var position in positions)
        {
            while (i < Count && _slots[i].Start + _slots[i].Length <= position.Start)
                i++;
            if (i < Count && position.Start >= _slots[i].Start)
                _slots[i].Fault = new EventFault(FaultReason.NotFinite);
        }
    }

    public int CountWithVerdict(Verdict verdict)
    {
        var count = 0;
        for (var i = 0; i < Count; i++)
            count += _slots[i].Verdict == verdict ? 1 : 0;
        return count;
    }

    /// <summary>
    /// Checks each timestamp, allowing for the client's clock skew, and marks all invalid events as rejected. Call this
    /// after the whole body is parsed, because <c>sent_at</c> may come after the events.
    /// </summary>
    public void ValidateTimestamps(long receivedAtUs)
    {
        var (skewUs, correctedCount) = (OccurredAt.SkewUs(SentAtUs, AttemptSentAtUs, receivedAtUs), 0);
        for (var i = 0; i < Count; i++)
        {
            ref var slot = ref _slots[i];
            var isCorrected = false;
            if (
                !slot.Fault.Exists
                && !OccurredAt.TryCorrect(slot.TimestampUs, skewUs, receivedAtUs, out _, out isCorrected)
            )
                slot.Fault = new EventFault(FaultReason.TimestampOutOfRange, "timestamp");
            slot.Verdict = slot.Fault.Exists ? Verdict.Rejected : Verdict.Pending;
            correctedCount += isCorrected && !slot.Fault.Exists ? 1 : 0;
        }
        if (correctedCount > 0)
            Warnings.Add(
                new ReadingNote(
                    NoteCodes.Clock,
                    "timestamp",
                    $"a clock that is {Math.Abs(skewUs / 1000)} ms {(skewUs > 0 ? "ahead" : "behind")}",
                    "corrected by that amount"
                ),
                correctedCount
            );
    }

    public BatchHeaders CreateHeaders(long receivedAtMs, string tenant) =>
        new(
            new(receivedAtMs, tenant, BatchId, SentAtUs / 1000, Tool, Version),
            AttemptSentAtUs is { } attempt ? AttemptHeader.Of(SentAtUs / 1000, attempt / 1000, receivedAtMs) : null,
            Traces.Parent()
        );

    /// <summary>Clears the slots first, so that the pool keeps no event bytes alive.</summary>
    void ReturnSlotsToPool()
    {
        Array.Clear(_slots, 0, Count);
        ArrayPool<EventSlot>.Shared.Return(_slots);
    }

    public void Dispose()
    {
        ReturnSlotsToPool();
        _slots = [];
        Count = 0;
    }
}
