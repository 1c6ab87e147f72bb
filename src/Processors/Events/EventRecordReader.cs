using Confluent.Kafka;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Sinks;
using Pipeline.Sinks.Envelopes;

namespace Pipeline.Processors.Events;

/// <summary>The metadata of an event, such as its tenant, id and times.</summary>
/// <param name="ReceivedAtUs">The receive time in the <c>ingest</c> header, or else the record's timestamp.</param>
/// <param name="LoggedAtUs">The broker's append time, or this process's time if the topic uses CreateTime.</param>
/// <param name="IsTimeCorrected">Whether the event's time was corrected for the sender's clock.</param>
readonly record struct EventOrigin(
    string Tenant,
    string? Tool,
    Guid EventId,
    long ReceivedAtUs,
    long LoggedAtUs,
    long OccurredAtUs,
    bool IsTimeCorrected,
    ArraySegment<byte> Header
)
{
    /// <summary>The version of the batch's tool.</summary>
    public string? Version { get; init; }

    /// <summary>The time at which the batch was sent, according to the sender's clock.</summary>
    public long? SentAtUs { get; init; }

    /// <summary>The value of the <c>attempt-sent-at</c> header.</summary>
    public long? AttemptSentAtMs { get; init; }

    /// <summary>How far the sender's clock is known to be ahead.</summary>
    public long SkewUs { get; init; }

    /// <summary>Identifies the dead letter that this event was redriven from, if any.</summary>
    public RedriveHeader? RedrivenFrom { get; init; }

    public bool HeadersTrusted { get; init; }

    /// <inheritdoc cref="IngestHeader.IsMapped"/>
    public bool IsMapped { get; init; }
}

/// <summary>A Kafka record that was rebuilt from its row in PostgreSQL, with its original append time.</summary>
sealed class StoredConsumeResult : ConsumeResult<byte[], byte[]>
{
    public long LoggedAtUs { get; init; }

    /// <inheritdoc cref="StoredRecord.EventId"/>
    public Guid? EventId { get; init; }

    /// <inheritdoc cref="StoredRecord.GrownUs"/>
    public long? IncreaseUs { get; init; }

    /// <inheritdoc cref="StoredRecord.IsRepaired"/>
    public bool IsRepaired { get; init; }

    /// <summary>The topic's settings when the record was stored. Null if the topic is still configured.</summary>
    public TopicOptions? Settings { get; init; }

