using System.Text.Json;
using Confluent.Kafka;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Processors.Consuming;
using Pipeline.Sinks;
using Pipeline.Sinks.Envelopes;

namespace Pipeline.Processors.Events;

/// <summary>What a record says beyond its event: who sent it, when, and its id if the event names none.</summary>
/// <param name="ReceivedAtUs">The header's time of receipt, else the record's own time.</param>
/// <param name="LoggedAtUs">The broker's time of the record, or ours where the topic takes the producer's.</param>
readonly record struct EventOrigin(
    string Tenant,
    string? Tool,
    Guid EventId,
    long ReceivedAtUs,
    long LoggedAtUs,
    long OccurredAtUs,
    bool Corrected,
    ArraySegment<byte> Header
)
{
    /// <summary>The sender's clock when it sent the batch.</summary>
    public long? SentAtUs { get; init; }

    /// <summary>What the header <c>attempt-sent-at</c> says.</summary>
    public long? AttemptSentAtMs { get; init; }

    /// <summary>How far the sender's clock is known to be ahead.</summary>
    public long SkewUs { get; init; }

    /// <summary>Which dead letter the event was; null for most.</summary>
    public RedriveHeader? Redriven { get; init; }

    /// <summary>Whether the topic's headers are believed.</summary>
    public bool HeadersTrusted { get; init; }
}

/// <summary>A record that comes from PostgreSQL again, where it stands when it was logged.</summary>
sealed class StoredResult : ConsumeResult<byte[], byte[]>
{
    public long LoggedAtUs { get; init; }

    /// <inheritdoc cref="StoredRecord.EventId"/>
    public Guid? EventId { get; init; }

    /// <inheritdoc cref="StoredRecord.GrownUs"/>
    public long? GrownUs { get; init; }

    /// <summary>
    /// What live knew of its topic, where the topic is not configured any more; null where today's settings count.
    /// </summary>
    public TopicOptions? Settings { get; init; }

    /// <param name="isConfigured">Whether its topic still has settings.</param>
    public static StoredResult Of(TopicPartition partition, StoredRecord record, bool isConfigured = true)
    {
        var headers = new Headers();
        foreach (var (name, value) in record.Headers)
            headers.Add(name, value);
        return new StoredResult
        {
            TopicPartitionOffset = new TopicPartitionOffset(partition, record.Offset),
            EventId = record.EventId,
            GrownUs = record.GrownUs,
            Settings = isConfigured
                ? null
                : new TopicOptions
                {
                    Name = partition.Topic,
                    Tenant = record.Tenant ?? Topics.DefaultTenant,
                    TrustHeaders = record.HeadersTrusted,
                },
            LoggedAtUs = (record.LoggedAt - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond,
            Message = new Message<byte[], byte[]>
            {
                Key = record.Key!,
                Value = record.Value!,
                Headers = headers,
                Timestamp = new Timestamp(record.ReceivedAt, TimestampType.CreateTime),
            },
        };
    }
}

/// <summary>
/// Reads records of one partition, the same way for every consumer, so that all of them agree on ids, times and faults.
/// </summary>
sealed class EventRecord(TopicOptions topic, string topicId, TimeProvider clock)
{
    readonly IngestHeader.Parser _headers = new();

    /// <summary>The event as places in <see cref="Bytes"/>. Valid until the next record is read.</summary>
    public ParsedEvent Parsed;

    /// <summary>The event's bytes: the record's value without its envelopes.</summary>
    public ArraySegment<byte> Bytes { get; private set; }

    /// <summary>The dead letter's message, if there is more to say than the fault's own sentence.</summary>
    public string? FaultMessage { get; private set; }

    public EventOrigin Origin { get; private set; }

    /// <returns>
    /// The fault that keeps the record from being stored, or none. <see cref="Origin"/> holds at least tenant and times
    /// either way.
    /// </returns>
    public EventFault Read(in QueuedRecord record)
    {
        Origin = OriginUnread(record);
        FaultMessage = null;
        if (!TryReadRedrive(record, out var redriven))
            return new EventFault(FaultReason.InvalidHeader, Topics.RedriveHeaderName);
        // Before anything else can fail: the dead letter that the event was gets the attempt, whatever fails.
        if (redriven is not null)
            Origin = Origin with { Redriven = redriven };
        var recordUs = Origin.ReceivedAtUs;
        var fault = ReadHeaders(record, out var header, out var headerBytes, out var attemptSentAtMs);
        if (fault.Exists)
            return fault;
        var (receivedUs, sentAtUs, attemptUs) = (
            header?.ReceivedAtMs * 1000 ?? recordUs,
            header?.SentAtMs * 1000,
            attemptSentAtMs * 1000
        );
        Origin = Origin with
        {
            Tenant = header?.Tenant ?? Origin.Tenant,
            Tool = header?.Tool,
            ReceivedAtUs = receivedUs,
            Header = headerBytes,
            SentAtUs = sentAtUs ?? attemptUs,
            AttemptSentAtMs = attemptSentAtMs,
            SkewUs = OccurredAt.SkewUs(sentAtUs, attemptUs, receivedUs),
        };
        var value = record.Value;
        ReadFailpoint.Pass(value);
        if (RecordParser.TryParsePlain(value, ref Parsed))
            Bytes = value;
        else
        {
            var unwrapped = RecordParser.ParseWrapped(value.AsArray(), HeadersOf(record.Read()), ref Parsed);
            Bytes = unwrapped.Event;
            (fault, FaultMessage) = (unwrapped.Fault, unwrapped.Message);
        }
        if (fault.Exists)
            return fault;
        if (
            !OccurredAt.TryCorrect(Parsed.TimestampUs, Origin.SkewUs, receivedUs, out var occurredUs, out var corrected)
        )
        {
            // If the event's time is possible by our own clock, the producer gave the record a wrong timestamp. The
            // event's time replaces it, because that is the same for every consumer and replay.
            if (
                header is not null
                || !OccurredAt.TryCorrect(Parsed.TimestampUs, 0, Origin.LoggedAtUs, out occurredUs, out corrected)
            )
                return new EventFault(FaultReason.TimestampOutOfRange, "timestamp");
            Origin = Origin with { ReceivedAtUs = occurredUs, SkewUs = 0 };
        }
        Origin = Origin with { EventId = IdOf(record, header), OccurredAtUs = occurredUs, Corrected = corrected };
        return EventFault.None;
    }

