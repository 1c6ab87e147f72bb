using System.Buffers;
using System.Security.Cryptography;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Hosting;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Backlog;

namespace Pipeline.Ingest.Events;

enum Verdict : byte
{
    Pending,
    Accepted,
    Rejected,
    Retry,

    /// <summary>
    /// To be sent again, too: it was not produced, because the log would have lost older events for it.
    /// </summary>
    NoRoom,

    /// <summary>To be sent again, too: its key has sent more than its limit.</summary>
    OverLimit,

    /// <summary>
    /// To be sent again, too: a performance sample that came while there was hardly room for work.
    /// </summary>
    AfterWork,
}

/// <summary>One event of a batch: where its bytes are and what became of it.</summary>
struct EventSlot
{
    public int Start,
        Length;
    public Token UserId;

    /// <summary>
    /// The event in the contract's forms, which <see cref="UserId"/> refers to; null where that is the body.
    /// </summary>
    public byte[]? Rewritten;

    /// <summary>What the log gets instead of the sender's bytes, and its key; null for these.</summary>
    public byte[]? Outgoing,
        OutgoingKey;
    public Guid EventId;
    public long TimestampUs;
    public EventType Type;
    public EventFault Fault;
    public Verdict Verdict;

    /// <summary>The broker rejected the record batch with this event for its size.</summary>
    public bool ExceededTopicLimit;
    public RoomTicket Room;
}

/// <summary>A batch while it is read, produced and answered. The bytes stay in the request's body.</summary>
sealed class EventBatch(RequestBody body) : IDisposable
{
    /// <summary>More than this is not believed: a few such numbers would fill the sums.</summary>
    public const long ClientDroppedMax = 1_000_000_000;

    EventSlot[] _slots = ArrayPool<EventSlot>.Shared.Rent(128);

    public int Count { get; private set; }
    public string? BatchId { get; set; }

    /// <summary>Whether the sender gave none, so that it is made of the body.</summary>
    public bool IsIdDerived { get; private set; }
    public string? Tool { get; set; }
    public string? Version { get; set; }

    /// <summary>Events that the client gave up before this batch, by its own word.</summary>
    public long ClientDropped { get; set; }

    /// <summary>When the client sent the batch, or wrote it to be sent, by its own clock; unix microseconds.</summary>
    public long? SentAtUs { get; set; }

    /// <summary>When the client sent this very request.</summary>
    public long? AttemptSentAtUs { get; set; }

    /// <summary>What was read otherwise than it was written.</summary>
    public BatchNotes Notes { get; private set; } = new();

    /// <summary>Names the topic's size limit, if an event exceeded it.</summary>
    public string? TopicLimit { get; set; }

    public ReadOnlySpan<byte> Body => body.Span;

    /// <inheritdoc cref="RequestBody.Reserved"/>
    public long Reserved => body.Reserved;

    /// <inheritdoc cref="RequestBody.Writable"/>
    public Span<byte> Writable => body.Writable;

    /// <summary>Before it is read again from its first byte.</summary>
    public void Restart()
    {
        Array.Clear(_slots, 0, Count);
        (Count, Notes) = (0, new BatchNotes());
    }

    public ref EventSlot this[int index] => ref _slots[index];

    public ReadOnlySpan<byte> Bytes(int index) => body.Span.Slice(_slots[index].Start, _slots[index].Length);

    /// <summary>The event as the log gets it.</summary>
    public ReadOnlySpan<byte> Outgoing(int index) => _slots[index].Outgoing ?? Bytes(index);

    /// <summary>
    /// One key for all records, where their order counts across users; null: each has its own.
    /// </summary>
    public byte[]? CommonKey { get; set; }

    /// <summary>The key of the event's record: its user, as the log gets the id.</summary>
    /// <inheritdoc cref="User" path="/param"/>
    public ReadOnlySpan<byte> Key(int index, Span<byte> scratch) =>
        CommonKey ?? _slots[index].OutgoingKey ?? User(index, scratch);