    /// <param name="isConfigured">Whether the record's topic is still configured.</param>
    public static StoredConsumeResult Create(TopicPartition partition, StoredRecord record, bool isConfigured = true)
    {
        var headers = new Headers();
        foreach (var (name, value) in record.Headers)
            headers.Add(name, value);
        return new StoredConsumeResult
        {
            TopicPartitionOffset = new TopicPartitionOffset(partition, record.Offset),
            EventId = record.EventId,
            IncreaseUs = record.GrownUs,
            IsRepaired = record.IsRepaired,
            Settings = isConfigured
                ? null
                : new TopicOptions
                {
                    Name = partition.Topic,
                    Tenant = record.Tenant ?? Topics.DefaultTenant,
                    TrustHeaders = record.HeadersTrusted,
                },
            LoggedAtUs = record.LoggedAt.ToUnixUs(),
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
/// Parses the event records of one partition. Every event consumer uses this class, so that they agree on ids, times
/// and validation errors.
/// </summary>
sealed class EventRecordReader(TopicOptions topic, string topicId, TimeProvider clock)
{
    readonly IngestHeader.Parser _headerParser = new();

    /// <summary>The event's fields, as positions in <see cref="Bytes"/>. Valid until the next read.</summary>
    public ParsedEvent Parsed;

    /// <summary>The event's bytes: the record's value without its envelopes.</summary>
    public ArraySegment<byte> Bytes { get; private set; }

    /// <summary>A detailed message for the dead letter, or null to use the fault's default message.</summary>
    public string? FaultMessage { get; private set; }

    public EventOrigin Origin { get; private set; }

    /// <returns>
    /// The reason why the record can't be stored, or <see cref="EventFault.None"/>. In both cases, <see cref="Origin"/>
    /// has at least the tenant and the record's times.
    /// </returns>
    public EventFault Read(in QueuedRecord record)
    {
        Origin = GetDefaultOrigin(record);
        FaultMessage = null;
        if (!TryReadRedrive(record, out var redriven))
            return new EventFault(FaultReason.InvalidHeader, Topics.RedriveHeaderName);
        // Set this first, so that any later failure is recorded as an attempt on the original dead letter.
        if (redriven is not null)
            Origin = Origin with { RedrivenFrom = redriven };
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
            Version = header?.Version,
            IsMapped = header is { IsMapped: true },
            ReceivedAtUs = receivedUs,
            Header = headerBytes,
            SentAtUs = sentAtUs ?? attemptUs,
            AttemptSentAtMs = attemptSentAtMs,
            SkewUs = OccurredAt.SkewUs(sentAtUs, attemptUs, receivedUs),
        };
        var value = record.Value;
        ReadFailpoint.Hit(value);
        if (RecordParser.TryParsePlain(value, ref Parsed))
            Bytes = value;
        else
        {
            var unwrapped = RecordParser.ParseWrapped(
                value.AsArray(),
                GetHeaders(record.ToConsumeResult()),
                ref Parsed
            );
            Bytes = unwrapped.Event;
            (fault, FaultMessage) = (unwrapped.Fault, unwrapped.Message);
        }
        if (fault.Exists)
            return fault;
        if (
            !OccurredAt.TryCorrect(Parsed.TimestampUs, Origin.SkewUs, receivedUs, out var occurredUs, out var corrected)
        )
        {
            // If the event's time is plausible by the server's clock, the producer gave the record a wrong timestamp.
            // Use the event's time instead, because it is the same for every consumer and replay.
            if (
                header is not null
                || !OccurredAt.TryCorrect(Parsed.TimestampUs, 0, Origin.LoggedAtUs, out occurredUs, out corrected)
            )
                return new EventFault(FaultReason.TimestampOutOfRange, "timestamp");
            Origin = Origin with { ReceivedAtUs = occurredUs, SkewUs = 0 };
        }
        Origin = Origin with
        {
            EventId = GetEventId(record, header),
            OccurredAtUs = occurredUs,
            IsTimeCorrected = corrected,
        };
        return EventFault.None;
    }

    /// <inheritdoc cref="Read(in QueuedRecord)"/>
    public EventFault Read(ConsumeResult<byte[], byte[]> record) => Read(new QueuedRecord(record));

    public static IReadOnlyList<KeyValuePair<string, byte[]?>> GetHeaders(ConsumeResult<byte[], byte[]> record) =>
        record.Message.Headers is not { Count: > 0 } headers
            ? []
            : [.. headers.Select(h => new KeyValuePair<string, byte[]?>(h.Key, h.GetValueBytes()))];

    /// <summary>Replaces the event's time with the corrected time of an earlier copy.</summary>
    public void SetCorrectedTime(long occurredAtUs) =>
        Origin = Origin with { OccurredAtUs = occurredAtUs, IsTimeCorrected = true };

    /// <summary>Returns the topic's tenant and the record's times, without parsing the record.</summary>
    public EventOrigin GetDefaultOrigin(in QueuedRecord record)
    {
        var recordUs = Math.Clamp(record.Timestamp.UnixTimestampMs, 0, MaxTimestampMs) * 1000;
        var settings = (record.Original as StoredConsumeResult)?.Settings ?? topic;
        var loggedUs =
            record.Original is StoredConsumeResult stored ? stored.LoggedAtUs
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

    /// <summary>The start of the year 9000. Clamping timestamps to it prevents arithmetic overflow.</summary>
    const long MaxTimestampMs = 221_845_392_000_000;

    /// <summary>Returns whether the record has an <c>ingest</c> header that is ignored as untrusted.</summary>
    public bool HasUntrustedHeader(ConsumeResult<byte[], byte[]> record) =>
        !topic.TrustHeaders
        && record.Message.Headers is { Count: > 0 } headers
        && headers.TryGetLastBytes(Topics.IngestHeaderName, out _);

    /// <summary>
    /// Reads the redrive header. A redriven record also has an <c>ingest</c> header, so the lookup is skipped in the
    /// common case of a single header.
    /// </summary>
    /// <returns>False if the header is malformed.</returns>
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
        if (
            record.FindHeader(Topics.IngestHeaderName) is { } ingest
            && !_headerParser.TryParse(bytes = ingest, out header)
        )
            return new EventFault(FaultReason.InvalidHeader, Topics.IngestHeaderName);
        // Most records have only the ingest header, so skipping the second lookup halves their lookup cost.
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

    Guid GetEventId(in QueuedRecord record, IngestHeader? header) =>
        Parsed.EventIdToken.Kind == JsonTokenType.String ? Parsed.EventId
        : record.Original is StoredConsumeResult { EventId: { } stored } ? stored
        : Origin.RedrivenFrom is { } redriven ? redriven.DerivedId
        // Match the id of a redrive, which doesn't parse the record and therefore includes the envelope.
        : Bytes != record.Value
            ? RedriveHeader.Of(topicId, record.Partition.Value, record.Offset, record.Value.AsArray(), header).DerivedId
        : header?.BatchId is { } batch
            ? EventIdentity.FromBatch(batch, header.Position, Bytes.AsSpan(Parsed.Start, Parsed.Length))
        : EventIdentity.FromLog(topicId, record.Partition.Value, record.Offset);
}