    /// <inheritdoc cref="Read(in QueuedRecord)"/>
    public EventFault Read(ConsumeResult<byte[], byte[]> record) => Read(new QueuedRecord(record));

    public static IReadOnlyList<KeyValuePair<string, byte[]?>> HeadersOf(ConsumeResult<byte[], byte[]> record) =>
        record.Message.Headers is not { Count: > 0 } headers
            ? []
            : [.. headers.Select(h => new KeyValuePair<string, byte[]?>(h.Key, h.GetValueBytes()))];

    /// <summary>The event happened at this time, as another copy of it says.</summary>
    public void TakeTime(long occurredAtUs) => Origin = Origin with { OccurredAtUs = occurredAtUs, Corrected = true };

    /// <summary>
    /// What is known of a record before anything of it is read: the topic's tenant and the broker's time.
    /// </summary>
    public EventOrigin OriginUnread(in QueuedRecord record)
    {
        var recordUs = Math.Clamp(record.Timestamp.UnixTimestampMs, 0, MsMax) * 1000;
        var settings = (record.Original as StoredResult)?.Settings ?? topic;
        var loggedUs =
            record.Original is StoredResult stored ? stored.LoggedAtUs
            : record.Timestamp.Type == TimestampType.LogAppendTime ? recordUs
            : clock.GetUtcNow().ToUnixTimeMilliseconds() * 1000;
        return new EventOrigin(
            settings.Tenant,
            null,
            default,
            recordUs == 0 ? loggedUs : recordUs,
            loggedUs,
            0,
            false,
            default
        )
        {
            HeadersTrusted = settings.TrustHeaders,
        };
    }

    /// <summary>Until the year 9000, so that sums of times never overflow.</summary>
    const long MsMax = 221_845_392_000_000;

    /// <summary>Whether the record has a header that would say how it came in, of which nothing is believed.</summary>
    public bool IgnoresHeaderOf(ConsumeResult<byte[], byte[]> record) =>
        !topic.TrustHeaders
        && record.Message.Headers is { Count: > 0 } headers
        && headers.TryGetLastBytes(Topics.IngestHeaderName, out _);

    /// <summary>A redriven event has the header <c>ingest</c> besides; most records have no second one.</summary>
    /// <returns>False where the header cannot be read.</returns>
    bool TryReadRedrive(in QueuedRecord record, out RedriveHeader? redriven)
    {
        redriven = null;
        return !Origin.HeadersTrusted
            || record.HeaderCount < 2
            || record.FindHeader(Topics.RedriveHeaderName) is not { } bytes
            || RedriveHeader.TryParse(bytes, out redriven);
    }

    EventFault ReadHeaders(
        in QueuedRecord record,
        out IngestHeader? header,
        out ArraySegment<byte> bytes,
        out long? attemptSentAtMs
    )
    {
        (header, bytes, attemptSentAtMs) = (null, default(ArraySegment<byte>), null);
        if (!Origin.HeadersTrusted)
            return EventFault.None;
        if (record.FindHeader(Topics.IngestHeaderName) is { } ingest && !_headers.TryParse(bytes = ingest, out header))
            return new EventFault(FaultReason.InvalidHeader, Topics.IngestHeaderName);
        // Most records have the one header, and looking for another by its name costs as much as reading it.
        if (
            (header is not null && record.HeaderCount == 1)
            || record.FindHeader(Topics.AttemptHeaderName) is not { } attempt
        )
            return EventFault.None;
        if (!AttemptHeader.TryParse(attempt, out var sentAtMs))
            return new EventFault(FaultReason.InvalidHeader, Topics.AttemptHeaderName);
        attemptSentAtMs = sentAtMs;
        return EventFault.None;
    }

    Guid IdOf(in QueuedRecord record, IngestHeader? header) =>
        Parsed.EventIdToken.Kind == JsonTokenType.String ? Parsed.EventId
        : record.Original is StoredResult { EventId: { } stored } ? stored
        : Origin.Redriven is { } redriven ? redriven.DerivedId
        // A redrive derives the id without parsing the record, so it includes the envelope.
        : Bytes != record.Value
            ? RedriveHeader.Of(topicId, record.Partition.Value, record.Offset, record.Value.AsArray(), header).DerivedId
        : header?.BatchId is { } batch
            ? EventIdentity.FromBatch(batch, header.Position, Bytes.AsSpan(Parsed.Start, Parsed.Length))
        : EventIdentity.FromLog(topicId, record.Partition.Value, record.Offset);
}