    /// <summary>Who did it, as the event spells the id.</summary>
    /// <param name="scratch">At least <see cref="JsonStrings.DecodedKeyBytesMax"/> bytes.</param>
    public ReadOnlySpan<byte> User(int index, Span<byte> scratch)
    {
        JsonStrings.TryDecodeKey(_slots[index].UserId, _slots[index].Rewritten ?? Body, scratch, out var key);
        return key;
    }

    /// <summary>Names the batch by what it holds: sent again, it is the same one.</summary>
    public void DeriveId() => (BatchId, IsIdDerived) = (EnvelopeText.IdOf(Body), true);

    /// <summary>Of what the log gets, where that is not the sender's bytes.</summary>
    public byte[]? OutgoingDigest { get; private set; }

    /// <summary>
    /// Names the batch by what the log gets: else a hash would remain of what was taken out, which whoever knows the
    /// rest could guess.
    /// </summary>
    public void DigestOutgoing()
    {
        using var content = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var end = 0;
        for (var i = 0; i < Count; i++)
        {
            content.AppendData(Body[end.._slots[i].Start]);
            content.AppendData(_slots[i].Outgoing ?? []);
            end = _slots[i].Start + _slots[i].Length;
        }
        content.AppendData(Body[end..]);
        OutgoingDigest = content.GetHashAndReset();
        if (IsIdDerived)
            BatchId = EnvelopeText.IdOfDigest(OutgoingDigest);
    }

    /// <param name="offset">Where the span begins in the body that the event was read from.</param>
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
                Rewritten = parsed.Rewritten,
                EventId = parsed.EventId,
                TimestampUs = parsed.TimestampUs,
                Type = parsed.Type,
                Fault = fault,
            }
        );
        if (!fault.Exists && parsed.Notes is { } notes)
            foreach (var note in notes)
                Notes.Add(note);
    }

    void Add(in EventSlot slot)
    {
        if (Count == _slots.Length)
        {
            var larger = ArrayPool<EventSlot>.Shared.Rent(Count * 2);
            _slots.AsSpan(0, Count).CopyTo(larger);
            Return();
            _slots = larger;
        }
        _slots[Count++] = slot;
    }

    /// <summary>
    /// Refuses the events that hold a number that JSON does not have. One around the events costs nothing.
    /// </summary>
    public void Refuse(List<NonFinitePlace> places)
    {
        // Both are in the body's order.
        var i = 0;
        foreach (var place in places)
        {
            while (i < Count && _slots[i].Start + _slots[i].Length <= place.Start)
                i++;
            if (i < Count && place.Start >= _slots[i].Start)
                _slots[i].Fault = new EventFault(FaultReason.NotFinite);
        }
    }

    public int CountOf(Verdict verdict)
    {
        var count = 0;
        for (var i = 0; i < Count; i++)
            count += _slots[i].Verdict == verdict ? 1 : 0;
        return count;
    }

    /// <summary>
    /// Times can be judged only when the whole envelope was read, because <c>sent_at</c> may stand at its end.
    /// </summary>
    public void CheckTimes(long receivedAtUs)
    {
        var (skewUs, corrected) = (OccurredAt.SkewUs(SentAtUs, AttemptSentAtUs, receivedAtUs), 0);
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
            corrected += isCorrected && !slot.Fault.Exists ? 1 : 0;
        }
        if (corrected > 0)
            Notes.Add(
                new ReadingNote(
                    NoteCodes.Clock,
                    "timestamp",
                    $"a clock that is {Math.Abs(skewUs / 1000)} ms {(skewUs > 0 ? "ahead" : "behind")}",
                    "corrected by that amount"
                ),
                corrected
            );
    }

    public BatchHeaders Headers(long receivedAtMs, string tenant) =>
        new(
            new(receivedAtMs, tenant, BatchId, SentAtUs / 1000, Tool, Version),
            AttemptSentAtUs is { } attempt ? AttemptHeader.Of(SentAtUs / 1000, attempt / 1000, receivedAtMs) : null,
            Traces.Parent()
        );

    /// <summary>Cleared: a pool that remembers rewritten events would hold their bytes.</summary>
    void Return()
    {
        Array.Clear(_slots, 0, Count);
        ArrayPool<EventSlot>.Shared.Return(_slots);
    }

    public void Dispose()
    {
        Return();
        _slots = [];
        Count = 0;
    }
}
